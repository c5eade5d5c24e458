#include "protocol/config/durable_files.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "protocol/config/owned_files.h"

namespace paddock::durable_files {
namespace {

// Closes `file` if it is open, and keeps errno.
Status finish(bool is_done, std::string_view action, const std::string& path, int file = -1) {
  const int error = errno;
  if (file >= 0) ::close(file);
  if (is_done) return ok_status();
  Status failed = make_fault("cannot {} {}: {}", action, path, owned_files::error_text(error));
  errno = error;
  return failed;
}

bool write_all(int file, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(file, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return false;
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  return true;
}

}  // namespace

Status stage(const std::string& temporary, std::string_view bytes, const Options& options) {
  const int file = owned_files::open(temporary, O_WRONLY | O_CREAT | O_CLOEXEC | options.flags, options.mode);
  if (file < 0) return finish(false, "create", temporary);
  const bool is_written = (!options.prepare || options.prepare()) && write_all(file, bytes) &&
                          (!options.is_synced || ::fsync(file) == 0);
  return finish(is_written, "write", temporary, file);
}

Status commit(const std::string& temporary, const std::string& path) {
  if (owned_files::rename(temporary, path) != 0) return finish(false, "replace", path);
  const std::string directory = std::filesystem::path(path).parent_path();
  return sync_path(directory.empty() ? "." : directory);
}

Status replace(const std::string& path, std::string_view bytes, const Options& options) {
  const std::string temporary = path + ".tmp";
  const Status staged = stage(temporary, bytes, options);
  return staged ? commit(temporary, path) : staged;
}

bool sync(int descriptor) {
  return ::fsync(descriptor) == 0 || errno == EINVAL;
}

Status sync_path(const std::string& path) {
  const int file = owned_files::open_to_read(path, O_NONBLOCK);
  return file < 0 ? finish(false, "open", path) : finish(sync(file), "sync", path, file);
}

}  // namespace paddock::durable_files
