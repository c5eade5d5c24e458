#include "client/program/shell/backups/backup_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <unordered_set>

#include "client/program/shell/input/file_bytes.h"
#include "client/program/shell/output/directory_sync.h"
#include "protocol/base/text.h"
#include "protocol/config/durable_files.h"
#include "protocol/config/owned_files.h"

namespace paddock::client::shell {
namespace {

namespace fs = std::filesystem;

constexpr const char* kBlocks = "/blocks";
constexpr const char* kBackups = "/backups";
constexpr const char* kOrder = "/ORDER";
constexpr const char* kIsolated = "/ISOLATED";
constexpr std::string_view kUnfinished = ".part";

Fault file_fault(const std::string& path) {
  return make_fault("{}: {}", path, owned_files::error_text(errno));
}

bool is_own(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 && status.st_uid == ::geteuid();
}

// A copy by root, or a restore by root with release 0.4.0, leaves such files.
Fault with_owner_advice(const Fault& fault, const std::string& path, const std::string& folder) {
  struct stat file {};
  struct stat top {};
  const bool is_roots = ::lstat(path.c_str(), &file) == 0 && file.st_uid == 0 && ::geteuid() != 0;
  if (!is_roots || ::stat(folder.c_str(), &top) != 0 || top.st_uid != ::geteuid()) return fault;
  return make_fault("{}. It belongs to root. As root, run: chown -R {}:{} {}", fault.message, top.st_uid,
                    top.st_gid, folder);
}

int64_t milliseconds_of(const timespec& time) {
  return int64_t{time.tv_sec} * 1000 + time.tv_nsec / 1'000'000;
}

class Descriptor {
 public:
  Descriptor(const std::string& path, int flags)
      : number_(owned_files::open(path, flags | O_CLOEXEC, 0600)) {}
  ~Descriptor() {
    if (number_ >= 0) ::close(number_);
  }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  int get() const { return number_; }

 private:
  const int number_;
};

// There is never a part of it under its name.
Status write_file(const std::string& path, std::string_view bytes, bool is_synced) {
  const std::string unfinished = path + std::string(kUnfinished);
  if (!durable_files::stage(unfinished, bytes, {.mode = 0600, .is_synced = is_synced})) {
    const Fault fault = file_fault(unfinished);
    owned_files::remove(unfinished);
    return fault;
  }
  if (owned_files::rename(unfinished, path) != 0) return file_fault(path);
  return ok_status();
}

Status make_folder(const std::string& path) {
  return owned_files::make_directories(path) == 0 ? ok_status() : file_fault(path);
}

}  // namespace

BackupFolder::~BackupFolder() {
  if (lock_ >= 0) ::close(lock_);
}

Status BackupFolder::begin_writing() {
  owned_files::keep_owner(path_);
  for (const char* const part : {kBlocks, kBackups}) {
    if (Status done = make_folder(path_ + part); !done.ok()) return done;
  }
  const std::string path = path_ + "/LOCK";
  lock_ = owned_files::open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (lock_ < 0) return with_owner_advice(file_fault(path), path, path_);
  if (::flock(lock_, LOCK_EX | LOCK_NB) == 0) return ok_status();
  return errno == EWOULDBLOCK ? make_fault("{}: another paddock process is writing to it", path_)
                              : file_fault(path);
}

std::string BackupFolder::block_path(const std::string& name) const {
  return fmt::format("{}{}/{}/{}", path_, kBlocks, name.substr(0, 2), name);
}

// Other programs leave files here, too, such as .DS_Store.
Result<std::vector<std::string>> BackupFolder::files() const {
  std::error_code error;
  std::vector<std::string> names;
  for (fs::directory_iterator entry(path_ + kBackups, error), end; !error && entry != end;
       entry.increment(error)) {
    std::string name = entry->path().filename().string();
    if (name.ends_with(kUnfinished)) continue;
    if (!parse_backup_name(name)) {
      const auto text = read_file(entry->path().string());
      if (!text.ok() || !text->starts_with("paddock-backup ")) continue;
    }
    names.push_back(std::move(name));
  }
  // Another user's intact backups must not be reported as damaged. The owner gets advice for each file.
  const auto is_denied = [this](const std::string& name) {
    return ::access((path_ + kBackups + "/" + name).c_str(), R_OK) != 0 && errno == EACCES;
  };
  if (!error && !names.empty() && !is_own(path_) && std::ranges::all_of(names, is_denied))
    error = std::make_error_code(std::errc::permission_denied);
  if (error == std::errc::permission_denied)
    return make_fault("{}: cannot read the backups: {}. Run this as their owner or as root", path_,
                      error.message());
  if (error) return make_fault("{}: holds no backups: {}", path_, error.message());
  std::sort(names.begin(), names.end());
  return names;
}

Result<Catalog> BackupFolder::catalog(int64_t now_ms) const {
  const auto all = files();
  if (!all.ok()) return all.fault();
  std::vector<CatalogEntry> entries;
  for (const std::string& name : *all) {
    const auto stated = parse_backup_name(name);
    if (!stated) continue;
    CatalogEntry entry{name, stated->time_ms, stated->zxid, stated->is_pre_restore};
    struct stat file {};
    if (::stat((path_ + kBackups + "/" + name).c_str(), &file) == 0)
      entry.written_ms = milliseconds_of(file.st_ctim);
    if (const auto backup = read(name); backup.ok()) {
      entry.original_name = backup->name();
      entry.written_ms = std::max(entry.written_ms, backup->time_ms);
      if (entry.original_name == name) entry.time_ms = backup->time_ms;  // with its milliseconds
    }
    entries.push_back(std::move(entry));
  }
  std::vector<std::string> recorded;
  if (const auto order = read_file(path_ + kOrder); order.ok()) {
    for (const std::string_view line : parts_of(*order, '\n')) recorded.emplace_back(line);
  }
  return order_backups(std::move(entries), recorded, now_ms);
}

Result<std::vector<std::string>> BackupFolder::names(int64_t now_ms) const {
  const auto listed = catalog(now_ms);
  const auto all = files();
  if (!listed.ok() || !all.ok()) return listed.ok() ? all.fault() : listed.fault();
  std::vector<std::string> names;
  for (const CatalogEntry& entry : *listed) names.push_back(entry.name);
  for (const std::string& name : *all) {
    if (!parse_backup_name(name)) names.push_back(name);
  }
  return names;
}

Result<Backup> BackupFolder::read(const std::string& name) const {
  const std::string path = path_ + kBackups + "/" + name;
  const auto text = read_file(path);
  if (!text.ok()) return with_owner_advice(text.fault(), path, path_);
  auto backup = decode_backup(*text);
  if (!backup.ok()) return make_fault("{}: {}", path, backup.fault().message);
  backup->is_pre_restore = parse_backup_name(name).value_or(Backup()).is_pre_restore;
  return backup;
}

Result<std::string> BackupFolder::read(const BackupBlock& block) const {
  const std::string path = block_path(block.name);
  auto bytes = read_file(path);
  const bool is_whole = !bytes.ok() || (bytes->size() == block.bytes && sha256_of(*bytes) == block.name);
  return is_whole ? std::move(bytes) : make_fault("{}: is damaged", path);
}

bool BackupFolder::is_isolated() const {
  return ::access((path_ + kIsolated).c_str(), F_OK) == 0;
}

Status BackupFolder::mark_isolated() {
  return is_isolated() ? ok_status() : write_file(path_ + kIsolated, "", true);
}

Result<bool> BackupFolder::put(std::string_view block, Backup& backup) {
  backup.blocks.push_back({sha256_of(block), block.size()});
  const std::string path = block_path(backup.blocks.back().name);
  const auto there = read_file(path);
  if (there.ok() && *there == block) return false;
  if (Status done = make_folder(fs::path(path).parent_path().string()); !done.ok()) return done.fault();
  // All are synced together (add()).
  if (Status done = write_file(path, block, false); !done.ok())
    return with_owner_advice(done.fault(), fs::path(path).parent_path(), path_);
  if (!there.ok()) unlisted_.push_back(path);
  return true;
}

Status BackupFolder::add(const Backup& backup) {
  const auto earlier = catalog(backup.time_ms);
  if (!earlier.ok()) return earlier.fault();
  std::string order;
  for (const CatalogEntry& entry : *earlier) order += entry.name + "\n";
  if (Status done = write_file(path_ + kOrder, order + backup.name() + "\n", true); !done.ok()) return done;
  const std::string folder = path_ + kBackups;
  const Descriptor backups(folder, O_RDONLY | O_DIRECTORY);
  if (backups.get() < 0) return file_fault(folder);
  std::vector<fs::path> blocks;
  blocks.reserve(backup.blocks.size());
  for (const BackupBlock& block : backup.blocks) blocks.emplace_back(block_path(block.name));
  if (Status done = sync_listed_files(path_, backups.get(), blocks); !done.ok()) return done;
  if (Status done = write_file(folder + "/" + backup.name(), encode_backup(backup), true); !done.ok())
    return done;
  unlisted_.clear();
  return durable_files::sync(backups.get()) ? ok_status() : file_fault(folder);
}

void BackupFolder::discard() {
  for (const std::string& path : unlisted_) owned_files::remove(path);
  unlisted_.clear();
}

int64_t BackupFolder::exchange_last_run(int64_t now_ms) {
  struct stat file {};
  const int64_t last_ms = ::fstat(lock_, &file) == 0 ? milliseconds_of(file.st_mtim) : 0;
  const timespec now{now_ms / 1000, now_ms % 1000 * 1'000'000};
  // Only the owner of a file may choose the time.
  if (::futimens(lock_, std::array{now, now}.data()) != 0) ::futimens(lock_, nullptr);
  return last_ms;
}

Status BackupFolder::remove(const std::string& name) const {
  const std::string path = path_ + kBackups + "/" + name;
  return owned_files::remove(path) == 0 ? ok_status() : file_fault(path);
}

Status BackupFolder::sweep() const {
  const auto all = files();
  if (!all.ok()) return all.fault();
  std::unordered_set<std::string> used;
  for (const std::string& name : *all) {
    const auto backup = read(name);
    if (!backup.ok()) return backup.fault();
    for (const BackupBlock& block : backup->blocks) used.insert(block.name);
  }
  std::error_code error;
  std::vector<fs::path> useless;
  for (fs::recursive_directory_iterator entry(path_ + kBlocks, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->is_regular_file(error) && !used.contains(entry->path().filename().string()))
      useless.push_back(entry->path());
  }
  for (const fs::path& path : useless) {
    if (!error && owned_files::remove(path) != 0 && errno != ENOENT) return file_fault(path);
  }
  return error ? make_fault("{}{}: {}", path_, kBlocks, error.message()) : ok_status();
}

}  // namespace paddock::client::shell
