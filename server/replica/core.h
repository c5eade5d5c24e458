// Core owns the parts of a replica, and passes each item of the engine's ordered sequence to the parts that
// it concerns. No part refers to the core.
//
// Owner: Replica. Threads: the loop thread.
//
// Invariants
// 1. `server` changes before any part or front end hears of a new role or of the end of one.
// 2. A transaction triggers watches before its request is answered, so an event precedes any response that
//    shows its change.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "server/replica/front_ends.h"
#include "server/replica/guards/divergence_guard.h"
#include "server/replica/guards/state_guard.h"
#include "server/replica/load_questions.h"
#include "server/replica/replica.h"
#include "server/replica/restore/restore_run.h"
#include "server/replica/session_link.h"

namespace paddock::replica {

class Core {
 public:
  Core(const ReplicaOptions& given, std::unique_ptr<znode::State> state, const store::Recovered& recovered,
       Random random, Now now);

  // Loads the nodes that the first Tree::kPrefetchedPaths items will change into the processor's cache.
  void prefetch(std::span<const zab::SequenceItem> items) const;
  void process(const zab::SequenceItem& item, Now now);
  // Looks for a finding about the tree, and stops or resumes the service of clients.
  void examine_state(Now now);
  // Lets the guards act. Call it when the sequence is consumed. True: the engine may have new work.
  bool run_guards(Now now);
  // Time has passed, or an input of the guards has changed.
  void wake_guards() { are_guards_due_ = true; }
  bool is_learner() const { return server.has_leader && !server.is_leader; }

  const ReplicaOptions options;
  const Instant started;
  ServerState server;
  zab::Engine engine;
  StateMachine machine;
  Activity activity;
  std::vector<AuditRecord> audit;
  PendingRequests pending;
  ReadRounds read_rounds;
  FrontEnds front_ends;
  LeaderRole leader;
  LearnerRole learner;
  SessionLink sessions;
  RestoreRun restore;
  LoadQuestions load_questions;
  PeerConditions conditions{engine};
  StateGuard state_guard{server, machine, engine, conditions};
  DivergenceGuard divergence_guard{server, machine, engine, conditions};
  // For the next HostWork
  std::vector<zab::MembershipChanged> configs;
  std::vector<Remark> remarks;
  int64_t learner_revalidates = 0;
  bool is_stopping = false;

 private:
  void take(const zab::Committed& decided, Now now);
  void take(const zab::Serving& begin, Now now);
  void take(const zab::StoppedServing& end, Now now);
  void take(const zab::StateBegin& begin, Now now);
  void take(const zab::StatePiece& piece, Now now) { machine.feed_snapshot(piece, now); }
  void take(const zab::StateReplaced& replaced, Now now);
  void take(const zab::StateAbandoned& abandoned, Now now);
  void take(const zab::FromLearner& packet, Now now);
  void take(const zab::FromLeader& packet, Now now);
  void take(const zab::LeaderPing& ping, Now now);
  void take(const zab::SyncPoint& point, Now now);
  void take(const zab::MembershipChanged& changed, Now now);
  void take(const zab::MembershipUnreadable& unreadable, Now now);
  void end_role(bool is_transfer, Now now);
  quorum::Impairment impairment();

  uint64_t reported_round_ = 0;
  bool are_guards_due_ = false;
};

}  // namespace paddock::replica
