#include "server/store/directory/seeding.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <vector>

#include "server/store/directory/base.h"
#include "server/store/directory/directory_lock.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/format_file.h"
#include "server/store/directory/lineage_file.h"
#include "server/store/directory/place_file.h"
#include "server/store/java/java_guard.h"
#include "server/store/snapshot/staged_base.h"
#include "server/store/snapshot/state_stream.h"

namespace paddock::store {
namespace {

constexpr uint64_t kSeededBase = 1;

std::string resolved_path(const std::string& path) {
  std::error_code unknown;
  const std::filesystem::path absolute = std::filesystem::absolute(path + "/", unknown);
  const std::filesystem::path resolved = std::filesystem::weakly_canonical(absolute, unknown);
  return ((unknown ? absolute.lexically_normal() : resolved) / "").string();
}

Result<std::vector<std::string>> list_if_there(Env& env, const std::string& directory) {
  const auto exists = env.exists(directory);
  if (!exists.ok()) return exists.fault();
  return *exists ? env.list(directory) : std::vector<std::string>();
}

// dataDir is the home directory of the packages' user, where tools such as rclone create hidden files.
bool is_beside_the_data(const std::string& name) {
  return name.starts_with('.') || name == "myid" || name == "lost+found" || name == "conf" ||
         name == "zookeeper_server.pid" || name == "etcd-entry" || name == "fixtures" ||
         name.starts_with("zoo.cfg") || name.starts_with("zookeeper_audit.log") ||
         name.starts_with("paddock-") || name.starts_with("version-2.imported");
}

// An operator or an interrupted seeding may have left the directory without the guard files.
Result<bool> holds_no_java_data(Env& env, const std::string& version_2) {
  const auto names = env.list(version_2);
  if (names.ok() && std::ranges::all_of(*names, is_beside_the_data)) return true;
  return is_guarded_against_java(env, version_2);
}

// `other`: the resolved path of the server's other directory, which may lie inside this one.
Status expect_vacant(Env& env, const std::string& directory, const std::string& other, bool is_interrupted,
                     bool is_etcds) {
  const auto names = list_if_there(env, directory);
  if (!names.ok()) return names.fault();
  for (const std::string& name : *names) {
    const std::string path = fmt::format("{}/{}", directory, name);
    if (name == "paddock" || is_beside_the_data(name) || other.starts_with(resolved_path(path))) continue;
    if (is_etcds && name != "version-2") continue;
    const auto is_guard = name == "version-2" ? holds_no_java_data(env, path) : Result<bool>(false);
    if (!is_guard.ok()) return is_guard.fault();
    if (!*is_guard) return make_fault("{} is not empty: it contains {}", directory, name);
  }
  const auto own = list_if_there(env, directory + "/paddock");
  if (!own.ok()) return own.fault();
  for (const std::string& name : *own) {
    if (is_interrupted || name == "LOCK" || name.starts_with(kSeedingMark)) continue;
    return make_fault(
        "{} is not empty: it holds a server's data. Move that data away with `paddock histories aside`",
        directory);
  }
  return ok_status();
}

// A mark beside data that a server has used since is a leftover, and must not let a seeding overwrite them.
Result<bool> may_repeat_seeding(Env& env, const std::string& directory) {
  auto is_marked = env.exists(directory + "/" + kSeedingMark);
  if (!is_marked.ok() || !*is_marked) return is_marked;
  const auto is_complete = has_format(env, directory);
  if (!is_complete.ok()) return is_complete.fault();
  if (!*is_complete) return true;
  const auto base = read_base(env, {directory, directory});
  if (!base.ok()) return base.fault();
  const auto epoch = noted_epoch(env, directory);
  if (!epoch.ok()) return epoch.fault();
  return base->number == kSeededBase && !base->has_checkpoint && *epoch == base->zxid.epoch();
}

Status clear_interrupted_seeding(Env& env, const StoreDirectories& directories) {
  for (const char* name : {"/FORMAT", "/BASE", "/epochs", "/HISTORY"}) {
    if (Status done = remove_file_if_there(env, directories.data, directories.data + name); !done.ok())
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
  if (done.ok()) done = write_format(env, directories.log);
  return done.ok() ? write_format(env, directories.data) : done;
}

}  // namespace

Status expect_seedable(Env& env, const std::string& data_dir, const std::string& log_dir) {
  const std::string data = resolved_path(data_dir);
  const std::string log = log_dir.empty() ? data : resolved_path(log_dir);
  const std::string mark = data_dir + "/paddock/" + kSeedingMark;
  const auto is_interrupted = may_repeat_seeding(env, data_dir + "/paddock");
  if (!is_interrupted.ok()) return is_interrupted.fault();
  // The etcd entry point uses the directories of an etcd restore, whose other files stay.
  const auto names = list_if_there(env, data_dir);
  if (!names.ok()) return names.fault();
  const bool is_etcds =
      std::ranges::count(*names, "member") > 0 && std::ranges::count(*names, "etcd-entry") > 0;
  if (Status vacant = expect_vacant(env, data_dir, log, *is_interrupted, is_etcds);
      !vacant.ok() || log == data)
    return vacant;
  const auto marked_log = *is_interrupted ? read_whole_file(env, mark) : Result<std::string>(std::string());
  if (!marked_log.ok()) return marked_log.fault();
  return expect_vacant(env, log_dir, data, *marked_log == log, is_etcds);
}

Status seed_directories(Env& env, const std::string& data_dir, const std::string& log_dir,
                        const znode::State& state, const std::string& lineage, const WalOptions& wal) {
  if (Status vacant = expect_seedable(env, data_dir, log_dir); !vacant.ok()) return vacant;
  const std::string log = resolved_path(log_dir.empty() ? data_dir : log_dir);
  const bool is_one = log == resolved_path(data_dir);
  const StoreDirectories directories{data_dir + "/paddock", (is_one ? data_dir : log_dir) + "/paddock"};
  const auto data_lock = lock_directory(env, directories.data, {});
  if (!data_lock.ok()) return data_lock.fault();
  const auto log_lock = is_one ? std::unique_ptr<File>() : lock_directory(env, directories.log, {});
  if (!log_lock.ok()) return log_lock.fault();

  // A server may have run there since the first check.
  Status done = expect_seedable(env, data_dir, log_dir);
  // It names the directory of the log, so that a second attempt with another one does not clear that.
  if (done.ok()) done = write_whole_file(env, directories.data, kSeedingMark, log);
  if (done.ok()) done = guard_against_java(env, data_dir + "/version-2");
  if (done.ok()) done = clear_interrupted_seeding(env, directories);
  if (done.ok()) done = write_seed(env, directories, state, lineage, wal);
  return done.ok() ? remove_file_if_there(env, directories.data, directories.data + "/" + kSeedingMark)
                   : done;
}

Status expect_no_seeding(Env& env, const std::string& directory) {
  const auto is_marked = env.exists(directory + "/" + kSeedingMark);
  if (!is_marked.ok()) return is_marked.fault();
  if (!*is_marked) return ok_status();
  const auto is_complete = has_format(env, directory);
  if (!is_complete.ok()) return is_complete.fault();
  return *is_complete ? ok_status() : interrupted_seeding(directory);
}

Fault interrupted_seeding(const std::string& directory) {
  return make_fault(
      "{}: an offline restore was interrupted. Run `paddock restore --from --data-dir` again, or `paddock "
      "import` if that began it",
      directory);
}

}  // namespace paddock::store
