// The changes that `paddock histories` makes to the store of a stopped server: it sets the store aside under
// a name, puts one back, or forces recovery. Nothing is ever deleted.
//
// Each function checks that no server uses the directories, and all else that it needs, before any change.
// `dirs` comes from store::locate_dirs().
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/membership/membership.h"
#include "server/store/directory/layout.h"

namespace paddock::client::tools {

// Fails if a Paddock or Apache ZooKeeper server uses either directory.
Status expect_stopped(const store::DataDirs& dirs);

std::vector<std::string> names_aside(const store::DataDirs& dirs);
// The store of that name, or the place for it. An empty name stands for the server's own.
store::StoreDirectories store_aside(const store::DataDirs& dirs, const std::string& name);
// Fails if neither the data nor the log of that store exists.
Status expect_store(const store::DataDirs& dirs, const std::string& name);
// The server then starts without data. An empty `name` is the first free number. Returns the name.
Result<std::string> put_aside(const store::DataDirs& dirs, std::string name);
// Sets the current store aside, and returns its name, or "" if there was none. If a standalone server's data
// replaces an etcd keyspace, its revision is raised above that one's.
Result<std::string> bring_back(const store::DataDirs& dirs, const std::string& name);

// The last voters, if they are known. No members: only this server.
Result<std::optional<zab::Membership>> last_voters(const store::DataDirs& dirs);
// recovery::force_recovery().
Result<std::optional<int64_t>> recover_alone(const store::DataDirs& dirs, int64_t extra_revisions);

}  // namespace paddock::client::tools
