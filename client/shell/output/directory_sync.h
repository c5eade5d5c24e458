// Makes everything in a directory durable, for backups and exports. It blocks, and keeps no state.
#pragma once

#include <filesystem>
#include <system_error>

namespace paddock::client::shell {

// Syncs `directory` with all that is below it. `descriptor` is any open file in it. After an error, any of
// the files may be incomplete on disk.
std::error_code sync_directory_tree(const std::filesystem::path& directory, int descriptor);

}  // namespace paddock::client::shell
