// DivergenceGuard decides what a server does when its tree passes its own checksums but differs from another
// server's (rule "equal digests"). Either side may be wrong, so a digest mismatch only starts a comparison.
//
// A server is *outvoted* if a quorum of voters has equal trees, and its own differs from theirs. An outvoted
// leader transfers the leadership to one of them. An outvoted learner has the host save its tree, and then
// copies the leader's snapshot. In every other case the server keeps its tree and reports the difference.
//
// Owner: Core. Threads: the loop thread.
//
// Invariants
// 1. The guard replaces a tree only after it is saved, and only from a source that agrees with a quorum.
// 2. The guard disconnects no client. The server serves until the snapshot begins.
// 3. Without a new verdict, the guard withholds backups and proposals for at most five seconds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/replica/api/status.h"
#include "server/replica/guards/digest_comparison.h"
#include "server/replica/state_machine.h"

namespace paddock::replica {

class DivergenceGuard {
 public:
  // All arguments must outlive it.
  DivergenceGuard(const ServerState& server, StateMachine& machine, zab::Engine& engine,
                  PeerConditions& peers)
      : server_(server),
        machine_(machine),
        engine_(engine),
        comparison_(server, machine.state(), engine, peers) {}

  void before_transaction() { comparison_.before_transaction(); }
  // Looks for a digest mismatch. It ends no role, so it may run between two transactions.
  void examine(Instant now);
  // Takes the next step of the comparison and the repair. Requires: the engine's sequence is consumed.
  void repair(Now now);
  void role_began(Instant now) { role_began_at_ = now; }
  // A snapshot of the leader has replaced the tree.
  void state_replaced();

  // See Replica::save_request() and Replica::tree_saved().
  std::optional<SaveRequest> save_request() const { return doubt_ ? doubt_->save : std::nullopt; }
  void tree_saved(uint64_t request, const Result<std::string>& file, Instant now);

  bool was_outvoted() const { return doubt_ && doubt_->outvoted_at; }
  bool withholds_backups() const { return doubt_ && doubt_->withholds_backups; }
  // Its transactions and snapshots would spread a tree that the quorum does not have.
  bool is_outvoted_leader(Instant now) const;
  // Adds to the counts of `status`.
  void describe(IntegrityStatus& status) const;
  std::vector<IntegrityEvent> take_events() { return std::exchange(events_, {}); }

 private:
  // It lasts from a mismatch or a lost vote until the tree is confirmed or replaced.
  struct Doubt {
    Zxid zxid;
    Instant since;
    bool withholds_backups = true;
    bool is_reported = false;                 // as one that cannot be repaired
    std::optional<Instant> outvoted_at = {};  // most recently
    std::optional<SaveRequest> save = {};     // in progress
    std::optional<Instant> save_failed_at = {};
    std::string saved_file = {};
  };

  std::optional<Zxid> open_mismatch() const;
  bool is_outvoted(Instant now) const;
  void take(const DigestComparison::Verdict& verdict, Now now);
  void confirm(Zxid zxid, Instant now);
  void transfer_leadership(Instant outvoted_since);
  void save_and_copy(Doubt& doubt, Now now);
  void wait_for_verdict(Doubt& doubt, Instant now);

  const ServerState& server_;
  StateMachine& machine_;
  zab::Engine& engine_;
  DigestComparison comparison_;

  std::optional<Doubt> doubt_;
  Zxid confirmed_at_;  // a quorum had this tree there, so earlier mismatches no longer count
  Instant role_began_at_;
  uint64_t save_requests_ = 0;
  // --- Limits for a finding that keeps coming back
  int copies_ = 0;
  Instant next_copy_;
  Instant next_shared_report_;

  IntegrityStatus counts_;
  std::vector<IntegrityEvent> events_;
};

}  // namespace paddock::replica
