#include "client/program/shell/trees/incomplete_mark.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <tuple>
#include <utility>

#include "client/helpers.h"
#include "client/program/shell/output/directory_sync.h"
#include "protocol/config/durable_files.h"
#include "protocol/config/owned_files.h"

namespace paddock::client::shell {

IncompleteMark::IncompleteMark(const std::filesystem::path& directory)
    : directory_((directory / "").parent_path()) {}

IncompleteMark::~IncompleteMark() {
  if (is_set()) ::close(file_);
}

Status IncompleteMark::check(const std::filesystem::path& directory) {
  const std::filesystem::path mark = directory / kName;
  if (struct stat about{}; ::lstat(mark.c_str(), &about) != 0) return ok_status();
  return make_fault(
      "{} is an incomplete export: it was interrupted, or is still running. Nodes, values and ACLs may be "
      "missing or outdated. Repeat the export with mirror. To load it anyway, delete {}",
      directory.string(), mark.string());
}

Status IncompleteMark::check_above(const std::filesystem::path& directory) {
  std::error_code error;
  for (auto above = std::filesystem::canonical(directory, error); above.has_relative_path();) {
    above = above.parent_path();
    if (Status complete = check(above); !complete) return complete;
  }
  return ok_status();
}

Fault IncompleteMark::system_fault() const {
  return make_fault("cannot write {}: {}", directory_.string(), owned_files::error_text(errno));
}

Status IncompleteMark::create_in(const std::filesystem::path& directory) {
  const int file =
      owned_files::open(directory / kName, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, DEFFILEMODE);
  if (file < 0) return system_fault();
  // A file system without locks is no reason to fail. A mark without a name was cleared just now.
  const bool is_locked = ::flock(file, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  if (struct stat about{}; is_locked || (::fstat(file, &about) == 0 && about.st_nlink == 0)) {
    ::close(file);
    return make_fault("Another export is writing to {}. Run this one after it has ended",
                      directory_.string());
  }
  file_ = file;
  std::ignore = durable_files::sync_path(directory);
  return ok_status();
}

Status IncompleteMark::create_with_directory(mode_t mode) {
  const std::filesystem::path parent = directory_.parent_path();
  const std::filesystem::path temporary = parent / (".paddock-" + make_guid());
  if ((!parent.empty() && owned_files::make_directories(parent) != 0) ||
      owned_files::mkdir(temporary, mode) != 0)
    return system_fault();
  Status created = create_in(temporary);
  if (created && owned_files::rename(temporary, directory_) != 0) {
    created = system_fault();
    ::close(std::exchange(file_, -1));
  }
  if (!created) owned_files::remove_tree(temporary);
  return created;
}

Status IncompleteMark::set(mode_t directory_mode) {
  if (is_set()) return ok_status();
  std::error_code error;
  return std::filesystem::is_directory(directory_, error) ? create_in(directory_)
                                                          : create_with_directory(directory_mode);
}

Status IncompleteMark::clear() {
  if (!is_set()) return ok_status();
  if (Status synced = sync_directory_tree(directory_, file_); !synced) return synced;
  if (owned_files::remove(directory_ / kName) != 0) return system_fault();
  ::close(std::exchange(file_, -1));
  return ok_status();
}

}  // namespace paddock::client::shell
