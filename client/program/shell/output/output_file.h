// OutputFile: writes a file that the user has named, and keeps what the user has set up at that name.
//
//   Nothing, or a regular file   written as FILE.part and renamed, with the old mode, owner and POSIX ACL
//   A symbolic link              the same at its target
//   A FIFO, a device, /dev/fd/N  written directly
//
// Until its rename, FILE.part is private, because a secret may arrive with the last write.
//
// It refuses a link that root may not follow (owned_files.h), and anything that another user has put into a
// shared directory such as /tmp, because that user could redirect or read the output.
//
// Owner: one thread. Failure: a regular file keeps its old content, unless only the sync of its directory
// fails. A fault names the file and the cause.
#pragma once

#include <sys/stat.h>

#include <cstdio>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace paddock::client::shell {

// Whether `name` leads to this process's standard output, as /dev/stdout does.
bool names_standard_output(const std::string& name);

// Gives the open `file` the mode, owner and POSIX ACL of the file `from`, whose status is `old`. If the
// content `is_secret` and all users may read `from`, only the owner keeps access.
void copy_permissions(const std::filesystem::path& from, const struct stat& old, int file, bool is_secret);
// By the modes of the regular file `name` and of the directories above it.
bool is_world_readable(const std::string& name);

class OutputFile {
 public:
  explicit OutputFile(std::string name) : name_(std::move(name)) {}
  ~OutputFile();
  OutputFile(const OutputFile&) = delete;
  OutputFile& operator=(const OutputFile&) = delete;

  // The first call opens the file.
  Status write(std::string_view bytes);
  // Makes a new regular file private, and one that all users may read.
  void keep_secret() { is_secret_ = true; }
  // Makes a regular file and its name durable. Requires: every write() has succeeded, and there was one.
  Status commit();

 private:
  Status open();
  // Returns a descriptor, or -1 with errno.
  int create_temporary();
  void set_permissions();
  bool owns_temporary() const;
  Fault system_fault() const;

  const std::string name_;
  std::filesystem::path target_;
  std::string temporary_;  // empty: the target is written directly
  std::FILE* stream_ = nullptr;
  std::optional<struct stat> old_;  // of the regular file that it replaces
  mode_t new_mode_ = 0;
  bool is_secret_ = false;
};

}  // namespace paddock::client::shell
