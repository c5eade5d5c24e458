#include "protocol/config/path_entry.h"

#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <map>
#include <mutex>
#include <set>
#include <tuple>
#include <utility>

#include "protocol/config/owned_files.h"

namespace paddock::owned_files {
namespace {

namespace fs = std::filesystem;

constexpr int kSearch = O_PATH | O_DIRECTORY | O_CLOEXEC;

std::atomic<bool> is_active = false;  // `owners` is not empty
std::mutex owners_mutex;
std::map<std::pair<dev_t, ino_t>, Owner> owners;
std::set<std::pair<dev_t, ino_t>> trusted_targets;
thread_local std::string refused_link;

bool is_trusted_target(int directory) {
  struct stat about {};
  const std::lock_guard lock(owners_mutex);
  return ::fstat(directory, &about) == 0 && trusted_targets.contains({about.st_dev, about.st_ino});
}

std::optional<Owner> named_owner(int directory) {
  struct stat about {};
  if (::fstat(directory, &about) != 0) return std::nullopt;
  const std::lock_guard lock(owners_mutex);
  const auto found = owners.find({about.st_dev, about.st_ino});
  // The inode of a deleted directory may have been reused.
  if (found == owners.end() || found->second.user != about.st_uid) return std::nullopt;
  return found->second;
}

// A container's root may lack these capabilities, and would lock itself out of the files that it gives away.
bool can_give_files_away() {
  constexpr unsigned kNeeded = 1U << CAP_CHOWN | 1U << CAP_DAC_OVERRIDE;
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  return ::geteuid() == 0 && ::syscall(SYS_capget, &header, sets.data()) == 0 &&
         (sets[0].effective & kNeeded) == kNeeded;
}

}  // namespace

void keep_owner(const std::string& directory) {
  if (directory.empty() || !can_give_files_away()) return;
  std::error_code unknown;
  fs::path nearest = fs::absolute(directory, unknown);
  struct stat about {};
  bool is_missing = false;
  for (; ::stat(nearest.c_str(), &about) != 0; nearest = nearest.parent_path()) {
    if (!nearest.has_relative_path()) return;
    is_missing = true;
  }
  if (about.st_uid == 0 || (is_missing && (about.st_mode & S_IWOTH) != 0)) return;
  const std::lock_guard lock(owners_mutex);
  owners[{about.st_dev, about.st_ino}] = {about.st_uid, about.st_gid};
  is_active = true;
}

void trust_link(const std::string& directory) {
  if (!is_active) return;
  const fs::path path = (fs::path(directory) / "").parent_path();
  const int link = ::open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC);
  std::array<char, PATH_MAX> target{};
  struct stat about {};
  if (::fstat(link, &about) == 0 && S_ISLNK(about.st_mode) && about.st_uid == 0 &&
      ::readlinkat(link, "", target.data(), target.size() - 1) > 0 &&
      ::stat((path.parent_path() / target.data()).c_str(), &about) == 0) {
    const std::lock_guard lock(owners_mutex);
    trusted_targets.emplace(about.st_dev, about.st_ino);
  }
  close_quietly(link);
}

bool keeps_owners() {
  return is_active;
}

void note_refused_link(std::string name) {
  refused_link = std::move(name);
}

std::string error_text(int error_number) {
  // systemd sets INVOCATION_ID for every service. ProtectHome= and ProtectSystem= mount directories
  // read-only.
  if (error_number == EROFS && std::getenv("INVOCATION_ID") != nullptr) {
    return std::string(std::strerror(EROFS)) +
           " (if the systemd unit protects the directory, add a ReadWritePaths= line for it with `systemctl "
           "edit`)";
  }
  if (error_number != ELOOP || !is_active) return std::strerror(error_number);
  return "root follows no symbolic link inside another user's directory, and '" + refused_link +
         "' is one. Put its target in its place, or run this command as the directory's owner";
}

void close_quietly(int descriptor) {
  const int error = errno;
  if (descriptor >= 0) ::close(descriptor);
  errno = error;
}

Entry::Entry(PathStart start, Walk walk) : base_(std::move(start.base)), name_(std::move(start.path)) {
  if (start.error != 0) {
    directory_ = -1;
    errno = start.error;
    return;
  }
  if (base_) directory_ = base_->descriptor;
  if (walk == Walk::by_kernel) return;
  fs::path path = name_;
  if (!path.has_filename()) path = path.parent_path();
  name_ = path.has_relative_path() ? path.filename() : path;
  if (base_) {
    levels_.push_back(base_->owner);
  } else {
    enter(path.is_absolute() ? "/" : ".");
  }
  for (const fs::path& part : path.parent_path().relative_path()) {
    if (is_found() && part != ".") enter(part);
  }
}

void Entry::give_away(int descriptor) const {
  if (const auto to = owner(); to && descriptor >= 0) std::ignore = ::fchown(descriptor, to->user, to->group);
}

void Entry::move_to(int directory) {
  if (!base_ || directory_ != base_->descriptor) close_quietly(directory_);
  directory_ = directory;
}

void Entry::enter(const std::string& name) {
  const std::optional<Owner> outer = owner();
  int next = ::openat(directory_, name.c_str(), kSearch | (outer ? O_NOFOLLOW : 0));
  if (next < 0 && outer && errno == ENOTDIR) next = open_named_target(name, outer->user);
  move_to(next);
  if (next < 0) return;
  if (name == "..") levels_.resize(levels_.size() < 2 ? 0 : levels_.size() - 2);
  const std::optional<Owner> named = named_owner(next);
  levels_.push_back(named || (outer && is_trusted_target(next)) ? named : owner());
}

int Entry::open_named_target(const std::string& name, uid_t user) const {
  const int target = ::openat(directory_, name.c_str(), kSearch);
  if (target < 0 && errno == ENOTDIR) return -1;
  const auto named = named_owner(target);
  if ((named && named->user == user) || is_trusted_target(target)) return target;
  close_quietly(target);
  refused_link = name;
  errno = ELOOP;
  return -1;
}

std::shared_ptr<const OpenDirectory> open_directory(PathStart start) {
  start.path += "/.";
  const Entry entry(std::move(start), Walk::by_component);
  const int descriptor = entry.is_found() ? ::openat(entry.directory(), ".", kSearch) : -1;
  return descriptor < 0 ? nullptr : std::make_shared<const OpenDirectory>(descriptor, entry.owner());
}

}  // namespace paddock::owned_files
