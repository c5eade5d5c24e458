// StateGuard decides what a server does about a corrupt tree, whose memory differs from its own checksums
// (rule "equal digests"). The server reloads the tree from its checkpoint and log. If they are damaged too,
// it copies the leader's snapshot, after the leader has checked its own memory.
//
// Until then the tree is suspect. The server still votes and acknowledges. If it is elected, it transfers the
// leadership to a voter with a better tree. If no voter has one, all tolerate the finding and serve again.
//
// Owner: Core. Threads: the loop thread.
//
// Invariants
// 1. While the tree is suspect, nothing is proposed, no snapshot is sent, and no delta is cut. The checkpoint
//    thus stays older than the fault, and a restart repairs the tree.
// 2. Corruption always ends the role, because the leader may have discarded a prepared transaction.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/replica/api/front_end.h"
#include "server/replica/api/status.h"
#include "server/replica/guards/peer_conditions.h"
#include "server/replica/state_machine.h"
#include "znode/digests/state_check.h"

namespace paddock::replica {

class StateGuard {
 public:
  // All arguments must outlive it.
  StateGuard(const ServerState& server, StateMachine& machine, zab::Engine& engine, PeerConditions& peers)
      : server_(server), machine_(machine), engine_(engine), peers_(peers) {}

  // Looks for a new finding. It ends no role, so it may run between two transactions.
  void examine(Instant now);
  // Takes the next step of a repair. Requires: the engine's sequence is consumed.
  void repair(Now now);
  // Once per batch: a slice of the check of the memory, if one is running.
  void check_memory();
  bool has_work() const { return check_.has_value() || has_new_corruption(); }

  void role_began(Instant now);
  // A reload or a snapshot has replaced the tree.
  void state_replaced(bool is_reload, Instant now);
  void reload_failed(Instant now);

  bool has_finding() const { return has_finding_; }
  bool is_suspect() const { return has_finding() && !is_tolerated_; }
  bool tolerates_corruption() const { return is_tolerated_; }
  IntegrityStatus status() const;
  std::vector<IntegrityEvent> take_events() { return std::exchange(events_, {}); }

 private:
  using Tree = quorum::TreeCondition;
  // The first steps after corruption.
  enum class Step : uint8_t { none, leave_role, await_role };

  bool has_new_corruption() const { return !has_finding_ && machine_.state().is_corrupt(); }
  void tolerate(const char* reason);
  void publish();
  void consider_check();
  void repair_as_leader(Instant now);
  void repair_as_learner(Now now);

  const ServerState& server_;
  StateMachine& machine_;
  zab::Engine& engine_;
  PeerConditions& peers_;

  // --- The current finding
  bool has_finding_ = false;
  Step step_ = Step::none;
  Instant waiting_since_;  // for the peers' conditions
  bool is_tolerated_ = false;
  // --- Limits for a finding that keeps coming back
  Instant found_at_;
  int reloads_ = 0;
  int copies_ = 0;
  Instant next_copy_;
  // --- The check of this server's memory
  std::optional<znode::StateCheck> check_;
  Zxid check_began_at_;
  uint64_t cache_faults_ = 0;

  IntegrityStatus counts_;
  std::vector<IntegrityEvent> events_;
};

}  // namespace paddock::replica
