// Small files written whole: after a crash there is the old one, the new one, or none, never a part of one.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/store/env.h"

namespace paddock::store {

// Writes `directory`/`name` through a temporary file; durable when it returns.
Status write_whole_file(Env& env, const std::string& directory, const std::string& name,
                        std::string_view content);
// The same for each of `names` that is there, with the content it has. A start does so with what it relies
// on: behind a sync that failed, what can be read need not be on the disk.
Status write_files_anew(Env& env, const std::string& directory,
                        std::initializer_list<std::string_view> names);
Result<std::string> read_whole_file(Env& env, const std::string& path);

// A fault if the device does not hold exactly `expected` at `path`.
Status expect_content(Env& env, const std::string& path, std::string_view expected);

}  // namespace paddock::store
