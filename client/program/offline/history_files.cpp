#include "client/program/offline/history_files.h"

#include <algorithm>
#include <filesystem>
#include <tuple>

#include "client/program/offline/held_history.h"
#include "client/program/offline/stopped_store.h"
#include "protocol/base/text.h"
#include "server/etcd/transfer/restored_header.h"
#include "server/recovery/forced_recovery.h"
#include "server/store/directory/directory_lock.h"
#include "server/store/directory/directory_move.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/lineage_file.h"
#include "server/store/directory/survey.h"
#include "server/store/java/java_process.h"
#include "server/zab/identity/lineage.h"

namespace paddock::client::tools {
namespace {

using store::DataDirs;
using store::StoreDirectories;

// A path that cannot be examined exists, so that the next step reports the error.
bool path_exists(const std::string& path) {
  const auto found = store::posix_env().exists(path);
  return !found || *found;
}

Status check_aside_name(const std::string& name) {
  const bool is_plain = !name.empty() && std::ranges::all_of(name, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  });
  return is_plain ? ok_status()
                  : make_fault("'{}' is not a valid name; use letters, digits, '-', '_' and '.'", name);
}

Result<store::StoreLocks> lock_stopped(const DataDirs& dirs, const std::string& name = {}) {
  auto locks = store::lock_existing(store::posix_env(), store_aside(dirs, name));
  if (!locks) return locks;
  const Status unused = store::expect_no_java_server(dirs.data_dir, dirs.log_dir);
  return unused ? std::move(locks) : unused.fault();
}

// A checkpoint is useless without its log, so a missing or wrong --log-dir must not separate the two.
Status expect_own_log(const DataDirs& dirs, const StoreDirectories& store) {
  const auto data = store::list_directory(store::posix_env(), store.data);
  const auto log = data ? store::list_directory(store::posix_env(), store.log) : data;
  if (!log) return log.fault();
  if (!data->has(store::kFormatFile)) return ok_status();
  if (!dirs.has_log_dir()) {
    // With an explicit --log-dir the operator confirms that the log was here and is lost.
    if (data->has_log() || !dirs.log_dir.empty()) return ok_status();
    return make_fault("{} holds no transaction log; name the server's dataLogDir with --log-dir", store.data);
  }
  if (log->has(store::kEpochsFile) || (data->has_log() && log->exists))
    return make_fault("{} belongs to another server; check --log-dir", store.log);
  if (data->has_log() || log->exists) return ok_status();
  return make_fault("{} does not exist; check --log-dir. If the log is lost, use --log-dir {}", store.log,
                    shell_word(dirs.data_dir));
}

// Locks the store of that name, which must exist and have its log. A log alone is a store too.
Result<store::StoreLocks> lock_complete(const DataDirs& dirs, const std::string& name = {}) {
  if (const Status found = expect_store(dirs, name); !found) return found.fault();
  const StoreDirectories store = store_aside(dirs, name);
  auto locks = lock_stopped(dirs, name);
  const Status is_paired = locks ? expect_own_log(dirs, store) : ok_status();
  return is_paired ? std::move(locks) : is_paired.fault();
}

// Renames both directories, or after a fault neither. dataDir comes last, because it commits the change.
Status rename_store(const DataDirs& dirs, const StoreDirectories& from, const StoreDirectories& to) {
  store::Env& env = store::posix_env();
  const auto rename = [&](const std::string& source, const std::string& target) {
    const Status done = store::move_entry(env, source, target);
    return done ? env.sync_directory(std::filesystem::path(target).parent_path()) : done;
  };
  const bool moves_log = dirs.has_log_dir() && path_exists(from.log);
  Status done = moves_log ? rename(from.log, to.log) : ok_status();
  if (done && path_exists(from.data)) done = rename(from.data, to.data);
  if (!done && moves_log && !path_exists(from.log)) std::ignore = env.rename(to.log, from.log);
  if (!done && !path_exists(from.data)) std::ignore = env.rename(to.data, from.data);
  give_to_owner(dirs, done ? to : from);
  return done;
}

// A member of an ensemble takes its leader's revision. A standalone server would serve its own again.
Status raise_above_replaced(const DataDirs& dirs, const StoreDirectories& store) {
  const int64_t seen = read_held_history(dirs.roots()).etcd_revision;
  if (seen == 0 || !zab::was_standalone(read_held_history(store).account)) return ok_status();
  // The replaced log may end with acknowledged writes that it does not yet mark as committed.
  const auto raised = recovery::raise_stored_revision(recovery::system_context(), dirs, store,
                                                      etcd::raised_revision(seen, seen, {}), 0);
  give_to_owner(dirs, store);
  return raised ? ok_status() : raised.fault();
}

}  // namespace

Status expect_stopped(const DataDirs& dirs) {
  const auto locks = lock_stopped(dirs);
  return locks ? ok_status() : locks.fault();
}

std::vector<std::string> names_aside(const DataDirs& dirs) {
  std::vector<std::string> names;
  for (const DataDirs& place : store::locate_asides(dirs)) {
    for (const std::string& name : entries_with_prefix(place.data_dir, store::kAsidePrefix))
      names.push_back(name.substr(store::kAsidePrefix.size()));
  }
  return names;
}

StoreDirectories store_aside(const DataDirs& dirs, const std::string& name) {
  for (const DataDirs& place : store::locate_asides(dirs)) {
    if (!name.empty() && path_exists(place.store(name).data)) return place.store(name);
  }
  return dirs.store(name);
}

Status expect_store(const DataDirs& dirs, const std::string& name) {
  const StoreDirectories store = store_aside(dirs, name);
  if (path_exists(store.data) || path_exists(store.log)) return ok_status();
  if (name.empty()) return make_fault("{}: there is no history", store.data);
  return make_fault("{} has no quarantined data named '{}'. To list the names: paddock histories show {}",
                    dirs.data_dir, name, dirs.arguments());
}

Result<std::string> put_aside(const DataDirs& dirs, std::string name) {
  const auto is_taken = [&](const std::string& candidate) {
    const auto found = store::posix_env().exists(store_aside(dirs, candidate).data);
    return found && (*found || (dirs.has_log_dir() && path_exists(dirs.store(candidate).log)));
  };
  const auto locks = lock_complete(dirs);
  if (!locks) return locks.fault();
  for (int number = 1; name.empty(); ++number) {
    if (!is_taken(std::to_string(number))) name = std::to_string(number);
  }
  if (const Status valid = check_aside_name(name); !valid) return valid.fault();
  if (is_taken(name)) return make_fault("{} already exists", store_aside(dirs, name).data);
  const Status done = rename_store(dirs, dirs.store(), dirs.store(name));
  return done ? Result<std::string>(name) : done.fault();
}

Result<std::string> bring_back(const DataDirs& dirs, const std::string& name) {
  if (const Status valid = check_aside_name(name); !valid) return valid.fault();
  const StoreDirectories wanted = store_aside(dirs, name);
  if (const auto complete = lock_complete(dirs, name); !complete) return complete.fault();
  if (const Status raised = raise_above_replaced(dirs, wanted); !raised) return raised.fault();
  // The locks move with their directories, so no server starts on a half-restored pair.
  const auto locks = lock_stopped(dirs, name);
  if (!locks) return locks.fault();
  // The server may have made promises since, which this data does not contain.
  const auto disown = [](zab::Lineage& lineage) { lineage.owner = ServerId{-1}; };
  const Status disowned = path_exists(wanted.data)
                              ? recovery::change_lineage(store::posix_env(), wanted.data, disown)
                              : ok_status();
  give_to_owner(dirs, wanted);
  if (!disowned) return disowned.fault();
  auto replaced =
      path_exists(dirs.store().data) || path_exists(dirs.store().log) ? put_aside(dirs, "") : std::string();
  if (!replaced) return replaced;
  const Status done = rename_store(dirs, wanted, dirs.store());
  if (!done && !replaced->empty()) std::ignore = rename_store(dirs, dirs.store(*replaced), dirs.store());
  return done ? replaced : done.fault();
}

Result<std::optional<zab::Membership>> last_voters(const DataDirs& dirs) {
  const auto locks = lock_complete(dirs);
  const auto epoch = locks ? store::noted_epoch(store::posix_env(), dirs.store().data) : locks.fault();
  const auto lineage =
      epoch ? store::read_lineage(store::posix_env(), dirs.store().data, *epoch) : epoch.fault();
  if (!lineage) return lineage.fault();
  return zab::decode_lineage(*lineage).voters;
}

Result<std::optional<int64_t>> recover_alone(const DataDirs& dirs, int64_t extra_revisions) {
  if (const auto complete = lock_complete(dirs); !complete) return complete.fault();
  auto revision = recovery::force_recovery(recovery::system_context(), dirs, extra_revisions);
  give_to_owner(dirs, dirs.store());
  return revision;
}

}  // namespace paddock::client::tools
