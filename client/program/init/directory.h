// Directory: the only reader and writer of the directory of `paddock init`. It holds a lock against other
// runs.
//
// Owner: one thread. Paths are relative to the directory. Secrets have mode 0600 from their creation, and new
// directories 0700. Root's files get the directory's owner. If write() cannot store all files, as on a full
// disk, none has changed. After a crash, some first ones have their new contents, and the others their old.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/program/init/files.h"

namespace paddock::client::init {

class Directory {
 public:
  explicit Directory(std::filesystem::path root) : root_(std::move(root)) {}
  ~Directory();
  Directory(const Directory&) = delete;
  Directory& operator=(const Directory&) = delete;

  // Takes the lock and reads the inventory, which is empty if the directory is missing or has no files.
  Result<Inventory> open();
  // As UTF-8. Nothing if there is no such file.
  Result<std::optional<std::string>> read(const std::string& path) const;
  // Requires: open() has succeeded.
  Status write(const std::vector<File>& files);
  // For messages.
  std::string full_path(const std::string& path) const { return (root_ / path).string(); }

 private:
  Status create();
  Status stage(const File& file) const;
  Status commit(const File& file) const;

  const std::filesystem::path root_;
  int descriptor_ = -1;  // -1: the directory does not exist
};

}  // namespace paddock::client::init
