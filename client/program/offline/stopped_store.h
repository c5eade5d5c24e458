// Helpers of the commands that change the store of a stopped server through server/recovery.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/recovery/context.h"
#include "znode/state.h"

namespace paddock::client::tools {

using recovery::options_for_any_tree;

// The context for recovery::seed_server(), with log segments that suit the volume. Fails with the missing
// amount unless `state` fits, together with the checkpoint that the server will make of it.
Result<recovery::Context> context_for_seeding(const store::DataDirs& place, const znode::State& state);

// If root runs the command, gives the server's files to the owner of its dataDir, also those that root
// has copied there. Errors are ignored: the server reports a file that it cannot use.
void give_to_owner(const store::DataDirs& dirs, const store::StoreDirectories& store);

// The names in `directory` that begin with `prefix`; none if it cannot be read.
std::vector<std::string> entries_with_prefix(const std::string& directory, std::string_view prefix);

}  // namespace paddock::client::tools
