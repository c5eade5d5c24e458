// LearnerDiscovery: a learner's side of discovery (docs/protocol/quorum.md 6.1). It sends FOLLOWERINFO,
// accepts the epoch of LEADERINFO, and promises it with ACKEPOCH.
//
// Owner: Learning.
//
// Invariants
// 1. ACKEPOCH leaves only when the accepted epoch is durable.
// 2. A recovering server joins as an observer under a second id, and stores no epoch here.
// 3. A leader of a different cluster, or of too old a release, gets no promise.
// 4. A promise that the leader may count has the true position. Zxid 0 requests a snapshot, so a server that
//    needs one rejects the first stream, and requests it when it connects again (rule "true positions").
// 5. An empty voter makes no promise to a leader that counts empty voters, unless it is declared new.
#pragma once

#include "server/zab/election/peer_logs.h"
#include "server/zab/learner/leader_link.h"
#include "server/zab/log/local_log.h"

namespace paddock::zab {

class LearnerDiscovery {
 public:
  LearnerDiscovery(const Context& context, LocalLog& log, PeerLogs& peer_logs, LeaderLink& link, RoleEnd& end,
                   bool is_unverified)
      : context_(context),
        log_(log),
        peer_logs_(peer_logs),
        link_(link),
        end_(end),
        is_recovering_(log.identity.may_have_lost_promises()),
        is_unverified_(is_unverified) {}

  void send_learner_info(bool observes);
  // Ends the role unless the packet is an acceptable LEADERINFO.
  void take_leader_info(ServerId leader, const QuorumPacket& packet);
  // The EpochPromise is durable.
  void send_ack_epoch(ServerId leader);

  bool is_recovering() const { return is_recovering_; }
  // A Paddock leader had not established the epoch when it sent LEADERINFO.
  bool has_joined_early() const { return has_joined_early_; }
  // 0 before LEADERINFO.
  uint32_t epoch() const { return epoch_; }

 private:
  const Context& context_;
  LocalLog& log_;
  PeerLogs& peer_logs_;
  LeaderLink& link_;
  RoleEnd& end_;
  const bool is_recovering_;
  const bool is_unverified_;
  uint32_t epoch_ = 0;
  bool was_accepted_ = false;  // before this LEADERINFO
  bool may_count_ = false;     // the leader may still need this promise for its quorum
  bool has_joined_early_ = false;
};

}  // namespace paddock::zab
