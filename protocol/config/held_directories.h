// HeldDirectories ties paths to directories, so that a later mount or rename cannot redirect a server's
// writes. While it lives, owned_files.h resolves every path at or below one of these directories from a
// descriptor of that directory. Tools hold none, because they rename the directories that they have locked.
//
// Owner: the server's main function; a process has one at a time. Threads: any, under a mutex.
//
// Invariants
// 1. A directory is opened by the first call that finds it, and is never opened again. A path below one that
//    cannot be opened fails with that error.
// 2. A held directory inside another is opened from the outer one.
// 3. Paths are compared as text, after they have been made absolute. An alias through a link is not held.
#pragma once

#include <string>
#include <vector>

#include "protocol/config/path_entry.h"

namespace paddock::owned_files {

class HeldDirectories {
 public:
  // The directories need not exist yet.
  explicit HeldDirectories(const std::vector<std::string>& paths);
  ~HeldDirectories();
  HeldDirectories(const HeldDirectories&) = delete;
  HeldDirectories& operator=(const HeldDirectories&) = delete;
};

// The innermost held directory of `path`, and the rest of the path.
PathStart start_of(const std::string& path);

}  // namespace paddock::owned_files
