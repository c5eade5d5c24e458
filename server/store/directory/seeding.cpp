#include "server/store/directory/seeding.h"

#include <random>

#include <algorithm>

#include "server/etcd_entry/member_layout.h"
#include "server/store/directory/base.h"
#include "server/store/directory/directory_lock.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/format_file.h"
#include "server/store/directory/lineage_file.h"
#include "server/store/directory/pair_file.h"
#include "server/store/directory/place_file.h"
#include "server/store/directory/survey.h"
#include "server/store/java/java_guard.h"
#include "server/store/snapshot/staged_base.h"
#include "server/store/snapshot/state_stream.h"

namespace paddock::store {
namespace {

constexpr uint64_t kSeededBase = 1;

// dataDir is the home directory of the packages' user, where tools such as rclone create hidden files.
// install.sh and editors keep the previous myid as myid.~1~ or myid~.
bool is_beside_the_data(const std::string& name) {
  return name.starts_with('.') || name.starts_with("myid") || name == "lost+found" || name == "conf" ||
         name == "zookeeper_server.pid" || name == etcd_entry::kEntryName || name == "fixtures" ||
         name.starts_with("zoo.cfg") || name.starts_with("zookeeper_audit.log") ||
         name.starts_with(kAsidePrefix) || name.starts_with("version-2.imported");
}

// An operator or an interrupted seeding may have left the directory without the guard files.
Result<bool> holds_no_java_data(Env& env, const std::string& version_2) {
  const auto names = env.list(version_2);
  if (names.ok() && std::ranges::all_of(*names, is_beside_the_data)) return true;
  return is_guarded_against_java(env, version_2);
}

Status expect_vacant(Env& env, const DataDirs& dirs, const std::string& root, bool is_interrupted,
                     bool is_etcds) {
  // The server's other directory may lie inside this one.
  const std::string other = resolved_path(root == dirs.data_dir ? dirs.roots().log : dirs.data_dir);
  const auto entries = list_directory(env, root);
  if (!entries.ok()) return entries.fault();
  for (const std::string& name : entries->names) {
    const std::string path = fmt::format("{}/{}", root, name);
    if (name == kStoreName || is_beside_the_data(name) || other.starts_with(resolved_path(path))) continue;
    const auto is_harmless = name == kJavaName ? holds_no_java_data(env, path) : Result<bool>(is_etcds);
    if (!is_harmless.ok()) return is_harmless.fault();
    if (!*is_harmless) return make_fault("{} is not empty: it contains {}", root, name);
  }
  const auto store = list_directory(env, DataDirs{root}.store().data);
  if (!store.ok()) return store.fault();
  const auto is_mark = [](const std::string& name) {
    return name == kLockFile.name || name.starts_with(kRestoringFile.name);
  };
  if (is_interrupted || std::ranges::all_of(store->names, is_mark)) return ok_status();
  const auto log = list_directory(env, dirs.store().log);
  const bool is_log_lost =
      !dirs.log_dir.empty() && log.ok() && !log->has_log() && (!log->exists || !dirs.has_log_dir());
  return make_fault(
      "{} is not empty: it holds a server's data. New data here would form a separate cluster. To keep the "
      "present ensemble, choose a procedure in docs/restore.md. Otherwise, move the data away with "
      "`paddock histories aside {}`",
      root, dirs.arguments({}, is_log_lost));
}

// A mark beside data that a server has used since is a leftover, and must not let a seeding overwrite them.
Result<bool> may_repeat_seeding(const Survey& survey) {
  if (!survey.data.has(kRestoringFile)) return false;
  if (!survey.data.has(kFormatFile)) return true;
  if (!survey.base.ok()) return survey.base.fault();
  if (!survey.epochs.ok()) return survey.epochs.fault();
  return survey.base->number == kSeededBase && !survey.base->has_checkpoint &&
         survey.epochs->value_or(Epochs()).current == survey.base->zxid.epoch();
}

Status clear_interrupted_seeding(Env& env, const StoreDirectories& directories) {
  for (const StoreFile& file : {kFormatFile, kBaseFile, kEpochsFile, kLineageFile, kIsolatedFile}) {
    if (Status done = remove_file_if_there(env, directories.data, file.in(directories.data)); !done.ok())
      return done;
  }
  return remove_other_bases(env, directories, {UINT64_MAX, true, {}});
}

Status write_seed(Env& env, const StoreDirectories& directories, const znode::State& state,
                  const std::string& lineage, const WalOptions& wal) {
  auto base = StagedBase::begin(env, directories, kSeededBase, state.last_applied(), wal);
  if (!base.ok()) return base.fault();
  Status done = stream_state(state, quorum::SnapshotClosing::signature,
                             [&](std::string_view piece) { return (*base)->append_chunk(piece); });
  if (done.ok()) done = (*base)->install();
  const Epochs epochs{state.last_applied().epoch(), state.last_applied().epoch()};
  if (done.ok()) done = write_epochs(env, directories.data, epochs);
  if (done.ok()) done = note_lineage(env, directories.data, {{}, epochs, lineage});
  if (done.ok()) done = note_place(env, directories.data);
  if (done.ok()) done = pair_directories(env, directories, std::random_device()());
  return done.ok() ? write_formats(env, directories) : done;
}

}  // namespace

Status expect_seedable(Env& env, const DataDirs& dirs) {
  const auto survey = survey_store(env, dirs, dirs.store());
  const auto is_interrupted = survey.ok() ? may_repeat_seeding(*survey) : survey.fault();
  if (!is_interrupted.ok()) return is_interrupted.fault();
  // The etcd entry point uses the directories of an etcd restore, whose other files stay.
  const auto entries = list_directory(env, dirs.data_dir);
  if (!entries.ok()) return entries.fault();
  const bool is_etcds = entries->has({etcd_entry::kEntryName}) &&
                        (entries->has({etcd_entry::kSnapName}) || entries->has({etcd_entry::kMemberName}));
  Status vacant = expect_vacant(env, dirs, dirs.data_dir, *is_interrupted, is_etcds);
  if (!vacant.ok() || !dirs.has_log_dir()) return vacant;
  const auto marked_log = read_file_if_exists(env, kRestoringFile.in(dirs.store().data));
  if (!marked_log.ok()) return marked_log.fault();
  return expect_vacant(env, dirs, dirs.log_dir, *is_interrupted && *marked_log == resolved_path(dirs.log_dir),
                       is_etcds);
}

Status seed_directories(Env& env, const DataDirs& dirs, const znode::State& state, const std::string& lineage,
                        const WalOptions& wal, bool is_isolated) {
  if (Status vacant = expect_seedable(env, dirs); !vacant.ok()) return vacant;
  const StoreDirectories store = dirs.store();
  const auto locks = lock_store(env, store);
  if (!locks.ok()) return locks.fault();

  // A server may have run there since the first check.
  Status done = expect_seedable(env, dirs);
  // It names the directory of the log, so that a second attempt with another one does not clear that.
  if (done.ok())
    done = write_whole_file(env, store.data, kRestoringFile.name, resolved_path(dirs.roots().log));
  if (done.ok()) done = guard_against_java(env, dirs.java().data);
  if (done.ok()) done = clear_interrupted_seeding(env, store);
  if (done.ok() && is_isolated) done = write_whole_file(env, store.data, kIsolatedFile.name, "");
  if (done.ok()) done = write_seed(env, store, state, lineage, wal);
  return done.ok() ? remove_file_if_there(env, store.data, kRestoringFile.in(store.data)) : done;
}

}  // namespace paddock::store
