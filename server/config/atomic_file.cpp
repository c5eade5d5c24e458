#include "server/config/atomic_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "protocol/config/owned_files.h"

namespace paddock::config {
namespace {

Status failed(const char* what, const std::string& path) {
  return make_fault("cannot {} {}: {}", what, path, owned_files::error_text(errno));
}

Status write_durably(const std::string& path, std::string_view text) {
  const int file = owned_files::open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (file < 0) return failed("create", path);
  bool done = true;
  while (done && !text.empty()) {
    const ssize_t taken = ::write(file, text.data(), text.size());
    done = taken > 0;
    if (done) text.remove_prefix(static_cast<size_t>(taken));
  }
  done = done && ::fsync(file) == 0;
  const Status status = done ? ok_status() : failed("write", path);
  ::close(file);
  return status;
}

Status sync_directory_of(const std::string& path) {
  const std::string parent = std::filesystem::path(path).parent_path();
  const char* const directory = parent.empty() ? "." : parent.c_str();
  const int handle = ::open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (handle < 0) return failed("open", directory);
  const Status status = ::fsync(handle) == 0 ? ok_status() : failed("sync", directory);
  ::close(handle);
  return status;
}

}  // namespace

Status write_atomically(const std::string& path, std::string_view text) {
  const std::string aside = path + ".tmp";
  if (auto written = write_durably(aside, text); !written) return written;
  if (owned_files::rename(aside, path) != 0) return failed("replace", path);
  return sync_directory_of(path);
}

}  // namespace paddock::config
