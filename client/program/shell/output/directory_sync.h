// Makes what a backup or an export has written durable, with the names that lead to it. The calls block.
//
// They sync the whole file system where that works. On FUSE they sync file by file, because there syncfs
// does nothing, and reports the failures of programs that were killed during a write.
// `descriptor` is any open file in `directory`. Failure: any of the files may be incomplete on disk.
#pragma once

#include <filesystem>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::client::shell {

// `files` are below `directory`.
Status sync_listed_files(const std::filesystem::path& directory, int descriptor,
                         const std::vector<std::filesystem::path>& files);

// Omits what no export writes: directories whose names begin with a dot, and what this user may not read.
Status sync_directory_tree(const std::filesystem::path& directory, int descriptor);

}  // namespace paddock::client::shell
