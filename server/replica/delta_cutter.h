// DeltaCutter: when what changed goes to the checkpoint: when it is much, or when the host asks because the
// log has grown long. A delta is built a few entries at a time, so a cut holds nobody up.
//
// Invariants
// 1. A delta's zxid is that of a transaction in the log, or of the snapshot below it, never the (e,0) of a
//    new epoch: a checkpoint ahead of the log means that the log has lost its end.
// 2. A delta is built faster than the next one grows: more entries a transaction than one changes as a rule.
//    Once the next one is due, a transaction also builds entries in proportion to what it has changed.
// 3. While another state is on its way no delta is cut: those before hold all of the old state, those after
//    build on the new one. No batch that has the end of the snapshot has one of those after: it takes a commit, and
//    nothing is committed before the end is durable.
// 4. No delta is handed out that was completed after the state was found corrupt.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/base/check.h"
#include "server/zab/log/commit_cache.h"
#include "znode/checkpoint/delta.h"
#include "znode/state.h"

namespace paddock::replica {

class DeltaCutter {
 public:
  // `state` must outlive the cutter, and is what the checkpoint holds. Changes count from here on, so that a
  // recovered log tail reaches the checkpoint too.
  DeltaCutter(znode::State& state, size_t bytes) : state_(state), bytes_(bytes) { state.record_changes(true); }

  // A transaction of this size was applied.
  void applied(size_t txn_bytes = 0) {
    logged_bytes_ += txn_bytes + zab::kEntryOverheadBytes;
    has_advanced_ = true;
    const size_t pending = state_.pending_delta_bytes();
    const size_t before = std::max(std::exchange(pending_bytes_, pending), bytes_);
    if (state_.delta_begun()) {
      build(kEntriesPerTransaction + (pending > before ? (pending - before) / kOverdueBytesPerEntry : 0));
    } else if (may_cut() && pending > bytes_) {
      state_.begin_delta();
    } else if (logged_bytes_ > kMaxLoggedBytes) {
      cut();
    }
  }
  // The checkpoint is to move on, however little has changed. Rejected writes change nothing but fill the log.
  void cut() {
    if (!may_cut() || state_.delta_begun()) return;
    if (std::exchange(has_advanced_, false) || state_.pending_delta_bytes() > 0) state_.begin_delta();
  }
  // All that is left, however little, and at once: before an epoch begins, and at the end.
  void flush() {
    has_advanced_ = false;
    if (suspended_) return;
    if (state_.delta_begun()) build(SIZE_MAX);
    if (may_cut() && state_.pending_delta_bytes() > 0) add(state_.take_delta());
  }
  // The state is about to advance to `start`. It can change there without a transaction, in /zookeeper/config.
  void begin_epoch(Zxid start) {
    flush();
    if (start > state_.last_applied()) epoch_ = {start, logged_zxid(state_.last_applied())};
  }
  // The zxid of the last delta. 0: none was cut for this state.
  Zxid last_cut() const { return last_cut_; }
  // While the tree is suspect, its changes stay out of the checkpoint.
  void hold(bool is_held) { is_held_ = is_held; }
  // Another state is on its way.
  void suspend() {
    flush();
    suspended_ = true;
  }
  // It is there, and is what the checkpoint holds. A reload keeps the log.
  void restart(bool is_reload) {
    if (!is_reload) epoch_ = {};
    state_.record_changes(true);
    suspended_ = has_advanced_ = false;
    replaced_ = true;
    last_cut_ = Zxid{};
  }
  // It does not come.
  void resume() { suspended_ = false; }
  // What is whole. Once per batch: a delta goes on without transactions, too. `snapshot_ends`: the disk's work of
  // this batch has the end of a snapshot.
  std::vector<znode::Delta> take(bool snapshot_ends = false) {
    if (state_.delta_begun()) build(kEntriesPerBatch);
    PADDOCK_CHECK(!snapshot_ends || !has_new_, "a delta of a state whose snapshot ends only now");
    replaced_ = has_new_ = false;
    return std::exchange(deltas_, {});
  }

 private:
  // A restart, and a learner that gets a snapshot, hold the log after the checkpoint in memory. Rewriting a
  // few nodes makes that log long while the delta stays small.
  static constexpr size_t kMaxLoggedBytes = 16 << 20;
  static constexpr size_t kEntriesPerTransaction = 2;
  static constexpr size_t kEntriesPerBatch = 100;
  static constexpr size_t kOverdueBytesPerEntry = 64;  // less than any entry counts for

  struct EpochStart {
    Zxid zxid;
    Zxid previous;  // where the log ended
  };

  // Invariant 1.
  Zxid logged_zxid(Zxid applied) const { return applied == epoch_.zxid ? epoch_.previous : applied; }
  bool may_cut() const { return !suspended_ && !is_held_ && !state_.is_corrupt(); }
  void build(size_t entries) {
    if (std::optional<znode::Delta> whole = state_.build_delta(entries)) add(std::move(*whole));
  }
  void add(znode::Delta delta) {
    if (state_.is_corrupt()) return;
    delta.applied = logged_zxid(delta.applied);
    last_cut_ = delta.applied;
    deltas_.push_back(std::move(delta));
    has_new_ = replaced_;
    logged_bytes_ = 0;
  }

  znode::State& state_;
  const size_t bytes_;
  std::vector<znode::Delta> deltas_;
  Zxid last_cut_;
  EpochStart epoch_;
  size_t logged_bytes_ = 0;   // since the last delta
  size_t pending_bytes_ = 0;  // after the last transaction
  bool suspended_ = false;
  bool is_held_ = false;
  bool has_advanced_ = false;  // a transaction was applied since the last cut() or flush()
  // Of this batch
  bool replaced_ = false;  // another state has come
  bool has_new_ = false;   // a delta of it was cut
};

}  // namespace paddock::replica
