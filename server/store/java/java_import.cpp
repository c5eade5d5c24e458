#include "server/store/java/java_import.h"

#include <algorithm>
#include <deque>
#include <string_view>
#include <utility>

#include "protocol/txn/txn.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/java/java_kept_files.h"
#include "server/store/snapshot/staged_base.h"
#include "server/store/snapshot/state_stream.h"

namespace paddock::store {
namespace {

constexpr char kMarkText[] =
    "Data of an Apache ZooKeeper server is being taken over from version-2. Until FORMAT is there, nothing "
    "here counts "
    "and version-2 is whole.\n";
constexpr uint64_t kFirstBase = 1;
constexpr size_t kTailEntryOverhead = 128;
constexpr size_t kImportGroupBytes = 4 << 20;

// The newest transactions. Each one that they displace is applied to the state.
class ImportedTail {
 public:
  explicit ImportedTail(znode::State& state) : state_(state) {}

  Status add(const std::vector<Append>& group) {
    for (const Append& record : group) bytes_ += tail_.emplace_back(record).txn.size() + kTailEntryOverhead;
    for (; bytes_ > JavaImport::kMaxTailBytes && tail_.size() > 1; tail_.pop_front()) {
      const auto txn = txn::decode_txn(tail_.front().txn.view());
      if (!txn.ok()) return txn.fault();
      state_.apply(*txn);
      bytes_ -= tail_.front().txn.size() + kTailEntryOverhead;
    }
    return ok_status();
  }

  Status move_to(Wal& wal) {
    while (!tail_.empty()) {
      std::vector<Append> group;
      for (size_t bytes = 0; bytes < kImportGroupBytes && !tail_.empty(); tail_.pop_front())
        bytes += group.emplace_back(std::move(tail_.front())).txn.size();
      if (Status done = wal.append_group(group, {}, {}); !done.ok()) return done;
    }
    return ok_status();
  }

 private:
  znode::State& state_;
  std::deque<Append> tail_;
  size_t bytes_ = 0;
};

}  // namespace

JavaImport::JavaImport(Env& env, JavaDirectories from, StoreDirectories to, const WalOptions& options,
                       const znode::Options& tree, bool log_suffices)
    : env_(env),
      from_(std::move(from)),
      to_(std::move(to)),
      options_(options),
      tree_(tree),
      log_suffices_(log_suffices) {}

Status JavaImport::observe() {
  auto manifest = read_java_manifest(env_, from_);
  if (!manifest.ok()) return manifest.fault();
  source_ = std::move(*manifest);
  return ok_status();
}

Status JavaImport::expect_unchanged() const {
  const auto changed = find_java_change(env_, from_, source_);
  if (!changed.ok()) return changed.fault();
  if (changed->empty()) return ok_status();
  return make_fault(
      "{} changed during the import, so Apache ZooKeeper is probably still running. Its files were left as "
      "they are. Stop that server and start again",
      *changed);
}

Status JavaImport::record() {
  const auto data = free_suffix(from_.data);
  if (!data.ok()) return data.fault();
  const auto log = free_suffix(from_.log);
  if (!log.ok()) return log.fault();
  return write_import_record(env_, to_.data, {*data, *log, source_});
}

Result<bool> JavaImport::can_finish() const {
  const auto read = read_import_record(env_, to_.data);
  if (!read.ok()) return read.fault();
  if (const std::optional<ImportRecord>& record = *read) {
    const auto changed = find_java_change(env_, from_, record->manifest);
    if (!changed.ok()) return changed.fault();
    return changed->empty();
  }
  // An earlier version began this import. ZooKeeper does not start without a snapshot.
  const auto snapshots = java_snapshots(env_, from_);
  if (!snapshots.ok()) return snapshots.fault();
  return snapshots->empty();
}

Status JavaImport::run() {
  if (Status done = write_whole_file(env_, to_.data, kImportingFile.name, kMarkText); !done.ok()) return done;
  if (Status done = remove_earlier_attempt(); !done.ok()) return done;
  const Status copied = copy();
  if (copied.ok()) return record();
  // A partial copy may fill the disk that ZooKeeper needs if the operator goes back to it.
  (void)remove_earlier_attempt();
  // A file that is being written can look corrupt. The writer is the cause to report.
  const Status unchanged = expect_unchanged();
  return unchanged.ok() ? copied : unchanged;
}

Status JavaImport::copy() {
  const auto snapshot = newest_java_snapshot(env_, from_);
  if (!snapshot.ok()) return snapshot.fault();
  if (snapshot->file.path.empty()) {
    if (Status whole = expect_whole_log(); !whole.ok()) return whole;
  }
  return write_base(*snapshot, kFirstBase, {});
}

Status JavaImport::run_behind(const Base& base, const Epochs& promised) {
  const auto snapshot = newest_java_snapshot(env_, from_);
  if (!snapshot.ok()) return snapshot.fault();
  if (snapshot->file.path.empty()) return make_fault("{}: there is no snapshot", from_.data);
  return write_base(*snapshot, base.number + 1, promised);
}

// ZooKeeper 3.4 may not have written a snapshot yet.
Status JavaImport::expect_whole_log() {
  const auto logs = java_logs(env_, from_);
  if (!logs.ok()) return logs.fault();
  if (!log_suffices_ || logs->empty()) {
    return make_fault(
        "{}: there is a log or an epoch file but no snapshot, so part of this server's data is lost. If the "
        "data is from ZooKeeper 3.4, which may not have written a snapshot yet, set "
        "snapshot.trust.empty=true for one start",
        from_.data);
  }
  if (logs->front().zxid.counter() != 1) {
    return make_fault(
        "{}: the oldest log does not begin with the first transaction of an epoch, and no snapshot precedes "
        "it",
        logs->front().path);
  }
  return ok_status();
}

Status JavaImport::remove_earlier_attempt() {
  constexpr uint64_t kNone = UINT64_MAX;
  if (Status done = remove_other_bases(env_, to_, {kNone, true, {}}); !done.ok()) return done;
  for (const StoreFile& file : {kBaseFile, kEpochsFile, kFormatFile}) {
    if (Status done = remove_file_if_there(env_, to_.data, file.in(to_.data)); !done.ok()) return done;
  }
  return remove_file_if_there(env_, to_.log, kFormatFile.in(to_.log));
}

Status JavaImport::write_base(const JavaSnapshotFile& snapshot, uint64_t number, const Epochs& promised) {
  znode::State state(tree_);
  if (Status loaded = load_java_snapshot(env_, snapshot.file, state); !loaded.ok()) return loaded;
  ImportedTail tail(state);
  const Status read =
      read_java_history(env_, from_, state.last_applied(), snapshot.fuzzy, max_java_entry(tree_),
                        [&tail](const std::vector<Append>& group) { return tail.add(group); });
  if (!read.ok()) return read;
  state.settle_children();
  auto base = StagedBase::begin(env_, to_, number, state.last_applied(), options_);
  if (!base.ok()) return base.fault();
  const Status copied =
      stream_state(state, quorum::SnapshotClosing::signature,
                   [&base](std::string_view piece) { return (*base)->append_chunk(piece); });
  if (!copied.ok()) return copied;
  Wal& wal = (*base)->wal();
  if (Status logged = tail.move_to(wal); !logged.ok()) return logged;
  auto epochs = read_java_epochs(env_, from_, wal.last());
  if (!epochs.ok()) return epochs.fault();
  if (Status unchanged = expect_unchanged(); !unchanged.ok()) return unchanged;
  epochs->accepted = std::max(epochs->accepted, promised.accepted);
  epochs->current = std::max(epochs->current, promised.current);
  if (Status done = write_epochs(env_, to_.data, *epochs); !done.ok()) return done;
  return (*base)->install();
}

Status JavaImport::finish() {
  const auto read = read_import_record(env_, to_.data);
  if (!read.ok()) return read.fault();
  // An interrupted attempt may have moved some files to the recorded places.
  const std::optional<ImportRecord>& record = *read;
  Status done = record ? keep_java_files(env_, from_.data, record->data_suffix) : put_aside(from_.data);
  if (done.ok() && from_.log != from_.data)
    done = record ? keep_java_files(env_, from_.log, record->log_suffix) : put_aside(from_.log);
  if (!done.ok()) return done;
  return remove_file_if_there(env_, to_.data, kImportingFile.in(to_.data));
}

Result<std::optional<ImportRecord>> JavaImport::find_stale_copy() const {
  const std::optional<ImportRecord> none;
  auto read = read_import_record(env_, to_.data);
  if (!read.ok()) return read;
  const std::optional<ImportRecord>& record = *read;
  if (!record) return none;
  const auto is_earlier = precedes_manifest(env_, from_, record->manifest);
  if (!is_earlier.ok()) return is_earlier.fault();
  if (!*is_earlier) return none;
  const auto snapshots = java_snapshots(env_, from_);
  if (!snapshots.ok()) return snapshots.fault();
  if (snapshots->empty()) return record;
  // An operator may want to restore a snapshot that no import has read.
  auto is_imported = is_recorded_import(env_, from_, *record);
  if (is_imported.ok() && !*is_imported) is_imported = is_kept_import(env_, from_);
  if (!is_imported.ok()) return is_imported.fault();
  return *is_imported ? record : none;
}

Status JavaImport::retire_stale_copy(const ImportRecord& record) {
  // The directory with the guard goes last, so that a start after a crash comes to the same result.
  // Under the recorded names, which the operator may have freed, these files would pass for late writes.
  const Status done = from_.log != from_.data ? put_aside(from_.log, record.log_suffix) : ok_status();
  return done.ok() ? put_aside(from_.data, record.data_suffix) : done;
}

Status JavaImport::retire() {
  if (Status unchanged = expect_unchanged(); !unchanged.ok()) return unchanged;
  if (Status done = record(); !done.ok()) return done;
  if (Status done = write_whole_file(env_, to_.data, kImportingFile.name, kMarkText); !done.ok()) return done;
  return finish();
}

Result<std::string> JavaImport::free_suffix(const std::string& directory, std::string_view reserved) const {
  std::string suffix = kFirstImportSuffix;
  for (int number = 2;; ++number) {
    const auto taken = env_.exists(kept_directory(env_, directory, suffix));
    if (!taken.ok()) return taken.fault();
    if (!*taken && suffix != reserved) return suffix;
    suffix = fmt::format(".imported.{}", number);
  }
}

Status JavaImport::put_aside(const std::string& directory, std::string_view reserved_suffix) {
  const auto suffix = free_suffix(directory, reserved_suffix);
  return suffix.ok() ? keep_java_files(env_, directory, *suffix) : suffix.fault();
}

}  // namespace paddock::store
