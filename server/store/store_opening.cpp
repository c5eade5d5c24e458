#include "server/store/store_opening.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "server/store/checkpoint/table_set.h"
#include "server/store/directory/damage.h"
#include "server/store/directory/directory_lock.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/empty_start.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/format_file.h"
#include "server/store/directory/lineage_file.h"
#include "server/store/directory/place_file.h"
#include "server/store/directory/seeding.h"
#include "server/store/directory/temporary_files.h"
#include "server/store/java/java_continuation.h"
#include "server/store/java/java_export_note.h"
#include "server/store/java/java_guard.h"
#include "server/store/java/java_import.h"
#include "server/store/java/java_kept_files.h"
#include "server/store/java/java_late_writes.h"
#include "server/store/log/spare_segment.h"
#include "server/store/log/wal_segment.h"
#include "server/store/snapshot/snapshot_load.h"

namespace paddock::store {
namespace {

constexpr char kAdvice[] =
    "This server may have lost votes or writes that it acknowledged, so it cannot use this data. If it "
    "belongs to an ensemble whose other servers have a quorum with intact data, move the paddock directories "
    "out of dataDir and dataLogDir and start it again: it copies the data from the leader. If it is "
    "standalone, restore a backup";

class Opening {
 public:
  Opening(Env& env, const StoreOptions& options, znode::State& state, OpenFor purpose,
          const std::string& name)
      : env_(env), options_(options), state_(state), exporting_(purpose == OpenFor::exporting) {
    if (exporting_) options_.ensemble = false;
    const std::string& log = options.data_log_dir.empty() ? options.data_dir : options.data_log_dir;
    store_.directories = {options.data_dir + "/" + name, log + "/" + name};
    java_ = {options.data_dir + "/version-2", log + "/version-2"};
  }

  Result<OpenedStore> run() {
    if (Status done = look_for_directories(); !done.ok()) return done.fault();
    if (Status done = lock(); !done.ok()) return done.fault();
    if (Status done = expect_no_seeding(env_, store_.directories.data); !done.ok()) return done.fault();
    if (Status done = expect_no_late_writes(); !done.ok()) return done.fault();
    if (Status done = make_room(); !done.ok()) return done.fault();
    if (Status done = look_at_data_format(); !done.ok()) return done.fault();
    const uint64_t failures = env_.failures();
    Status done = recover();
    if (env_.failures() == failures) {
      if (Status settled = settle_seeding_mark(done.ok()); !settled.ok()) return settled.fault();
    }
    if (!done.ok() && env_.failures() == failures) done = with_hint_at_copy(done.fault());
    if (!done.ok() && options_.ensemble && env_.failures() == failures && !java_data_beside_) {
      done = begin_anew(done.fault().message);
    }
    if (done.ok() && java_data_beside_) done = settle_with_java();
    if (done.ok() && store_.recovered.from_zookeeper) done = expect_no_late_writes();
    if (done.ok()) {
      done = adopt_unrecorded_import(env_, java_, store_.directories.data, store_.base, store_.recovered);
    }
    if (done.ok()) done = read_note_of_damage();
    if (done.ok() && options_.ensemble) done = doubt_emptiness();
    if (done.ok() && !keeps_java_data_) done = guard_against_java(env_, java_.data);
    if (!done.ok()) return done.fault();
    return std::move(store_);
  }

  Result<std::string> foresee_java_data() {
    const auto unknown = [&](const Fault& fault) {
      return fmt::format("{}: cannot be compared with this server's data now: {}", java_.data, fault.message);
    };
    const auto found = has_java_data(env_, java_);
    if (!found.ok() || !*found) return found.ok() ? std::string() : unknown(found.fault());
    JavaImport import(env_, java_, store_.directories, options_.wal, state_.options());
    if (Status done = import.observe(); !done.ok()) return unknown(done.fault());
    const auto is_settled = import.is_settled_by_record();
    if (!is_settled.ok() || *is_settled) return is_settled.ok() ? std::string() : unknown(is_settled.fault());
    if (Status done = expect_files_in_place(env_, java_); !done.ok()) return done.fault();
    if (Status done = recover(); !done.ok()) return unknown(done.fault());
    const auto java_data = judge_java_data();
    if (!java_data.ok()) return java_data.fault();
    if (*java_data == JavaData::older) return unrestored_snapshot();
    if (*java_data == JavaData::superseded) return std::string();
    return fmt::format("{}: later data of Apache ZooKeeper, which the next start imports", java_.data);
  }

 private:
  bool one_directory() const { return store_.directories.data == store_.directories.log; }
  std::string wal_path() const { return wal_directory(store_.directories, store_.base.number); }

  Status look_for_directories() {
    if (options_.makes_directories) return ok_status();
    for (const auto& [own, java] :
         {std::pair(store_.directories.data, java_.data), std::pair(store_.directories.log, java_.log)}) {
      const auto used = env_.exists(own);
      const auto used_by_java = env_.exists(java);
      if (!used.ok() || !used_by_java.ok()) return used.ok() ? used_by_java.fault() : used.fault();
      if (*used || *used_by_java) continue;
      return make_fault(
          "{} is missing, and datadir.autocreate is false. If this server is new, create the directory; "
          "otherwise check that its disk is mounted",
          own);
    }
    return ok_status();
  }

  Status lock() {
    auto data = lock_directory(env_, store_.directories.data, options_.lock_patience);
    if (!data.ok()) return data.fault();
    store_.data_lock = std::move(*data);
    if (one_directory()) return ok_status();
    auto log = lock_directory(env_, store_.directories.log, options_.lock_patience);
    if (!log.ok()) return log.fault();
    store_.log_lock = std::move(*log);
    return ok_status();
  }

  bool is_short_of_space() const {
    const uint64_t needed = kStartNeed.bytes(0, options_.wal.segment_bytes);
    return missing_bytes(options_.free_log_bytes(), needed) > 0 ||
           missing_bytes(options_.checkpoint.free_bytes(), needed) > 0;
  }

  // After a disk-full exit, temporary files may hold the space that the next steps need. Those steps report
  // what is wrong with the files that are read here.
  Status make_room() {
    if (Status done = SpareSegment::discard(env_, store_.directories.log); !done.ok()) return done;
    const auto is_used = has_format(env_, store_.directories.data);
    const auto base = read_base(env_, store_.directories);
    if (!is_used.ok() || !*is_used || !base.ok()) return ok_status();
    store_.base = *base;
    if (!log_has_segments().ok() || !is_short_of_space()) return ok_status();
    return remove_temporary_files(env_, store_.directories, *base);
  }

  // An earlier version that repeated a restore removed the data before FORMAT.
  Status settle_seeding_mark(bool is_recovered) {
    const std::string path = store_.directories.data + "/" + kSeedingMark;
    const auto is_marked = env_.exists(path);
    if (!is_marked.ok() || !*is_marked) return is_marked.ok() ? ok_status() : is_marked.fault();
    if (!is_recovered) return interrupted_seeding(store_.directories.data);
    store_.leftovers.push_back(path);
    return remove_file_if_there(env_, store_.directories.data, path);
  }

  Status expect_no_late_writes() { return expect_import_unchanged(env_, java_, store_.directories.data); }

  Status recover() {
    for (auto step :
         {&Opening::look_at_log_format, &Opening::find_base, &Opening::read_epoch_record,
          &Opening::open_checkpoint, &Opening::open_log, &Opening::load_state, &Opening::finish}) {
      if (Status done = (this->*step)(); !done.ok()) return done;
    }
    return ok_status();
  }

  // Not every file system reveals a copy. A member of an ensemble repairs itself, and needs no guess.
  Fault with_hint_at_copy(const Fault& fault) {
    const auto copied = is_copy(env_, store_.directories.data);
    const bool is_known = copied.ok() && *copied;
    if (!is_known && options_.ensemble) return fault;
    return make_fault(
        "{}. {} while the server was running (tar, rsync, cp), that is the cause: such a copy is "
        "inconsistent. Back up with `paddock backup` or an atomic volume snapshot",
        fault.message,
        is_known ? "This directory is a copy. If it was made" : "If this directory was copied");
  }

  void close_what_was_recovered() {
    store_.wal.reset();
    store_.checkpoint.reset();
    store_.recovered = {};
    contents_ = {};
    znode::State empty(state_.options());
    state_.swap(empty);
  }

  Status begin_anew(const std::string& why) {
    close_what_was_recovered();
    if (Status done = put_damage_aside(env_, store_.directories, why); !done.ok()) return done;
    fresh_ = true;
    store_.repaired = why;
    store_.leftovers.clear();
    return recover();
  }

  Status read_note_of_damage() {
    const auto damage = read_damage(env_, store_.directories);
    if (!damage.ok()) return damage.fault();
    // A quarantine resets the epochs, so this server has taken a leader's data since the note was written.
    if (!damage->empty() && store_.recovered.epochs.current > 0) {
      store_.leftovers.push_back(store_.directories.data + "/DAMAGE");
      return forget_damage(env_, store_.directories);
    }
    if (!damage->empty() && !options_.ensemble) {
      return make_fault("{}. {}. `paddock histories show {}` lists the quarantined data", *damage, kAdvice,
                        options_.data_dir);
    }
    store_.recovered.damage = *damage;
    store_.damaged = !damage->empty();
    return ok_status();
  }

  Status doubt_emptiness() {
    const auto verdict =
        judge_empty_start(env_, {options_.data_dir, options_.data_log_dir, store_.directories.data,
                                 store_.recovered.empty, options_.trusts_empty});
    if (!verdict.ok()) return verdict.fault();
    if (store_.recovered.damage.empty()) store_.recovered.damage = verdict->doubt;
    store_.recovered.initialized = verdict->initialized;
    return ok_status();
  }

  // A later version, and a Java server's data that cannot be taken over, are no damage.
  Status look_at_data_format() {
    const auto data = has_format(env_, store_.directories.data);
    if (!data.ok()) return data.fault();
    const auto log = has_format(env_, store_.directories.log);
    if (!log.ok()) return log.fault();
    if (*data && !*log) {
      if (Status done = expect_log_elsewhere(); !done.ok()) return done;
    }
    if (Status done = write_small_files_anew(); !done.ok()) return done;
    fresh_ = !*data;
    return take_over_java_data();
  }

  // The epochs and the end of the log are written anew where they are read. The checkpoint's manifest
  // is rewritten when it is loaded; its tables count only after a sync that succeeded.
  Status write_small_files_anew() {
    const auto& [data, log] = store_.directories;
    if (Status done = write_files_anew(env_, data,
                                       {"FORMAT", "BASE", "DAMAGE", "INITIALIZED", "IMPORTING", "HISTORY",
                                        kExportNoteName, kImportRecordName});
        !done.ok() || one_directory()) {
      return done;
    }
    return write_files_anew(env_, log, {"FORMAT"});
  }

  // A setting that was changed is no damage either: all that is needed is there.
  Status expect_log_elsewhere() {
    const auto& [data, log] = store_.directories;
    const auto here = holds_log(env_, data);
    if (!here.ok()) return here.fault();
    if (!*here) return ok_status();
    return make_fault(
        "{} holds this server's log, but dataLogDir now points to {}, which has no log. Restore the previous "
        "dataLogDir, or move {}/wal* there and copy {}/FORMAT",
        data, log, data, data);
  }

  Status look_at_log_format() {
    const auto log = has_format(env_, store_.directories.log);
    if (!log.ok()) return log.fault();
    if (fresh_ || *log) return ok_status();
    return make_fault(
        "{}/FORMAT is missing, but {} belongs to a server that has run before: its log is elsewhere or lost. "
        "Check dataLogDir, and that its disk is mounted. {}",
        store_.directories.log, store_.directories.data, kAdvice);
  }

  Status take_over_java_data() {
    JavaImport import(env_, java_, store_.directories, options_.wal, state_.options(),
                      options_.java_log_suffices);
    if (!fresh_ && !exporting_) {
      if (Status done = import.settle_leftovers(store_.leftovers); !done.ok()) return done;
    }
    const auto found = has_java_data(env_, java_);
    if (!found.ok()) return found.fault();
    const auto under_way = import.is_under_way();
    if (!under_way.ok()) return under_way.fault();
    store_.recovered.from_zookeeper = *under_way || (*found && fresh_);
    if (!fresh_ && *under_way) {
      const auto can_finish = import.can_finish();
      if (!can_finish.ok()) return can_finish.fault();
      if (*can_finish) return import.finish();
    }
    if (fresh_ || *found) {
      if (Status done = expect_files_in_place(env_, java_); !done.ok()) return done;
    }
    java_data_beside_ = *found && !fresh_;
    if (!fresh_) return ok_status();
    if (!*found) return expect_no_import_on_volume();
    const auto epochs = env_.exists(store_.directories.data + "/epochs");
    if (!epochs.ok()) return epochs.fault();
    if (*epochs && !*under_way)
      return used_without_format("an epochs file next to an Apache ZooKeeper server's data");
    if (Status done = import.observe(); !done.ok()) return done;
    if (Status done = import.run(); !done.ok()) return done;
    if (Status done = write_formats(); !done.ok()) return done;
    fresh_ = false;
    return import.finish();
  }

  // If only version-2 is a volume, a new container has lost the data that the last one has imported.
  Status expect_no_import_on_volume() {
    const std::string kept = kept_directory(env_, java_.data, kFirstImportSuffix);
    if (options_.ensemble || !kept.starts_with(java_.data + "/")) return ok_status();
    return make_fault(
        "{} was imported, but {} holds no data. Put all of dataDir and dataLogDir on volumes. To import "
        "those files again, move them back into version-2. To start empty, remove that directory",
        kept, store_.directories.data);
  }

  std::string how_to_restore() const {
    const std::string log = one_directory() ? "" : " --log-dir " + options_.data_log_dir;
    return fmt::format(
        "To restore a snapshot, move the files of version-2 out of dataDir, and run `paddock histories aside "
        "{0}{1}` and `paddock restore --from SNAPSHOT --data-dir {0}{1}`. See docs/backup.md",
        options_.data_dir, log);
  }

  Fault unrestored_snapshot() {
    const auto snapshots = java_snapshots(env_, java_);
    return make_fault(
        "{} would be ignored, because this server's data is in {}. To keep that data, remove the files from "
        "version-2. {}",
        snapshots.ok() && !snapshots->empty() ? snapshots->back().path : java_.data, store_.directories.data,
        how_to_restore());
  }

  // Whether an import has already read the files of version-2. The kept directories may be from before a
  // reset, so they count only if our history is not known to differ.
  Result<bool> was_imported(bool is_comparable) {
    const auto read = read_import_record(env_, store_.directories.data);
    if (!read.ok()) return read.fault();
    const std::optional<ImportRecord>& record = *read;
    auto found = record ? is_recorded_import(env_, java_, *record) : Result<bool>(false);
    if (!found.ok() || *found || !is_comparable) return found;
    found = is_kept_import(env_, java_);
    if (!found.ok() || *found || record || store_.base.number != 1) return found;
    // All that remains of an import without a record is the zxid of its snapshot.
    const auto snapshots = java_snapshots(env_, java_);
    const auto is_lone = is_lone_snapshot(env_, java_);
    if (!snapshots.ok() || !is_lone.ok()) return snapshots.ok() ? is_lone.fault() : snapshots.fault();
    return !*is_lone && !snapshots->empty() && snapshots->back().zxid == store_.base.zxid;
  }

  // Changes nothing. Files that were imported before are superseded.
  Result<JavaData> judge_java_data() {
    const auto unfinished = is_guarded_against_java(env_, java_.data);
    if (!unfinished.ok()) return unfinished.fault();
    const auto exported = read_export_note();
    if (!exported.ok()) return exported.fault();
    if (*unfinished) {  // an export that was cut short
      if (Status done = expect_no_log_beside_guard(env_, java_, *exported); !done.ok()) return done.fault();
      return JavaData::superseded;
    }
    const StoredHistory own{[this](znode::State& state) -> Status {
                              if (!store_.base.has_checkpoint) return load_snapshot_file(state);
                              const auto loaded = store_.checkpoint->load(state, Zxid{});
                              return loaded.ok() ? ok_status() : loaded.fault();
                            },
                            store_.recovered.tail, store_.recovered.last_logged, *exported};
    auto compared = compare_java_data(env_, java_, own, state_.options());
    if (compared.ok() && *compared != JavaData::older) return compared;
    const auto imported = was_imported(compared.ok());
    if (!imported.ok()) return imported.fault();
    if (*imported) return JavaData::superseded;
    if (compared.ok()) return compared;
    return make_fault(
        "{} holds data of an Apache ZooKeeper server and {} holds data of this one, and neither can be "
        "shown to continue the other: {}. Move away the directory that you do not want to use. {}",
        java_.data, store_.directories.data, compared.fault().message, how_to_restore());
  }

  Status settle_with_java() {
    JavaImport import(env_, java_, store_.directories, options_.wal, state_.options());
    if (Status done = import.observe(); !done.ok()) return done;
    const auto java_data = judge_java_data();
    if (!java_data.ok()) return java_data.fault();
    const auto unfinished = is_guarded_against_java(env_, java_.data);
    if (!unfinished.ok()) return unfinished.fault();
    keeps_java_data_ = exporting_ && !*unfinished;
    if (*java_data != JavaData::ahead) {
      if (keeps_java_data_) return ok_status();
      return *java_data == JavaData::older ? unrestored_snapshot() : import.retire();
    }
    if (exporting_) {
      return make_fault("{} is ahead of {}, so an export would lack ZooKeeper's latest writes", java_.data,
                        store_.directories.data);
    }
    const Epochs promised = store_.recovered.epochs;
    close_what_was_recovered();
    if (Status done = import.run_behind(store_.base, promised); !done.ok()) return done;
    if (Status done = import.retire(); !done.ok()) return done;
    if (Status done = recover(); !done.ok()) return done;
    store_.recovered.from_zookeeper = true;
    return ok_status();
  }

  Result<std::string> read_export_note() {
    const std::string path = store_.directories.data + "/" + kExportNoteName;
    const auto exists = env_.exists(path);
    if (!exists.ok()) return exists.fault();
    return *exists ? read_whole_file(env_, path) : std::string();
  }

  // The data directory's last: it makes all of it count.
  Status write_formats() {
    if (Status done = write_format(env_, store_.directories.log); !done.ok() || one_directory()) return done;
    return write_format(env_, store_.directories.data);
  }

  // What BASE does not name goes only when what it names is there: it may be BASE that is lost.
  Status find_base() {
    const auto base = read_base(env_, store_.directories);
    if (!base.ok()) return make_fault("{}. {}", base.fault().message, kAdvice);
    store_.base = *base;
    if (fresh_) return *base == Base() ? ok_status() : used_without_format("a BASE");
    if (Status done = log_has_segments(); !done.ok()) return done;
    return remove_other_bases(env_, store_.directories, store_.base, &store_.leftovers);
  }

  Status log_has_segments() {
    const auto exists = env_.exists(wal_path());
    if (!exists.ok()) return exists.fault();
    if (*exists) {
      const auto names = env_.list(wal_path());
      if (!names.ok()) return names.fault();
      if (std::any_of(names->begin(), names->end(),
                      [](const auto& name) { return segment_index(name).has_value(); })) {
        return ok_status();
      }
    }
    return make_fault("{}: the log is missing, although this server has run before. {}", wal_path(), kAdvice);
  }

  Status read_epoch_record() {
    const auto epochs = read_epochs(env_, store_.directories.data);
    if (!epochs.ok()) return epochs.fault();
    if (*epochs) {
      store_.recovered.epochs = **epochs;
      return fresh_ && **epochs != Epochs{} ? used_without_format("epochs other than 0") : ok_status();
    }
    if (fresh_) return write_epochs(env_, store_.directories.data, {});
    return make_fault(
        "{}/epochs is missing, although this server has run before, so it does not know which leaders it has "
        "accepted. {}",
        store_.directories.data, kAdvice);
  }

  Status used_without_format(std::string_view what) {
    return make_fault(
        "{}/FORMAT is missing, although other data exists ({}): part of this server's data is lost. {}",
        store_.directories.data, what, kAdvice);
  }

  Status open_checkpoint() {
    applied_ = store_.base.zxid;
    if (!store_.base.has_checkpoint) return ok_status();
    const std::string directory = checkpoint_directory(store_.directories, store_.base.number);
    // Loading the checkpoint removes them.
    if (const auto unlisted = unlisted_tables(env_, directory); unlisted.ok()) note_leftovers(*unlisted);
    auto opened = Checkpoint::open(env_, directory, options_.checkpoint);
    if (!opened.ok()) return opened.fault();
    store_.checkpoint = std::move(*opened);
    applied_ = store_.checkpoint->applied();
    return ok_status();
  }

  void note_leftovers(const std::vector<std::string>& paths) {
    store_.leftovers.insert(store_.leftovers.end(), paths.begin(), paths.end());
  }

  // A member of an ensemble copies the leader's data instead, unless its directory is a copy: a segment that
  // was copied while it was written can look corrupt, and all members may have one.
  bool can_do_without_old_segments() const {
    if (!options_.repairs || !store_.checkpoint) return false;
    const auto copied = is_copy(env_, store_.directories.data);
    return (!options_.ensemble || (copied.ok() && *copied)) && store_.checkpoint->verify(env_).ok();
  }

  Status open_log() {
    const uint64_t failures = env_.failures();
    auto opened = Wal::open(env_, wal_path(), options_.wal, applied_, contents_);
    if (!opened.ok() && env_.failures() == failures && can_do_without_old_segments()) {
      WalOptions tolerant = options_.wal;
      tolerant.discards_obsolete = true;
      opened = Wal::open(env_, wal_path(), tolerant, applied_, contents_);
      store_.repaired = contents_.discarded;
    }
    if (!opened.ok()) return opened.fault();
    store_.wal = std::move(*opened);
    if (fresh_ && contents_.last != Zxid{}) return used_without_format("records in the log");
    if (contents_.base > applied_) {
      return make_fault(
          "{}: the log begins after zxid 0x{:x}, but the checkpoint ends at 0x{:x}: the transactions in "
          "between are lost. {}",
          wal_path(), contents_.base.value, applied_.value, kAdvice);
    }
    if (contents_.last >= applied_) return ok_status();
    // Nothing is checkpointed before it is durable in the log, unless the log is never synced.
    if (!options_.wal.sync) return store_.wal->restart_after(applied_);
    return make_fault(
        "{}: the log ends at zxid 0x{:x}, but the checkpoint is at 0x{:x}: the end of the log is lost. {}",
        wal_path(), contents_.last.value, applied_.value, kAdvice);
  }

  Status load_state() {
    store_.noted_checkpoint = contents_.checkpoint_point;
    if (!store_.base.has_checkpoint) return load_snapshot_file(state_);
    const auto loaded = store_.checkpoint->load(state_, contents_.checkpoint_point);
    if (!loaded.ok()) return loaded.fault();
    if (*loaded)
      return fresh_ && state_.last_applied() != Zxid{} ? used_without_format("a checkpoint") : ok_status();
    if (!fresh_) {
      return make_fault("{} is empty, although this server has run before. {}",
                        checkpoint_directory(store_.directories, store_.base.number), kAdvice);
    }
    return store_.checkpoint->write(state_.full_delta());
  }

  Status load_snapshot_file(znode::State& state) {
    const std::string path = snapshot_path(store_.directories, store_.base.number);
    const Status loaded = load_snapshot(env_, path, store_.base.zxid, state);
    return loaded.ok() ? loaded : make_fault("{}. {}", loaded.fault().message, kAdvice);
  }

  Status finish() {
    if (fresh_) {
      if (Status done = write_formats(); !done.ok()) return done;
    }
    if (Status done = write_base_if_missing(env_, store_.directories); !done.ok()) return done;
    if (Status done = remove_files(env_, contents_.obsolete); !done.ok()) return done;
    note_leftovers(contents_.obsolete);
    note_leftovers(contents_.set_aside);
    Recovered& recovered = store_.recovered;
    recovered.checkpoint = applied_;
    recovered.commit_point = std::max(contents_.commit_point, recovered.checkpoint);
    if (applied_ == store_.base.zxid && contents_.commit_point < applied_)
      recovered.confirmed = contents_.commit_point;
    recovered.last_logged = store_.wal->last();
    recovered.tail = std::move(contents_.records);
    recovered.empty = recovered.last_logged == Zxid{} && recovered.epochs == Epochs{};
    auto lineage = read_lineage(env_, store_.directories.data, recovered.epochs.current);
    if (!lineage.ok()) return lineage.fault();
    recovered.lineage = std::move(*lineage);
    return look_at_place();
  }

  // A server that stands alone makes the copy an original: others that go on from the same are other
  // histories.
  Status look_at_place() {
    if (exporting_) return ok_status();
    const std::string& directory = store_.directories.data;
    const auto copied = is_copy(env_, directory);
    if (!copied.ok()) return copied.fault();
    store_.recovered.copied = *copied && options_.ensemble;
    return store_.recovered.copied ? ok_status() : note_place(env_, directory);
  }

  Env& env_;
  StoreOptions options_;
  znode::State& state_;
  const bool exporting_;
  JavaDirectories java_;
  bool fresh_ = false;             // never used
  bool java_data_beside_ = false;  // and not fresh
  bool keeps_java_data_ = false;   // it stays in version-2
  Zxid applied_;                   // of the stored state
  WalContents contents_;
  OpenedStore store_;
};

}  // namespace

Result<OpenedStore> open_store(Env& env, const StoreOptions& options, znode::State& state, OpenFor purpose,
                               const std::string& name) {
  return Opening(env, options, state, purpose, name).run();
}

Result<std::string> foresee_java_data(Env& scratch, const StoreOptions& options, const znode::Options& tree) {
  znode::State state(tree);
  return Opening(scratch, options, state, OpenFor::exporting, "paddock").foresee_java_data();
}

}  // namespace paddock::store
