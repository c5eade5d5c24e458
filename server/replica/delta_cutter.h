// DeltaCutter decides when the changes of the tree go to the checkpoint. A delta is built a few entries at a
// time, so a cut holds nobody up.
//
// A delta is due after `bytes` of changes or 16 MiB of log. If the host has room for it (DeltaRoom), a busy
// server waits longer: for that many surviving bytes, four times as much log, or 100,000 transactions, and
// until the store has written the last delta. cut() and flush() never wait.
//
// Owner: StateMachine. Pure.
//
// Invariants
// 1. A delta's zxid is that of a transaction in the log, or of the snapshot below it, never the (e,0) of a
//    new epoch: a checkpoint ahead of the log means that the log has lost its end.
// 2. A delta is built faster than the next one grows: more entries a transaction than one changes as a rule.
//    Once the next one is due, a transaction also builds entries in proportion to what it has changed.
// 3. While another state is on its way no delta is cut: those before hold all of the old state, those after
//    build on the new one. No batch that has the end of the snapshot has one of those after: it takes a
//    commit, and nothing is committed before the end is durable.
// 4. No delta is handed out that was completed after the state was found corrupt.
#pragma once

#include <optional>
#include <vector>

#include "protocol/base/time.h"
#include "server/replica/options.h"
#include "znode/checkpoint/delta.h"
#include "znode/state.h"

namespace paddock::replica {

class DeltaCutter {
 public:
  // `state` must outlive the cutter, and is what the checkpoint holds. Changes count from here on, so that a
  // recovered log tail reaches the checkpoint too.
  DeltaCutter(znode::State& state, size_t bytes) : state_(state), bytes_(bytes) {
    state.record_changes(true);
  }

  void set_room(DeltaRoom room) { room_ = room; }
  // A transaction of this size was applied.
  void applied(size_t txn_bytes = 0);
  // That transaction was a reconfiguration. A start holds the log from there on in memory.
  void reconfigured() { is_cut_wanted_ = is_cut_wanted_ || room_.bytes > 0; }
  // A nearly idle server stops waiting for a larger delta, which shortens its next start.
  void tick(Instant now);
  // The checkpoint is to move on, however little has changed. Rejected writes change nothing but fill the
  // log.
  void cut();
  // All that is left, however little, and at once.
  void flush();
  // The same if little is left. Otherwise the next batches build it, so that a shutdown does not block the
  // loop.
  void flush_soon();
  bool is_flushing() const { return state_.delta_begun() || (is_cut_wanted_ && may_cut()); }
  // The state is about to advance to `start`. It can change there without a transaction, in
  // /zookeeper/config.
  void begin_epoch(Zxid start);
  // About the size of the changes that are in no whole delta yet.
  size_t unbuilt_bytes() const {
    return state_.surviving_delta_bytes() + (state_.delta_begun() ? open_bytes_ : 0);
  }
  // The zxid of the last delta. 0: none was cut for this state.
  Zxid last_cut() const { return last_cut_; }
  // While the tree is suspect, its changes stay out of the checkpoint.
  void hold(bool is_held) { is_held_ = is_held; }
  // Another state is on its way.
  void suspend();
  // It is there, and is what the checkpoint holds. A reload keeps the log.
  void restart(bool is_reload);
  // It does not come.
  void resume() { suspended_ = false; }
  // What is whole. Once per batch: a delta goes on without transactions, too. `snapshot_ends`: the disk's
  // work of this batch has the end of a snapshot.
  std::vector<znode::Delta> take(bool snapshot_ends = false);

 private:
  struct EpochStart {
    Zxid zxid;
    Zxid previous;  // where the log ended
  };

  // Invariant 1.
  Zxid logged_zxid(Zxid applied) const { return applied == epoch_.zxid ? epoch_.previous : applied; }
  bool may_cut() const { return !suspended_ && !is_held_ && !state_.is_corrupt(); }
  bool may_wait() const;
  void cut_if_due();
  void begin();
  void build(size_t entries);

  znode::State& state_;
  const size_t bytes_;
  DeltaRoom room_;
  std::vector<znode::Delta> deltas_;
  Zxid last_cut_;
  EpochStart epoch_;
  // These describe the open delta. Another epoch can begin before it is whole.
  Zxid open_zxid_;
  size_t open_bytes_ = 0;
  // Since the last delta
  size_t logged_bytes_ = 0;
  size_t logged_txns_ = 0;
  size_t pending_bytes_ = 0;  // after the last transaction
  // The log's traffic is judged once per period.
  std::optional<Instant> period_end_;
  size_t period_bytes_ = 0;
  bool is_quiet_ = false;
  bool suspended_ = false;
  bool is_held_ = false;
  bool is_cut_wanted_ = false;  // as soon as no delta is being built
  bool has_advanced_ = false;   // a transaction was applied since the last cut() or flush()
  // Of this batch
  bool replaced_ = false;  // another state has come
  bool has_new_ = false;   // a delta of it was cut
};

}  // namespace paddock::replica
