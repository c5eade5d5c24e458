// Replaces a file so that a crash leaves its old or its new content, and syncs directories. Files are created
// and renamed through owned_files.h. The store has its own functions, which go through its Env.
//
// Threads: any, but one writer for each temporary name. All functions block.
// Failure: errno has the cause, also beside a Fault. The temporary file stays. If only the sync of the
// directory fails, the file has its new content, which a power cut may undo.
#pragma once

#include <fcntl.h>
#include <sys/types.h>

#include <functional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace paddock::durable_files {

struct Options {
  mode_t mode = 0644;
  int flags = O_TRUNC;  // besides O_WRONLY, O_CREAT and O_CLOEXEC
  bool is_synced = true;
  std::function<bool()> prepare{};  // runs while the file is still empty; false and errno fail the write
};

// Writes the new content under a temporary name.
Status stage(const std::string& temporary, std::string_view bytes, const Options& options = {});
// Renames the staged file to `path`, and syncs their directory.
Status commit(const std::string& temporary, const std::string& path);
// Both steps, through PATH.tmp.
Status replace(const std::string& path, std::string_view bytes, const Options& options = {});

// These also succeed on a file system that cannot sync such an object, as some network file systems cannot.
bool sync(int descriptor);
// `path` is a directory or a file.
Status sync_path(const std::string& path);

}  // namespace paddock::durable_files
