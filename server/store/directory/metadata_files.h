// MetadataFiles keeps a copy of the store's small files in memory, so that it can restore one that has become
// corrupt. layout.h lists them.
//
// Threads: any.
//
// Invariant: a running server writes these files only within update(), so the copy is never older than a
// vote. ID is the exception. It has a checksum, and is adopted whenever that is valid.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "server/store/directory/layout.h"
#include "server/store/env.h"

namespace paddock::store {

class MetadataFiles {
 public:
  // Requires: startup has just verified the files. `on_restored` receives what was wrong with a file.
  MetadataFiles(Env& env, const StoreDirectories& directories, std::function<void(const Fault&)> on_restored);

  // Restores every file that differs from its copy. A fault is a failed write.
  Status scrub();
  // Runs `write`, which may read and write epochs, HISTORY, BASE and PLACE, on intact files.
  Status update(const std::function<Status()>& write);

 private:
  struct Copy {
    std::string directory;
    StoreFile file;
    std::optional<std::string> content = {};
    uint64_t checksum = 0;  // of the content

    std::string path() const { return file.in(directory); }
  };

  void remember(Copy& copy);
  Status check(Copy& copy);
  Status restore(const Copy& copy);

  Env& env_;
  const std::function<void(const Fault&)> on_restored_;
  std::mutex mutex_;  // protects the copies and the files
  std::vector<Copy> copies_;
};

}  // namespace paddock::store
