#include "server/store/java/java_continuation.h"

#include <algorithm>
#include <utility>

#include "protocol/txn/txn.h"
#include "server/store/directory/durable_file.h"
#include "server/store/java/java_export_note.h"
#include "server/store/java/java_guard.h"
#include "server/store/java/java_kept_files.h"
#include "server/store/java/java_late_writes.h"

namespace paddock::store {
namespace {

// Sums of all that clients have made. What lies below /zookeeper a Java server writes anew at its start.
bool is_same_content(const znode::StateChecksum& one, const znode::StateChecksum& other) {
  return one.tree_digest == other.tree_digest && one.acl_hash == other.acl_hash &&
         one.session_hash == other.session_hash;
}

Status apply_up_to(const std::vector<Append>& records, Zxid end, znode::State& state) {
  for (const Append& record : records) {
    if (record.zxid > end) break;
    if (record.zxid <= state.last_applied()) continue;
    const auto txn = txn::decode_txn(record.txn.view());
    if (!txn.ok()) return txn.fault();
    state.apply(*txn);
  }
  return ok_status();
}

// ZooKeeper writes this tree to snapshot.0 when it starts without data.
class InitialTreeCheck final : public quorum::SnapshotVisitor {
 public:
  Status session(const quorum::SessionTimeout& /*session*/) override { return ok_status(); }
  Status acl(const quorum::SnapshotAcl& /*acl*/) override { return ok_status(); }
  Status node(const quorum::SnapshotNode& node) override {
    const std::string_view path = node.path.view();
    const bool is_built_in = path.empty() || path == "/zookeeper" || path == "/zookeeper/quota";
    if (path == znode::kConfigNode || (is_built_in && node.data.size() == 0)) return ok_status();
    return make_fault("it has data");
  }
};

class Comparison {
 public:
  Comparison(Env& env, const JavaDirectories& from, const StoredHistory& own, const std::string& exported,
             const znode::Options& options)
      : env_(env), from_(from), own_(own), exported_(exported), options_(options) {}

  Result<JavaData> run() {
    const auto java_last = find_end_of_java();
    if (!java_last.ok()) return java_last.fault();
    if (*java_last == Zxid{}) return is_empty_ ? JavaData::superseded : JavaData::older;
    const auto unused = is_unused_export(*java_last);
    if (!unused.ok()) return unused.fault();
    if (*unused) return JavaData::superseded;
    const Zxid end = std::min(own_.last, *java_last);
    const auto theirs = java_content_at(end);
    if (!theirs.ok()) return theirs.fault();
    const auto ours = own_content_at(end);
    if (!ours.ok()) return ours.fault();
    if (!is_same_content(*ours, *theirs))
      return make_fault("at zxid 0x{:x} their content differs", end.value);
    if (*java_last > own_.last) return JavaData::ahead;
    // A leader may have truncated the uncommitted end of an export.
    const bool is_known = *java_last == own_.last || is_within_export(exported_, *java_last);
    return is_known ? JavaData::superseded : JavaData::older;
  }

 private:
  Status read_log_after(Zxid zxid, const TakeTransactions& take) {
    return read_java_history(env_, from_, zxid, Zxid{}, max_java_entry(options_), take);
  }

  Result<Zxid> find_end_of_java() {
    const auto newest = newest_java_snapshot(env_, from_);
    if (!newest.ok()) return newest.fault();
    Zxid last = snapshot_ = newest->file.zxid;
    InitialTreeCheck initial;
    is_empty_ = last == Zxid{} && visit_java_snapshot(env_, newest->file, initial).ok();
    const Status read = read_log_after(last, [&](const std::vector<Append>& group) {
      last = group.back().zxid;
      return ok_status();
    });
    if (!read.ok()) return read.fault();
    return last;
  }

  // Our history may have left the place of the export far behind: then only the note knows what was there.
  Result<bool> is_unused_export(Zxid java_last) {
    if (exported_.empty() || java_last > own_.last) return false;
    const auto content = java_content_at(snapshot_);
    if (!content.ok()) return content.fault();
    return exported_ == export_note(snapshot_, java_last, *content);
  }

  Result<znode::StateChecksum> java_content_at(Zxid end) {
    znode::State state(options_);
    if (Status done = load_java_snapshot_below(end, state); !done.ok()) return done.fault();
    const Zxid begin = state.last_applied();
    const Status read =
        read_log_after(begin, [&](const auto& group) { return apply_up_to(group, end, state); });
    if (!read.ok()) return read.fault();
    return content_at(end, state, from_.log);
  }

  // The newest that can be read and is not above `end`.
  Status load_java_snapshot_below(Zxid end, znode::State& state) {
    auto files = java_snapshots(env_, from_);
    if (!files.ok()) return files.fault();
    std::reverse(files->begin(), files->end());
    for (const JavaFile& file : *files) {
      if (file.zxid <= end && load_java_snapshot(env_, file, state).ok()) return ok_status();
    }
    return make_fault("{} has no snapshot at or before zxid 0x{:x}", from_.data, end.value);
  }

  Result<znode::StateChecksum> own_content_at(Zxid end) {
    znode::State state(options_);
    if (Status done = own_.load_checkpoint(state); !done.ok()) return done.fault();
    if (Status done = apply_up_to(own_.behind, end, state); !done.ok()) return done.fault();
    return content_at(end, state, "the log of this server");
  }

  static Result<znode::StateChecksum> content_at(Zxid end, const znode::State& state,
                                                 std::string_view where) {
    if (state.last_applied() == end) return state.checksum();
    return make_fault("{} does not reach zxid 0x{:x}", where, end.value);
  }

  Env& env_;
  const JavaDirectories& from_;
  const StoredHistory& own_;
  const std::string& exported_;  // the note of the last export; empty if there is none
  const znode::Options& options_;
  Zxid snapshot_;          // Java's newest
  bool is_empty_ = false;  // that snapshot
};

// Whether an import has already read these files. The kept directories may be from before a reset, so they
// count only if this server's history is not known to differ.
Result<bool> was_imported(Env& env, const JavaDirectories& from, const StoredHistory& own, bool is_related) {
  const auto read = read_import_record(env, own.directory);
  if (!read.ok()) return read.fault();
  const std::optional<ImportRecord>& record = *read;
  auto found = record ? is_recorded_import(env, from, *record) : Result<bool>(false);
  if (!found.ok() || *found || !is_related) return found;
  found = is_kept_import(env, from);
  if (!found.ok() || *found || record || own.base.number != 1) return found;
  // An import without a record has left only the zxid of its snapshot.
  const auto snapshots = java_snapshots(env, from);
  const auto is_lone = is_lone_snapshot(env, from);
  if (!snapshots.ok() || !is_lone.ok()) return snapshots.ok() ? is_lone.fault() : snapshots.fault();
  return !*is_lone && !snapshots->empty() && snapshots->back().zxid == own.base.zxid;
}

}  // namespace

Result<JavaComparison> compare_java_data(Env& env, const JavaDirectories& from, const StoredHistory& own,
                                         const znode::Options& options) {
  const auto note = read_file_if_exists(env, kExportedFile.in(own.directory));
  const auto is_unfinished_export = note.ok() ? is_guarded_against_java(env, from.data) : note.fault();
  if (!is_unfinished_export.ok()) return is_unfinished_export.fault();
  const std::string exported = note->value_or("");
  if (*is_unfinished_export) {
    const Status done = expect_no_log_beside_guard(env, from, exported);
    return done.ok() ? Result<JavaComparison>(JavaComparison{JavaData::superseded}) : done.fault();
  }
  const auto compared = Comparison(env, from, own, exported, options).run();
  if (compared.ok() && *compared != JavaData::older) return JavaComparison{*compared};
  const auto is_imported = was_imported(env, from, own, compared.ok());
  if (!is_imported.ok()) return is_imported.fault();
  if (*is_imported) return JavaComparison{JavaData::superseded};
  return compared.ok() ? JavaComparison{*compared} : JavaComparison{JavaData::unrelated, compared.fault().message};
}

}  // namespace paddock::store
