#include "client/program/shell/output/directory_sync.h"

#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <set>
#include <system_error>

#include "protocol/config/durable_files.h"

namespace paddock::client::shell {
namespace {

constexpr int kFuseMagic = 0x65735546;  // older kernel headers lack FUSE_SUPER_MAGIC

Status sync_outcome(const std::filesystem::path& path, int error) {
  if (error == 0) return ok_status();
  return make_fault("cannot sync {}: {}", path.string(), std::strerror(error));
}

Status sync_unless_foreign(const std::filesystem::path& path) {
  if (durable_files::sync_path(path) || errno == EACCES || errno == ENOENT) return ok_status();
  return sync_outcome(path, errno);
}

// One call is far cheaper than one for each file. Returns nothing if the files must be synced one by one.
std::optional<Status> sync_whole_file_system(const std::filesystem::path& directory, int descriptor) {
  if (struct statfs about{}; ::fstatfs(descriptor, &about) == 0 && about.f_type == kFuseMagic) return {};
  const int error = ::syncfs(descriptor) == 0 ? 0 : errno;
  // EINTR can hide an earlier failure of ours, so a second syncfs would prove nothing.
  if (error == EINTR || error == ENOSYS) return {};
  return sync_outcome(directory, error);
}

// The command may have created the directory and those above it.
Status sync_up_to_mount_point(const std::filesystem::path& directory) {
  std::error_code error;
  std::filesystem::path path = std::filesystem::canonical(directory, error);
  if (error) return sync_outcome(directory, error.value());
  struct stat first {};
  if (::stat(path.c_str(), &first) != 0) return sync_outcome(directory, errno);
  for (struct stat about{}; ::stat(path.c_str(), &about) == 0 && about.st_dev == first.st_dev;
       path = path.parent_path()) {
    if (Status synced = sync_unless_foreign(path); !synced || !path.has_relative_path()) return synced;
  }
  return ok_status();
}

}  // namespace

Status sync_listed_files(const std::filesystem::path& directory, int descriptor,
                         const std::vector<std::filesystem::path>& files) {
  if (const auto synced = sync_whole_file_system(directory, descriptor)) return *synced;
  std::set<std::filesystem::path> paths;
  for (const std::filesystem::path& file : files) {
    for (auto below = file.lexically_relative(directory); !below.empty(); below = below.parent_path())
      paths.insert(directory / below);
  }
  for (const std::filesystem::path& path : paths) {
    if (!durable_files::sync_path(path)) return sync_outcome(path, errno);
  }
  return sync_up_to_mount_point(directory);
}

Status sync_directory_tree(const std::filesystem::path& directory, int descriptor) {
  if (const auto synced = sync_whole_file_system(directory, descriptor)) return *synced;
  std::error_code error;
  constexpr auto kOptions = std::filesystem::directory_options::skip_permission_denied;
  for (std::filesystem::recursive_directory_iterator entry(directory, kOptions, error), end;
       !error && entry != end; entry.increment(error)) {
    std::error_code vanished;
    const std::filesystem::file_status status = entry->symlink_status(vanished);
    if (is_directory(status) && entry->path().filename().string().starts_with('.')) {
      entry.disable_recursion_pending();
    } else if (is_directory(status) || is_regular_file(status)) {
      if (Status synced = sync_unless_foreign(entry->path()); !synced) return synced;
    }
  }
  return error ? sync_outcome(directory, error.value()) : sync_up_to_mount_point(directory);
}

}  // namespace paddock::client::shell
