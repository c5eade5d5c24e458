#include "client/program/shell/output/output_file.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <tuple>
#include <utility>

#include "protocol/config/durable_files.h"
#include "protocol/config/owned_files.h"

namespace paddock::client::shell {
namespace {

constexpr int kMostLinksFollowed = 40;
constexpr const char* kPosixAclAttribute = "system.posix_acl_access";

bool is_same_file(const struct stat& a, const struct stat& b) {
  return a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

std::filesystem::path directory_holding(std::filesystem::path file) {
  return file.replace_filename(".");
}

// A link there stands for an open file, and its text need not be a path.
bool is_in_proc(const std::filesystem::path& link) {
  struct statfs about {};
  return ::statfs(directory_holding(link).c_str(), &about) == 0 && about.f_type == PROC_SUPER_MAGIC;
}

// The rule of Linux's fs.protected_symlinks and fs.protected_regular, which a rename would bypass.
bool is_planted(const std::filesystem::path& file, const struct stat& about) {
  constexpr mode_t kShared = S_ISVTX | S_IWOTH;
  struct stat directory {};
  return about.st_uid != ::geteuid() && ::stat(directory_holding(file).c_str(), &directory) == 0 &&
         (directory.st_mode & kShared) == kShared && about.st_uid != directory.st_uid;
}

// Follows links up to the first name that is none, or that lies in /proc.
Result<std::filesystem::path> final_name(const std::string& name) {
  std::filesystem::path file = name;
  for (int i = 0; i < kMostLinksFollowed; ++i) {
    owned_files::keep_owner(directory_holding(file));
    struct stat about {};
    if (::lstat(file.c_str(), &about) != 0) return file;
    if (is_planted(file, about)) {
      return make_fault(
          "{} belongs to another user, and all users can write to its directory. Delete it, or "
          "choose another name",
          file.string());
    }
    if (!S_ISLNK(about.st_mode) || is_in_proc(file)) return file;
    // Where root may not follow a link, this opens the link itself.
    const int probe = owned_files::open(file, O_PATH | O_CLOEXEC);
    const bool is_refused = probe >= 0 && ::fstat(probe, &about) == 0 && S_ISLNK(about.st_mode);
    if (probe >= 0) ::close(probe);
    if (is_refused) return make_fault("{}: {}", name, owned_files::error_text(ELOOP));
    std::error_code error;
    file = file.parent_path() / std::filesystem::read_symlink(file, error);
    if (error) return make_fault("{}: {}", name, error.message());
  }
  return make_fault("{}: {}", name, std::strerror(ELOOP));
}

}  // namespace

// Only root can keep another user as the owner. If the group cannot be kept either, the new group gets no
// more than the others had. A file system without owners or modes may refuse all of this.
void copy_permissions(const std::filesystem::path& from, const struct stat& old, int file, bool is_secret) {
  const bool keeps_group =
      ::fchown(file, old.st_uid, old.st_gid) == 0 || ::fchown(file, static_cast<uid_t>(-1), old.st_gid) == 0;
  if (is_secret && (old.st_mode & S_IROTH) != 0) {
    std::ignore = ::fchmod(file, old.st_mode & S_IRWXU);
    return;
  }
  std::string acl(XATTR_SIZE_MAX, '\0');
  const ssize_t size = ::lgetxattr(from.c_str(), kPosixAclAttribute, acl.data(), acl.size());
  ::fremovexattr(file, kPosixAclAttribute);  // the directory's default ACL
  // With an ACL, the group's bits of the mode are only its mask.
  const bool keeps_access = keeps_group && (size <= 0 || ::fsetxattr(file, kPosixAclAttribute, acl.data(),
                                                                     static_cast<size_t>(size), 0) == 0);
  mode_t mode = old.st_mode & ACCESSPERMS;
  if (!keeps_access) mode &= S_IRWXU | S_IRWXO | (mode & S_IRWXO) << 3;
  std::ignore = ::fchmod(file, mode);
}

bool is_world_readable(const std::string& name) {
  using std::filesystem::perms;
  std::error_code err;
  std::filesystem::path path = std::filesystem::canonical(name, err);
  if (!err && std::filesystem::is_other(path, err)) return false;  // a FIFO or a device keeps nothing
  for (perms needed = perms::others_read; !err; needed = perms::others_exec, path = path.parent_path()) {
    if ((std::filesystem::status(path, err).permissions() & needed) == perms::none) break;
    if (!path.has_relative_path()) return true;
  }
  return false;
}

bool names_standard_output(const std::string& name) {
  const auto file = final_name(name);
  struct stat named {};
  struct stat output {};
  return file && is_in_proc(*file) && ::stat(file->c_str(), &named) == 0 &&
         ::fstat(STDOUT_FILENO, &output) == 0 && is_same_file(named, output);
}

OutputFile::~OutputFile() {
  if (stream_ == nullptr) return;
  if (owns_temporary()) owned_files::remove(temporary_);
  std::fclose(stream_);
}

Fault OutputFile::system_fault() const {
  return make_fault("{}: {}", name_, owned_files::error_text(errno));
}

bool OutputFile::owns_temporary() const {
  struct stat named {};
  struct stat own {};
  return ::lstat(temporary_.c_str(), &named) == 0 && ::fstat(::fileno(stream_), &own) == 0 &&
         is_same_file(named, own);
}

// A leftover of a killed run is not reused, because somebody may have opened it.
int OutputFile::create_temporary() {
  const auto create = [this](mode_t mode) {
    owned_files::remove(temporary_);
    return owned_files::open(temporary_, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  };
  temporary_ = target_.string() + ".part";
  if (!old_) {
    // Only a new file shows what the umask, or the directory's default ACL, allows.
    const int sample = create(DEFFILEMODE);
    if (sample < 0) return sample;
    struct stat about {};
    new_mode_ = ::fstat(sample, &about) == 0 ? about.st_mode & ACCESSPERMS : S_IRUSR | S_IWUSR;
    ::close(sample);
  }
  return create(S_IRUSR | S_IWUSR);
}

void OutputFile::set_permissions() {
  if (old_) return copy_permissions(target_, *old_, ::fileno(stream_), is_secret_);
  if (!is_secret_) std::ignore = ::fchmod(::fileno(stream_), new_mode_);
}

Status OutputFile::open() {
  const auto target = final_name(name_);
  if (!target) return target.fault();
  target_ = *target;
  struct stat old {};
  const bool exists = ::lstat(target_.c_str(), &old) == 0;
  if (!exists && errno != ENOENT) return system_fault();
  if (exists && S_ISREG(old.st_mode)) old_ = old;
  const int file = !exists || old_ ? create_temporary()
                                   : owned_files::open(target_, O_WRONLY | O_APPEND | O_NOCTTY | O_CLOEXEC);
  if (file < 0) return system_fault();
  stream_ = ::fdopen(file, "w");
  if (stream_ != nullptr) return ok_status();
  const Fault fault = system_fault();
  ::close(file);
  return fault;
}

Status OutputFile::write(std::string_view bytes) {
  if (stream_ == nullptr) {
    if (Status opened = open(); !opened) return opened;
  }
  if (std::fwrite(bytes.data(), 1, bytes.size(), stream_) != bytes.size()) return system_fault();
  return ok_status();
}

Status OutputFile::commit() {
  if (std::fflush(stream_) != 0) return system_fault();
  if (!temporary_.empty()) {
    set_permissions();
    if (!durable_files::sync(::fileno(stream_))) return system_fault();
    if (!owns_temporary())
      return make_fault("{}: another export to this file has started. Run only one at a time", name_);
    if (!durable_files::commit(temporary_, target_)) {
      // A directory that this user may write but not read cannot be opened for a sync.
      const bool is_unreadable = errno == EACCES && !owns_temporary();
      if (!is_unreadable || ::syncfs(::fileno(stream_)) != 0) return system_fault();
    }
  }
  if (std::fclose(std::exchange(stream_, nullptr)) != 0) return system_fault();
  return ok_status();
}

}  // namespace paddock::client::shell
