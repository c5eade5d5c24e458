#include "server/main/commands/start_preview.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <iterator>
#include <vector>

#include "protocol/config/owned_files.h"
#include "server/inspect/data_place.h"
#include "server/inspect/overlay_env.h"
#include "server/recovery/ownership.h"
#include "server/replica/wait_advice.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/java/java_directory.h"
#include "server/store/java/java_guard.h"
#include "server/store/java/java_import.h"
#include "server/store/store_opening.h"
#include "server/system/room_left.h"

namespace paddock {
namespace {

struct ExistingPath {
  std::filesystem::path path;
  bool is_another_users = false;  // and not root's, so that user is probably the server's
};

// `path` itself, or its nearest ancestor that this user can see.
ExistingPath nearest_visible(const std::string& path) {
  std::error_code unknown;
  std::filesystem::path nearest = std::filesystem::absolute(path, unknown);
  struct stat about {};
  while (::lstat(nearest.c_str(), &about) != 0 && nearest.has_relative_path())
    nearest = nearest.parent_path();
  return {nearest, about.st_uid != 0 && about.st_uid != ::geteuid()};
}

Fault with_permission_advice(const Fault& fault) {
  return make_fault("{}. Let the server's user write there, and run this check as that user", fault.message);
}

uint64_t size_of(const store::JavaFile& file) {
  std::error_code unknown;
  const auto size = std::filesystem::file_size(file.path, unknown);
  return unknown ? 0 : size;
}

// An import writes the newest snapshot, and the logs that may hold later transactions.
Result<std::string> describe_import(const store::StoreOptions& options) {
  const store::DataDirs dirs = options.dirs();
  const auto snapshots = store::java_snapshots(store::posix_env(), dirs.java());
  const auto logs = snapshots ? store::java_logs(store::posix_env(), dirs.java()) : snapshots;
  if (!logs) return logs.fault();
  store::JavaImport source(store::posix_env(), dirs.java(), dirs.store(), {}, {},
                           options.trusts_missing_snapshot);
  if (const Status whole = snapshots->empty() ? source.expect_whole_log() : ok_status(); !whole)
    return whole.fault();
  uint64_t bytes = snapshots->empty() ? 0 : store::kJavaImportNeed.bytes(size_of(snapshots->back()));
  for (auto log = logs->begin(); log != logs->end(); ++log) {
    const auto next = std::next(log);
    if (next == logs->end() || snapshots->empty() || next->zxid > snapshots->back().zxid)
      bytes += size_of(*log);
  }
  const store::FreeBytes free = disk_left(dirs.data_dir);
  return fmt::format(
      "import the data into {}\n{}: data of Apache ZooKeeper, which the first start imports; that takes up "
      "to {} MiB{}{}",
      dirs.store().data, dirs.java().data, (bytes + (1 << 20) - 1) >> 20,
      free ? fmt::format(", and {} MiB are free", *free >> 20) : "",
      store::missing_bytes(free, bytes) > 0 ? ": not enough" : "");
}

bool awaits_seen_data(const std::string& store_directory) {
  std::error_code unknown;
  if (!std::filesystem::exists(store::kDataSeenFile.in(store_directory), unknown)) return false;
  const auto epochs = store::stored_epochs(store::posix_env(), store_directory);
  return epochs && epochs->value_or(store::Epochs()).current == 0;
}

Result<std::string> describe_plan(const store::StartPlan& plan, const store::StoreOptions& options) {
  const store::DataDirs dirs = options.dirs();
  using Action = store::StartPlan::Action;
  const std::string open = "open the data in " + dirs.store().data;
  switch (plan.action) {
    case Action::refuse:
      break;
    case Action::create:
      return "start without data, and create " + dirs.store().data;
    case Action::open:
      if (!options.ensemble || !awaits_seen_data(dirs.store().data)) return open;
      return fmt::format("wait for the data of a leader, because {} records that the cluster had data. {}",
                         store::kDataSeenFile.in(dirs.store().data), replica::kNoBootstrapRemark);
    case Action::open_and_retire:
      return fmt::format("{}, and rename {}, which that data supersedes", open, dirs.java().data);
    case Action::import:
      return describe_import(options);
    case Action::import_later_data:
      return fmt::format(
          "replace the data in {}\n{}: later data of Apache ZooKeeper, which the next start imports",
          dirs.store().data, dirs.java().data);
    case Action::finish_import:
      return "finish an interrupted import, and " + open;
    case Action::discard_leftovers:
      return "discard the leftovers of an import, and " + open;
    case Action::await_disk:
      return "wait without a vote until the disk is mounted or a leader offers its data: " +
             plan.reason.message;
    case Action::start_over:
      return fmt::format("quarantine the data, and start as an empty member: {}", store::kOnlySessions);
    case Action::quarantine:
      return "quarantine the data, and copy that of a leader before voting: " + plan.reason.message;
  }
  return plan.reason;
}

// Checks the nearest ancestor if `path` does not exist yet.
Status check_write_access(const std::string& path) {
  const ExistingPath nearest = nearest_visible(path);
  if (::faccessat(AT_FDCWD, nearest.path.c_str(), W_OK, AT_EACCESS) == 0) return ok_status();
  return store::system_fault(errno, "write", nearest.path);
}

Status check_write_access(const store::DataDirs& dirs) {
  recovery::keep_owners(dirs);
  for (const std::string& directory : dirs.store().distinct()) {
    const int opened = owned_files::open(directory + "/.", O_PATH | O_CLOEXEC);
    if (opened < 0 && errno == ELOOP) return store::system_fault(errno, "write", directory);
    if (opened >= 0) ::close(opened);
  }
  std::vector<std::string> paths;
  for (const std::string& directory : dirs.store().distinct())
    paths.insert(paths.end(), {directory, store::kLockFile.in(directory)});
  // The start writes the guard files, and renames ZooKeeper's directory first.
  if (const auto guarded = store::has_guard(store::posix_env(), dirs.java().data); !guarded || !*guarded)
    paths.push_back(dirs.data_dir);
  for (const std::string& path : paths) {
    if (Status writable = check_write_access(path); !writable) return writable;
  }
  return ok_status();
}

}  // namespace

Result<std::string> preview_start(const store::StoreOptions& options, const znode::Options& tree) {
  const store::DataDirs dirs = options.dirs();
  const auto is_running = inspect::is_in_use(dirs.store().data);
  inspect::OverlayEnv scratch(/*as_writer=*/true);
  store::StoreOptions as_server = options;
  as_server.repairs = true;  // a server may discard corrupt segments that its checkpoint covers
  const store::StartPlan plan = store::rehearse_start(scratch, as_server, tree, !is_running || *is_running);
  const auto text = describe_plan(plan, options);
  // An unwritable mount point protects a missing disk from being replaced.
  const bool writes = text && plan.action != store::StartPlan::Action::await_disk;
  const Status starts = writes ? check_write_access(dirs) : text ? ok_status() : text.fault();
  if (starts) return fmt::format("plan: {}\n", *text);
  if (starts.fault().error_number != EACCES) return starts.fault();
  if (!nearest_visible(dirs.data_dir).is_another_users) return with_permission_advice(starts.fault());
  return fmt::format("plan: unknown; run this check as the server's user: {}\n{}", starts.fault().message,
                     text ? "if it may write: " + *text + "\n" : "");
}

Status expect_writable(const std::string& path, bool creates_parents) {
  std::error_code unknown;
  const std::filesystem::path parent = std::filesystem::absolute(path, unknown).parent_path();
  if (!creates_parents && !std::filesystem::exists(parent, unknown) && !unknown)
    return store::system_fault(ENOENT, "write", path);
  if (std::filesystem::is_directory(path, unknown)) return store::system_fault(EISDIR, "write", path);
  Status writable = check_write_access(path);
  if (writable || writable.fault().error_number != EACCES) return writable;
  return nearest_visible(path).is_another_users ? ok_status() : with_permission_advice(writable.fault());
}

}  // namespace paddock
