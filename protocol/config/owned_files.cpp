#include "protocol/config/owned_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

namespace paddock::owned_files {
namespace {

namespace fs = std::filesystem;

constexpr int kSearch = O_PATH | O_DIRECTORY | O_CLOEXEC;

struct Owner {
  uid_t user = 0;
  gid_t group = 0;
};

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

void close_quietly(int descriptor) {
  const int error = errno;
  if (descriptor >= 0) ::close(descriptor);
  errno = error;
}

// The last component of a path, and the open directory that holds it.
class Entry {
 public:
  explicit Entry(fs::path path) {
    if (!path.has_filename()) path = path.parent_path();
    name_ = path.has_relative_path() ? path.filename() : path;
    enter(path.is_absolute() ? "/" : ".");
    for (const fs::path& part : path.parent_path().relative_path()) {
      if (is_found() && part != ".") enter(part);
    }
  }
  ~Entry() { close_quietly(directory_); }
  Entry(const Entry&) = delete;
  Entry& operator=(const Entry&) = delete;

  // False: errno says why.
  bool is_found() const { return directory_ != -1; }
  int directory() const { return directory_; }
  const char* name() const { return name_.c_str(); }
  std::optional<Owner> owner() const { return levels_.empty() ? std::nullopt : levels_.back(); }

  void give_away(int descriptor) const {
    if (const auto to = owner(); to && descriptor >= 0)
      std::ignore = ::fchown(descriptor, to->user, to->group);
  }

 private:
  void enter(const std::string& name) {
    const std::optional<Owner> outer = owner();
    int next = ::openat(directory_, name.c_str(), kSearch | (outer ? O_NOFOLLOW : 0));
    if (next < 0 && outer && errno == ENOTDIR) next = open_named_target(name, outer->user);
    close_quietly(std::exchange(directory_, next));
    if (next < 0) return;
    if (name == "..") levels_.resize(levels_.size() < 2 ? 0 : levels_.size() - 2);
    const std::optional<Owner> named = named_owner(next);
    levels_.push_back(named || (outer && is_trusted_target(next)) ? named : owner());
  }

  int open_named_target(const std::string& name, uid_t user) const {
    const int target = ::openat(directory_, name.c_str(), kSearch);
    if (target < 0 && errno == ENOTDIR) return -1;
    const auto named = named_owner(target);
    if ((named && named->user == user) || is_trusted_target(target)) return target;
    close_quietly(target);
    refused_link = name;
    errno = ELOOP;
    return -1;
  }

  int directory_ = AT_FDCWD;
  std::string name_;
  std::vector<std::optional<Owner>> levels_;  // of the directories on the way
};

int remove_at(int directory, const char* name) {
  if (::unlinkat(directory, name, 0) == 0) return 0;
  return errno == EISDIR ? ::unlinkat(directory, name, AT_REMOVEDIR) : -1;
}

// Visits children before their parent.
void visit_tree(int directory, const char* name, const std::function<void(int, const char*)>& visit) {
  const int inner = ::openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (DIR* const stream = inner < 0 ? nullptr : ::fdopendir(inner)) {
    while (const dirent* entry = ::readdir(stream)) {
      const std::string child = entry->d_name;
      if (child != "." && child != "..") visit_tree(inner, child.c_str(), visit);
    }
    ::closedir(stream);
  } else {
    close_quietly(inner);
  }
  visit(directory, name);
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

int open(const std::string& path, int flags, mode_t mode) {
  if (!is_active) return ::open(path.c_str(), flags, mode);
  const Entry entry(path);
  if (!entry.is_found()) return -1;
  if (!entry.owner()) return ::openat(entry.directory(), entry.name(), flags, mode);
  refused_link = entry.name();
  if ((flags & O_CREAT) == 0) return ::openat(entry.directory(), entry.name(), flags | O_NOFOLLOW, mode);
  if ((flags & O_EXCL) == 0) {
    const int file =
        ::openat(entry.directory(), entry.name(), (flags & ~(O_CREAT | O_TRUNC)) | O_NOFOLLOW, mode);
    if ((flags & O_TRUNC) == 0) {
      if (file >= 0 || errno != ENOENT) return file;
    } else {
      // A hard link may lead to somebody else's file, so it is replaced, like a symbolic one.
      struct stat about {};
      if (::fstat(file, &about) == 0 && about.st_nlink == 1 && ::ftruncate(file, 0) == 0) return file;
      close_quietly(file);
      ::unlinkat(entry.directory(), entry.name(), 0);
    }
  }
  const int created = ::openat(entry.directory(), entry.name(), flags | O_EXCL, mode);
  entry.give_away(created);
  return created;
}

std::FILE* create_stream(const std::string& path) {
  const int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, DEFFILEMODE);
  std::FILE* const stream = file < 0 ? nullptr : ::fdopen(file, "w");
  if (stream == nullptr) close_quietly(file);
  return stream;
}

int mkdir(const std::string& path, mode_t mode) {
  if (!is_active) return ::mkdir(path.c_str(), mode);
  const Entry entry(path);
  if (!entry.is_found() || ::mkdirat(entry.directory(), entry.name(), mode) != 0) return -1;
  const int created =
      ::openat(entry.directory(), entry.name(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  entry.give_away(created);
  close_quietly(created);
  return 0;
}

int rename(const std::string& from, const std::string& to) {
  if (!is_active) return ::rename(from.c_str(), to.c_str());
  const Entry source(from);
  if (!source.is_found()) return -1;
  const Entry target(to);
  if (!target.is_found()) return -1;
  return ::renameat(source.directory(), source.name(), target.directory(), target.name());
}

int link(const std::string& from, const std::string& to) {
  if (!is_active) return ::link(from.c_str(), to.c_str());
  const Entry source(from);
  if (!source.is_found()) return -1;
  const Entry target(to);
  if (!target.is_found()) return -1;
  return ::linkat(source.directory(), source.name(), target.directory(), target.name(), 0);
}

int symlink(const std::string& target, const std::string& path) {
  const Entry entry(path);
  if (!entry.is_found() || ::symlinkat(target.c_str(), entry.directory(), entry.name()) != 0) return -1;
  if (const auto owner = entry.owner()) chown_tree(path, owner->user, owner->group);
  return 0;
}

int remove(const std::string& path) {
  if (!is_active) return ::remove(path.c_str());
  const Entry entry(path);
  return entry.is_found() ? remove_at(entry.directory(), entry.name()) : -1;
}

int make_directories(const std::string& path) {
  fs::path partial;
  for (const fs::path& part : fs::path(path)) {
    partial /= part;
    if (::access(partial.c_str(), F_OK) != 0 && mkdir(partial, ACCESSPERMS) != 0 && errno != EEXIST)
      return -1;
  }
  return Entry(partial / ".").is_found() ? 0 : -1;
}

int remove_tree(const std::string& path) {
  const Entry entry(path);
  if (!entry.is_found()) return -1;
  int error = 0;
  visit_tree(entry.directory(), entry.name(), [&](int directory, const char* name) {
    if (remove_at(directory, name) != 0 && errno != ENOENT && error == 0) error = errno;
  });
  errno = error;
  return error == 0 ? 0 : -1;
}

void chown_tree(const std::string& path, uid_t user, gid_t group) {
  const auto give = [&](int directory, const char* name) {
    const int file = ::openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    struct stat about {};
    // Another name of the file may lie outside the tree.
    if (file >= 0 && ::fstat(file, &about) == 0 && (S_ISDIR(about.st_mode) || about.st_nlink == 1))
      std::ignore = ::fchownat(file, "", user, group, AT_EMPTY_PATH);
    close_quietly(file);
  };
  if (const Entry entry(path); entry.is_found()) visit_tree(entry.directory(), entry.name(), give);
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

}  // namespace paddock::owned_files
