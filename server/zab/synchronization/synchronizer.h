// Synchronizer brings each learner's log up to this server's. It makes a SyncPlan, drives its SyncSender, and
// ends with NEWLEADER (docs/protocol/quorum.md 7.1).
//
// Owner: Leading, once a quorum has promised the epoch, or ObserverMaster.
//
// Invariants
// 1. A plan covers all that is committed when it is made. Later broadcasts wait in the learner's queue, or
//    extend the plan (leader/learners.h).
// 2. Concurrent synchronizations of observers are limited. Voters are exempt, because quorums need them.
#pragma once

#include <vector>

#include "server/zab/identity/local_identity.h"
#include "server/zab/leader/learners.h"

namespace paddock::zab {

class Synchronizer {
 public:
  struct Parts {
    const Context& context;
    MemoryLog& memory;
    const LocalIdentity& identity;
    Outgoing& out;
    EngineCounters& counters;
    Learners& learners;
  };
  // `complete_epochs`: those whose initial history this server is known to have.
  Synchronizer(const Parts& parts, uint32_t epoch, std::vector<uint32_t> complete_epochs)
      : parts_(parts),
        epoch_(epoch),
        complete_epochs_(std::move(complete_epochs)),
        last_progress_(parts.context.now) {}

  // The stream has all committed entries, and the uncommitted ones up to `tail_end`. The learner commits them
  // at UPTODATE, so they must be committed by then. Each of these functions may close the learner's link.
  void begin(Progress& learner, Zxid tail_end = {});
  void link_drained(LinkId link);
  void history_fetched(const store::HistoryFetched& history);
  void snapshot_piece(const store::SnapshotPiece& piece);
  // See Engine::disk_progressed().
  void snapshots_progressed();

  // When a stream last continued. Its start does not count, because a learner can reconnect without end.
  Instant last_progress() const { return last_progress_; }

 private:
  Progress* find(const std::function<bool(const SyncSender&)>& matches);
  bool close_if_over_limit(Progress& learner);
  void proceed(Progress& learner, SyncSender::Outcome outcome);
  void conclude(Progress& learner, SyncSender::Outcome outcome);
  void send_new_leader(Progress& learner);

  const Parts parts_;
  const uint32_t epoch_;
  const std::vector<uint32_t> complete_epochs_;
  Instant last_progress_;
};

}  // namespace paddock::zab
