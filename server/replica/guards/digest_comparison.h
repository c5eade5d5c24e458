// DigestComparison finds out whether a quorum of voters has equal trees (rule "equal digests").
//
// While any server wants a comparison, the leader runs rounds. It requests the digest at its last proposal,
// which no learner has passed yet. Each server reports its digest at that zxid, and the leader announces the
// digest that a quorum has reported. A follower relays all of this for its observers. Clients do not wait.
//
// Apache ZooKeeper and servers with a corrupt tree report no digest. They belong to no quorum.
//
// Owner: DivergenceGuard. Threads: the loop thread.
//
// Invariant: only digests of the same zxid are compared, so a lagging server never seems to differ.
#pragma once

#include <optional>
#include <set>

#include "server/replica/api/front_end.h"
#include "server/replica/guards/peer_conditions.h"
#include "znode/state.h"

namespace paddock::replica {

class DigestComparison {
 public:
  // A quorum has equal trees at `zxid`.
  struct Verdict {
    Zxid zxid;
    bool has_own_tree = false;
    bool has_source_tree = false;  // the leader is its own source
  };

  // All arguments must outlive it.
  DigestComparison(const ServerState& server, const znode::State& state, const zab::Engine& engine,
                   PeerConditions& peers)
      : server_(server), state_(state), engine_(engine), peers_(peers) {}

  // Call it before each transaction is applied, so that the requested zxid is not missed.
  void before_transaction() {
    if (peers_.source() || own().requested) take_digest();
  }
  // Advances the rounds. `is_wanted`: this server doubts its own tree.
  void update(bool is_wanted, Instant now);

  // Nothing: the current round has no quorum yet, or this server has no digest for it.
  std::optional<Verdict> verdict() const;
  // On the leader: the voters behind verdict().
  const std::set<ServerId>& quorum() const { return quorum_; }
  // The source and the learners whose trees differed from this server's when they were last compared.
  const std::set<ServerId>& differing() const { return differing_; }
  // The leader, or the follower that this observer learns from.
  ServerId source_id() const { return engine_.status().observer_master().value_or(server_.leader); }

 private:
  quorum::Comparison& own() { return peers_.own().comparison; }
  const quorum::Comparison& own() const { return peers_.own().comparison; }
  quorum::Comparison of_source() const;
  bool is_wanted_by_learner() const;
  bool is_round_complete() const;
  void take_digest();
  void count_digests();
  void find_differences();

  const ServerState& server_;
  const znode::State& state_;
  const zab::Engine& engine_;
  PeerConditions& peers_;
  std::optional<Instant> completed_at_;  // of the current round
  std::set<ServerId> quorum_;
  std::set<ServerId> differing_;
};

}  // namespace paddock::replica
