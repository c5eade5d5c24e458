// LeaderPlacement: the leader's side of rule "leader priority". It polls the learners, ranks them as
// successors, and begins a transfer to a voter whose priority is higher than this server's.
//
// Owner: Leading. Its timers run only in the broadcast phase.
//
// Invariants
// 1. A server's priority is the one that it reports itself, so servers with different configuration files
//    cannot pass the leadership back and forth.
// 2. A candidate has had no problem, on one link, for the whole delay. Each attempt doubles that delay.
// 3. A final check precedes the transfer: the candidate passes its SuccessorCheck, and exchanges new probes
//    with every other learner.
// 4. No transfer begins while a connected server would lose its clients by it. leaderServes=no and the
//    Paddock observers of an observer master are exceptions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "server/zab/leader/leadership_transfer.h"

namespace paddock::zab {

class LeaderPlacement {
 public:
  struct Parts {
    const Context& context;
    PriorityState& priority;
    Outgoing& out;
    Learners& learners;
    SuccessorCheck& successor_check;
    LeadershipTransfer& transfer;
  };
  explicit LeaderPlacement(const Parts& parts) : parts_(parts) {}

  void take_report(Progress& learner, quorum::PriorityReport report);
  // Call it once per heartbeat while the leader may propose.
  void tick(int64_t disk_wait_ms);
  // A transfer to `successor` has begun on request.
  void note_requested_transfer(ServerId successor);
  const std::optional<PreferredLeader>& preferred() const { return preferred_; }

 private:
  struct Probe {
    int64_t round = 0;  // of the report that lists it
    Instant at;
  };
  // A learner that has reported on its current link.
  struct Peer {
    ServerId server;
    quorum::PriorityReport report;
    Instant first_report;
    Instant answered_at;
    Instant stable_since;
    std::string last_problem;
    std::map<ServerId, Probe> probes;  // the last one that it has received from each server
  };
  struct Obstacle {
    std::string reason;
    bool is_fault = true;  // false: it follows from what an operator does
  };
  struct Check {
    LinkId link;
    Instant began;
    int64_t round = 0;  // its first, once that is sent
  };

  bool is_in_use() const;
  int64_t poll_ms() const;
  void poll();

  void assess(Progress& learner, Peer& peer);
  bool lags(const Progress& learner, const Peer& peer) const;
  bool must_reach(const Peer& peer, const Peer& other) const;
  // The older of the last probes in the two directions.
  static Probe last_exchange(const Peer& peer, const Peer& other);
  bool outranks_leader(const Peer& peer) const;
  int32_t attempts_of(const Peer& peer) const;
  Instant due_at(const Peer& peer) const;
  std::optional<Obstacle> ensemble_obstacle(int64_t disk_wait_ms) const;
  std::optional<LinkId> choose() const;

  void advance_check(LinkId chosen);
  // Empty if the candidate has exchanged probes with all others since that round.
  std::string missing_probes(const Peer& peer, int64_t first_round) const;
  void begin_transfer(Peer& peer);
  void explain(std::optional<Obstacle> obstacle);

  const Parts parts_;
  const Context& context_ = parts_.context;
  PriorityState& priority_ = parts_.priority;
  Learners& learners_ = parts_.learners;
  const Instant manual_until_ = std::exchange(priority_.manual_until, {});
  std::map<LinkId, Peer> peers_;
  Instant next_poll_;
  std::optional<Instant> polls_since_;
  std::optional<Check> check_;
  std::optional<PreferredLeader> preferred_;
  Instant blocked_since_;  // a fault has kept `preferred_` from leading since then
};

}  // namespace paddock::zab
