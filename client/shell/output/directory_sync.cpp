#include "client/shell/output/directory_sync.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

namespace paddock::client::shell {
namespace {

std::error_code error_from_errno() {
  return {errno, std::generic_category()};
}

std::error_code sync_one_path(const std::filesystem::path& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (file < 0) return error_from_errno();
  const std::error_code error = ::fsync(file) == 0 ? std::error_code() : error_from_errno();
  ::close(file);
  return error;
}

std::error_code sync_each_path(const std::filesystem::path& directory) {
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::filesystem::file_status status = entry->symlink_status(error);
    if (is_regular_file(status) || is_directory(status)) error = sync_one_path(entry->path());
    if (error) return error;
  }
  return error ? error : sync_one_path(directory);
}

}  // namespace

std::error_code sync_directory_tree(const std::filesystem::path& directory, int descriptor) {
  // One call for the file system is far cheaper than one for each file.
  if (::syncfs(descriptor) == 0) return {};
  // It reports the last failure of any file there. On FUSE, every program that is killed during a write can
  // leave EINTR. That may hide a failure of ours, so a second syncfs would prove nothing.
  return errno == EINTR || errno == ENOSYS ? sync_each_path(directory) : error_from_errno();
}

}  // namespace paddock::client::shell
