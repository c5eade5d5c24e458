// ObserverMaster serves observers on a follower (observerMasterPort). It synchronizes them up to this
// server's commit point, and sends them every later commit. The replica forwards their requests.
//
// Owner: Learning, while a follower serves an epoch. All links end with that epoch.
//
// Invariants
// 1. Observers receive only what is committed here.
// 2. An observer that has more of this epoch than is committed here waits until this server has caught up.
//    Truncating it would show its clients an older state.
// 3. The response to an observer's sync keeps its place among the commits. An Apache observer stops
//    responding if a later write overtakes it.
#pragma once

#include <deque>

#include "server/zab/identity/local_identity.h"
#include "server/zab/leader/learners.h"
#include "server/zab/synchronization/synchronizer.h"

namespace paddock::zab {

class ObserverMaster {
 public:
  struct Parts {
    const Context& context;
    MemoryLog& memory;
    const LocalIdentity& identity;
    Outgoing& out;
    const QuorumConfirmation& confirmation;
    EngineCounters& counters;
  };
  // Opens the port. Requires: the initial history of the epoch is committed here.
  ObserverMaster(const Parts& parts, uint32_t epoch, const PeerFeatures& leader);
  // Closes the port and every link.
  void leave();

  void tick();
  Instant wake_at() const { return next_heartbeat_; }
  // The packets of unknown links are ignored, and an invalid packet closes its link.
  void receive(LinkId link, const QuorumPacket& packet);
  // This server has just committed the transaction. `leader` is set for a reconfiguration.
  void committed(Zxid zxid, const Bytes& txn, std::optional<ServerId> leader);
  // A sync is forwarded for `observer`, or for this server if that is 0. Returns true for an Apache observer.
  [[nodiscard]] bool note_sync(LinkId observer);
  // The leader has answered the oldest sync. Returns true if the response has gone to an observer.
  [[nodiscard]] bool answer_sync();

  Learners& learners() { return learners_; }
  const Learners& learners() const { return learners_; }
  Synchronizer& synchronizer() { return synchronizer_; }
  bool has_apache_observers() const;

 private:
  [[nodiscard]] bool accept(Progress& observer, const QuorumPacket& packet);
  [[nodiscard]] bool take_observer_info(Progress& observer, const QuorumPacket& packet);
  [[nodiscard]] bool take_ack_epoch(Progress& observer, const QuorumPacket& packet);
  void synchronize_waiting();

  const Context& context_;
  const MemoryLog& memory_;
  const LocalIdentity& identity_;
  Outgoing& out_;
  const uint32_t epoch_;
  Learners learners_;
  Synchronizer synchronizer_;
  Instant next_heartbeat_;    // a timer of the broadcast phase
  std::deque<LinkId> syncs_;  // that are outstanding, oldest first
};

}  // namespace paddock::zab
