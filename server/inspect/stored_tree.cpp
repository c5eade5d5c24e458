#include "server/inspect/stored_tree.h"

#include <algorithm>
#include <filesystem>

#include "server/inspect/log_walk.h"
#include "server/inspect/overlay_env.h"
#include "server/store/checkpoint/checkpoint.h"
#include "server/store/checkpoint/table_set.h"
#include "server/store/copy/live_copy.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/place_file.h"
#include "server/store/directory/survey.h"
#include "server/store/java/java_directory.h"
#include "server/store/java/java_guard.h"
#include "server/store/java/java_snapshot.h"
#include "server/store/snapshot/snapshot_file.h"
#include "server/store/snapshot/snapshot_load.h"
#include "server/store/store_opening.h"
#include "znode/checkpoint/snapshot_loader.h"

namespace paddock::inspect {
namespace {

namespace fs = std::filesystem;

// Nodes with a time to live are known as such, whatever the server's setting was.
znode::Options options() {
  znode::Options all;
  all.extended_types = true;
  return all;
}

uint64_t bytes_of(const std::string& path) {
  std::error_code ignored;
  if (!fs::is_directory(path, ignored)) return fs::file_size(path, ignored);
  uint64_t bytes = 0;
  for (const auto& entry : fs::directory_iterator(path, ignored)) {
    if (entry.is_regular_file(ignored)) bytes += entry.file_size(ignored);
  }
  return bytes;
}

bool is_unused_copy(store::Env& env, const std::string& directory) {
  const auto copied = directory.empty() ? false : store::is_copy(env, directory);
  const auto used = copied.ok() && *copied ? is_in_use(directory) : true;
  return used.ok() && !*used;
}

// The dataDir or dataLogDir of a store. Quarantined data stands for itself, because ZooKeeper's files beside
// it are unrelated.
std::string root_of_store(const std::string& directory) {
  const fs::path path = (fs::path(directory) / "").parent_path();
  if (path.filename() != store::kStoreName) return directory;
  return path.has_parent_path() ? path.parent_path().string() : ".";
}

// The manifest in a copy of a running server may be ahead of its tables. `env` is an OverlayEnv.
Result<std::unique_ptr<store::Checkpoint>> open_checkpoint_at(store::Env& env, const TreePlace& place) {
  const auto names = env.list(place.path);
  if (names.ok() && std::ranges::any_of(*names, store::is_kept_manifest) && is_unused_copy(env, place.directory)) {
    const auto copy = store::examine_copied_checkpoint(env, place.path);
    const Status done =
        copy.ok() ? store::write_whole_file(env, place.path, copy->manifest_name, copy->manifest) : copy.fault();
    if (!done.ok()) return done.fault();
  }
  return store::Checkpoint::open(env, place.path);
}

Status load_checkpoint(store::Env& env, TreeOnDisk& tree) {
  const auto checkpoint = open_checkpoint_at(env, tree.place);
  if (!checkpoint.ok()) return checkpoint.fault();
  if ((*checkpoint)->is_broken()) {
    return make_fault(
        "{}: it is damaged, and its intact part may be older than the last stored state. A server would "
        "start from that part and replay its log",
        tree.place.path);
  }
  const auto loaded = (*checkpoint)->load(*tree.state, {});
  if (!loaded.ok()) return loaded.fault();
  if (!*loaded) return make_fault("{}: holds no state", tree.place.path);
  tree.zxid = (*checkpoint)->applied();
  return ok_status();
}

Status load_received(store::Env& env, TreeOnDisk& tree) {
  const auto file = store::SnapshotFileReader::open(env, tree.place.path);
  if (!file.ok()) return file.fault();
  tree.zxid = (*file)->zxid();
  return store::load_snapshot(env, tree.place.path, tree.zxid, *tree.state);
}

Status load_elements(const store::JavaSnapshot& snapshot, TreeOnDisk& tree) {
  znode::SnapshotLoader loader(*tree.state);
  for (const auto& session : snapshot.sessions) loader.session(session.session_id, session.timeout_ms);
  for (const auto& acl : snapshot.acls) loader.acl(acl.id, acl.acl);
  for (const auto& node : snapshot.nodes) {
    if (Status done = loader.node(node.path.view(), node.data, node.acl_id, node.stat); !done.ok())
      return done;
  }
  return loader.finish(tree.zxid);
}

Status load_java(store::Env& env, TreeOnDisk& tree) {
  const std::string& path = tree.place.path;
  const auto content = store::read_java_snapshot_file(env, path);
  if (!content.ok()) return content.fault();
  const auto snapshot = store::read_java_snapshot(*content);
  if (!snapshot.ok()) return make_fault("{}: {}", path, snapshot.fault().message);
  const auto named = store::zxid_in_java_name(fs::path(path).filename().string(), "snapshot.");
  tree.zxid = named.value_or(snapshot->last_applied.value_or(Zxid{}));
  // Zxid 0: nothing was recorded (docs/protocol/disk.md 3.1).
  if (snapshot->digest && snapshot->digest->zxid != 0) {
    tree.digest =
        StoredDigest{Zxid{snapshot->digest->zxid}, static_cast<uint64_t>(snapshot->digest->tree_digest)};
  }
  const Status loaded = load_elements(*snapshot, tree);
  return loaded.ok() ? loaded : make_fault("{}: {}", path, loaded.fault().message);
}

Status load(store::Env& env, TreeOnDisk& tree) {
  switch (tree.place.form) {
    case TreeForm::checkpoint:
      return load_checkpoint(env, tree);
    case TreeForm::received_snapshot:
      return load_received(env, tree);
    case TreeForm::zookeeper_snapshot:
      return load_java(env, tree);
  }
  return ok_status();
}

// Of a checkpoint that was named itself the lock lies beside it.
Status refuse_if_in_use(const TreePlace& place) {
  if (place.form == TreeForm::zookeeper_snapshot) return ok_status();
  const std::string directory =
      place.directory.empty() ? fs::absolute(place.path).parent_path().string() : place.directory;
  const auto used = is_in_use(directory);
  if (!used.ok()) return used.fault();
  if (!*used) return ok_status();
  return make_fault(
      "{}: a server is running on this directory, and its checkpoint may change under a reader. Ask the "
      "server (tree, cp), or stop it",
      directory);
}

}  // namespace

Result<TreeOnDisk> load_tree(const std::string& named) {
  OverlayEnv env;
  TreeOnDisk tree;
  auto place = find_tree(env, named);
  if (!place.ok()) return place.fault();
  tree.place = std::move(*place);
  if (Status free = refuse_if_in_use(tree.place); !free.ok()) return free.fault();
  tree.file_bytes = bytes_of(tree.place.path);
  tree.state = std::make_unique<znode::State>(options());
  if (Status done = load(env, tree); !done.ok()) return done.fault();
  return tree;
}

std::optional<std::string> state_directory_of(const std::string& place) {
  for (const std::string& directory : {store::locate_dirs(place, {}).store().data, place}) {
    const auto entries = store::list_directory(store::posix_env(), directory);
    if (entries.ok() && entries->has_state()) return directory;
  }
  return std::nullopt;
}

Status expect_startable(const std::string& data_directory, const std::string& log_directory) {
  using Action = store::StartPlan::Action;
  const store::StoreDirectories directories = store::resolve_dirs(data_directory, log_directory).roots();
  OverlayEnv scratch;
  const auto entries = store::list_directory(scratch, directories.data);
  if (!entries.ok()) return entries.fault();
  store::StoreOptions as_server;
  as_server.data_dir = root_of_store(directories.data);
  as_server.data_log_dir = root_of_store(directories.log);
  as_server.ensemble = entries->has(store::kServerIdFile);
  as_server.repairs = true;
  const store::StartPlan plan =
      store::rehearse_start(scratch, as_server, options(), /*is_running=*/false, directories);
  if (plan.action == Action::create) return store::lost_format(directories, "a log");
  const bool fails =
      plan.action == Action::refuse || plan.action == Action::await_disk || plan.action == Action::quarantine;
  return fails ? Status(plan.reason) : ok_status();
}

bool is_separate_log(const std::string& directory) {
  const auto entries = store::list_directory(store::posix_env(), directory);
  const auto guard =
      store::has_guard(store::posix_env(), store::DataDirs{root_of_store(directory)}.java().data);
  if (!entries.ok() || !entries->has(store::kFormatFile) || entries->has_state() || (guard.ok() && *guard))
    return false;
  return std::ranges::none_of(store::kStoreFiles, [&](const store::StoreFile& file) {
    return entries->has(file) && !file.is(store::StoreFile::in_log_dir) && file != store::kSpareSegmentFile;
  });
}

Result<Zxid> verify_stored_state(const std::string& directory) {
  OverlayEnv env;
  const auto place = find_tree(env, directory);
  if (!place.ok()) return place.fault();
  if (place->form != TreeForm::checkpoint) {
    const auto tree = load_tree(directory);
    return tree.ok() ? Result<Zxid>(tree->zxid) : tree.fault();
  }
  const auto checkpoint = open_checkpoint_at(env, *place);
  if (!checkpoint.ok()) return checkpoint.fault();
  const Status verified = (*checkpoint)->verify(env);
  return verified.ok() ? Result<Zxid>((*checkpoint)->applied()) : verified.fault();
}

Result<LogPlace> find_repaired_log(OverlayEnv& env, const std::string& place,
                                   const std::string& state_directory) {
  auto log = find_log(env, place, state_directory);
  if (!log.ok() || log->maker != Maker::paddock || log->directory.empty()) return log;
  const store::StoreDirectories directories{state_directory.empty() ? log->directory : state_directory,
                                            log->directory};
  if (!is_unused_copy(env, directories.data)) return log;
  const auto end = store::open_live_copy(env, directories, {});
  return end.ok() ? find_log(env, place, state_directory) : end.fault();
}

Status replay_log(TreeOnDisk& tree, const std::string& log_place) {
  OverlayEnv env;
  auto log = find_repaired_log(env, log_place, tree.place.directory);
  if (!log.ok()) return log.fault();
  log->checkpoint = tree.zxid;
  // How far it is committed only the end of a log says.
  const auto report = walk_log(env, *log, [](const LoggedTxn&) { return true; });
  if (!report.ok()) return report.fault();
  if (const LogNote* damage = report->damage()) {
    return make_fault("{}: offset {}: the log is damaged after zxid 0x{:x}: {}", damage->file, damage->offset,
                      damage->behind.value, damage->text);
  }
  if (report->base && *report->base > tree.zxid) {
    return make_fault("{}: the log begins after zxid 0x{:x}, but the stored state is at 0x{:x}", log_place,
                      report->base->value, tree.zxid.value);
  }
  const Zxid last = log->maker == Maker::paddock ? report->committed.value_or(Zxid{}) : report->last;
  const auto applied = walk_log(env, *log, [&](const LoggedTxn& logged) {
    const Zxid zxid = logged.txn.zxid();
    if (zxid > last) return false;
    if (zxid <= tree.state->last_applied()) return true;
    tree.state->apply(logged.txn);
    ++tree.replayed;
    return true;
  });
  return applied.ok() ? ok_status() : Status(applied.fault());
}

}  // namespace paddock::inspect
