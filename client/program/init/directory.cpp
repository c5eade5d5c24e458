#include "client/program/init/directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "protocol/config/durable_files.h"
#include "protocol/config/text_file.h"

namespace paddock::client::init {
namespace {

namespace fs = std::filesystem;

constexpr const char* kStagedSuffix = ".init-new";

Fault system_fault(std::string_view action, const std::string& path) {
  return make_fault("cannot {} {}: {}", action, path, std::strerror(errno));
}

// A failed first run may leave empty directories and staged files.
bool has_files(const fs::path& root) {
  std::error_code error;
  for (fs::recursive_directory_iterator entry(root, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->path().extension() != kStagedSuffix && !fs::is_directory(entry->symlink_status(error)))
      return true;
  }
  return static_cast<bool>(error);
}

// Otherwise one run with sudo would lock the owner out.
bool inherit_owner(int root, const fs::path& path) {
  struct stat about {};
  if (geteuid() != 0 || fstat(root, &about) != 0 || about.st_uid == 0) return true;
  return lchown(path.c_str(), about.st_uid, about.st_gid) == 0;
}

}  // namespace

Directory::~Directory() {
  if (descriptor_ >= 0) close(descriptor_);
}

Result<Inventory> Directory::open() {
  descriptor_ = ::open(root_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor_ < 0 && errno == ENOENT) return Inventory{};
  if (descriptor_ < 0) return system_fault("open", root_);
  // Other errors mean that the file system cannot lock a directory, as NFS may not.
  if (flock(descriptor_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return make_fault("another paddock init is using {}; try again when it has finished", root_.string());
  const auto text = read(kInventoryFile);
  if (!text) return text.fault();
  if (!*text && !has_files(root_)) return Inventory{};
  if (!*text) {
    return make_fault("{} is not empty, and has no file '{}' from an earlier run; name a new directory",
                      root_.string(), kInventoryFile);
  }
  auto inventory = parse_inventory(**text);
  if (inventory) return inventory;
  return make_fault("{}: {}; restore it from your copy", full_path(kInventoryFile),
                    inventory.fault().message);
}

Result<std::optional<std::string>> Directory::read(const std::string& path) const {
  struct stat about {};
  if (lstat(full_path(path).c_str(), &about) != 0 && errno == ENOENT) return std::optional<std::string>();
  auto text = config::read_text(full_path(path));
  if (!text) return text.fault();
  return std::optional(std::move(*text));
}

Status Directory::write(const std::vector<File>& files) {
  if (Status created = descriptor_ < 0 ? create() : ok_status(); !created) return created;
  Status status = ok_status();
  for (size_t i = 0; status && i < files.size(); ++i) status = stage(files[i]);
  for (size_t i = 0; status && i < files.size(); ++i) status = commit(files[i]);
  if (!status) {
    for (const File& file : files) unlink(full_path(file.path + kStagedSuffix).c_str());
  }
  return status;
}

Status Directory::create() {
  std::error_code reported_by_mkdir;
  fs::create_directories((root_ / "").parent_path().parent_path(), reported_by_mkdir);
  if (mkdir(root_.c_str(), 0700) != 0) return system_fault("create", root_);
  const auto inventory = open();
  if (!inventory) return inventory.fault();
  if (!inventory->servers.empty())
    return make_fault("another paddock init has just created {}", root_.string());
  return ok_status();
}

Status Directory::stage(const File& file) const {
  fs::path directory = root_;
  for (const fs::path& name : fs::path(file.path).parent_path()) {
    directory /= name;
    const bool exists =
        mkdir(directory.c_str(), 0700) == 0
            ? inherit_owner(descriptor_, directory) && durable_files::sync_path(directory.parent_path()).ok()
            : errno == EEXIST;
    if (!exists) return system_fault("create", directory);
  }
  const std::string staged = full_path(file.path + kStagedSuffix);
  unlink(staged.c_str());
  return durable_files::stage(staged, file.text,
                              {.mode = file.is_secret ? 0600U : 0644U, .flags = O_EXCL, .prepare = [&] {
                                 return inherit_owner(descriptor_, staged);
                               }});
}

Status Directory::commit(const File& file) const {
  const std::string path = full_path(file.path);
  return durable_files::commit(path + kStagedSuffix, path) ? ok_status() : system_fault("replace", path);
}

}  // namespace paddock::client::init
