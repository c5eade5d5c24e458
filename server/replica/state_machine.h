// StateMachine owns the replicated tree, and everything that follows it: the deltas for the checkpoint, the
// change history and /zookeeper/config. It applies transactions and installs a leader's snapshot.
//
// Owner: Core. Threads: the loop thread.
//
// Invariant: state() stays the same object. A snapshot swaps its contents.
#pragma once

#include <memory>
#include <optional>

#include "server/replica/delta_cutter.h"
#include "server/replica/incoming_state.h"
#include "server/replica/options.h"
#include "server/replica/recent_changes.h"

namespace paddock::replica {

// Completes the engine's options with what the stored state knows about the ensemble.
zab::EngineOptions engine_options(const ReplicaOptions& options, const znode::State& state,
                                  const store::Recovered& recovered);

class StateMachine {
 public:
  // Both references must outlive it. Sets /zookeeper/config from the configuration, as ZooKeeper does.
  StateMachine(const ReplicaOptions& options, zab::Engine& engine, std::unique_ptr<znode::State> state,
               WallTime now);

  const znode::State& state() const { return *state_; }
  // The last one that was committed. Empty on a standalone server.
  const zab::Membership& membership() const { return membership_; }
  DeltaCutter& deltas() { return deltas_; }
  history::Recorder* recorder() { return recorder_ ? &*recorder_ : nullptr; }
  // By the leader's wall clock. The first call after a start or a snapshot may walk the tree.
  int64_t last_write_ms();

  // The result is valid until the next call. The caller tells deltas() once it has judged the digest.
  znode::ApplyResult& apply(const txn::Txn& txn, const history::LocalAuthor& author, znode::Watches& watches,
                            znode::WatchSink& events);
  void caught_up() { state_->caught_up(); }
  void begin_epoch(Zxid start, WallTime now);
  void set_membership(const zab::Membership& membership, WallTime now);
  void settle_children() { state_->settle_children(); }
  bool compact(const znode::MoveObserver& moved) { return state_->compact(moved); }

  // --- Snapshots
  void begin_snapshot(const zab::StateBegin& begin);
  void feed_snapshot(const zab::StatePiece& piece, Now now);
  void finish_snapshot(Zxid zxid, WallTime now);
  void abandon_snapshot();
  void abandon_reload();
  // The server rebuilds its tree from its own disk (zab/log/state_reload.h). Transactions go to reapply()
  // meanwhile.
  bool is_reloading() const { return is_reloading_; }
  // A snapshot or a reload is in progress.
  bool is_replacing() const { return incoming_ != nullptr || own_tree_ == OwnTree::dropped; }
  bool has_tree() const { return own_tree_ == OwnTree::present; }
  void reapply(const txn::Txn& txn) { incoming_->state().apply(txn); }

 private:
  void set_config_node(WallTime now);
  void compare_snapshot();

  const ReplicaOptions& options_;
  zab::Engine& engine_;
  const std::unique_ptr<znode::State> state_;
  zab::Membership membership_;
  DeltaCutter deltas_;
  std::optional<history::Recorder> recorder_;
  znode::ApplyResult result_;
  int64_t last_write_ms_ = 0;  // 0: not known
  std::unique_ptr<IncomingState> incoming_;
  size_t incoming_bytes_ = 0;
  Zxid incoming_zxid_;
  RecentChanges recent_changes_;  // of the tree that the snapshot is to replace
  // Unless the tree is present, the state is empty except for its zxid. It is lost if it was dropped and
  // cannot be reloaded, so that only a snapshot helps.
  enum class OwnTree { present, dropped, lost } own_tree_ = OwnTree::present;
  bool is_reloading_ = false;
};

}  // namespace paddock::replica
