// Reads, replaces and removes small files. Unless a function says otherwise, its change is durable when it
// returns. After a crash, a file has its old or its new content, and never a part of either.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/store/env.h"

namespace paddock::store {

Result<std::string> read_whole_file(Env& env, const std::string& path);
Result<std::optional<std::string>> read_file_if_exists(Env& env, const std::string& path);
// A missing directory has no names.
Result<std::vector<std::string>> list_if_exists(Env& env, const std::string& directory);
// A fault if the device does not hold exactly `expected` at `path`.
Status expect_content(Env& env, const std::string& path, std::string_view expected);

Status write_whole_file(Env& env, const std::string& directory, const std::string& name,
                        std::string_view content);
// Rewrites those files of a store's directory that have the trait `rewritten` (layout.h).
Status rewrite_small_files(Env& env, const std::string& directory);

// `path` lies in `directory`.
Status remove_file_if_there(Env& env, const std::string& directory, const std::string& path);
// Removes the files of `directory` durably, and then the directory. It may be missing.
Status remove_directory(Env& env, const std::string& directory);
// Does not sync, so the files may return after a power cut.
Status remove_files(Env& env, const std::vector<std::string>& paths);

}  // namespace paddock::store
