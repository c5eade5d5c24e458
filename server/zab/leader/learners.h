// Learners: the links of a leader to its learners, or of an observer master to its observers.
//
// Owner: Leading or ObserverMaster.
//
// Invariants
// 1. A server has at most one link: its newest.
// 2. From the start of its synchronization until UPTODATE, all other packets for a learner wait in its queue
//    (rule "quiet before UPTODATE").
// 3. While the synchronization is being sent, a long queue drops its committed transactions, and the
//    synchronization is extended to cover them (rule "catch up from the log").
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "server/zab/leader/progress.h"
#include "server/zab/outgoing.h"
#include "server/zab/status.h"

namespace paddock::zab {

// The content of FOLLOWERINFO or OBSERVERINFO.
struct JoinRequest {
  ServerId server;
  bool is_observer = false;
  uint32_t accepted_epoch = 0;
  Zxid config_version;
  PeerFeatures features;
};

class Learners {
 public:
  using Filter = std::function<bool(const Progress&)>;

  // `leader` has the features of these learners' leader. `on_removed` is called for each link that ends.
  Learners(const Context& context, Outgoing& out, const QuorumConfirmation& confirmation,
           const PeerFeatures& leader, std::function<void(const Progress&)> on_removed = {})
      : context_(context),
        out_(out),
        confirmation_(confirmation),
        leader_(leader),
        on_removed_(std::move(on_removed)) {}

  // --- Links. A Progress is valid until its link is closed.
  void add(LinkId link);
  // Returns nullopt if the packet is malformed or out of place, or claims this server's id.
  std::optional<JoinRequest> read_join(const Progress& learner, const QuorumPacket& packet);
  void note_receiving(LinkId link);
  void note_disconnected(Progress& learner);
  // A `reason` is logged as an error.
  void close(Progress& learner, std::string reason = {});
  void close_if(const Filter& matches);
  void close_all() {
    close_if([](const Progress&) { return true; });
  }
  void close_timed_out();

  // --- Queries. Both return null if there is no such link.
  Progress* find(LinkId link);
  Progress* of_server(ServerId server);
  template <class Visit>
  void for_each(Visit&& visit) {
    for (auto& [link, learner] : learners_) visit(learner);
  }
  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const auto& [link, learner] : learners_) visit(learner);
  }
  std::vector<Progress*> select(const Filter& matches);
  std::set<ServerId> servers(const Filter& matches) const;
  // Whether this server, and each learner that has joined, has PeerFeatures::confirmation.
  bool all_use_confirmation() const;
  std::optional<Instant> confirmed_at() const { return confirmation_.last(); }
  std::vector<LinkId> paddock_links() const;  // that are serving
  void report(EngineMetrics& metrics) const;

  // --- Whether a quorum still follows this leader (rule "leaders need a quorum")
  // The active voters that were heard within syncLimit.
  std::set<ServerId> followers() const;
  bool has_quorum() const;
  // This server and its active followers are a quorum of `membership`.
  bool has_synced_quorum(const Membership& membership) const;
  // The last time at which a quorum is known to have followed, or 0 (quorum_confirmation.h).
  Instant quorum_answered_at() const;

  // --- Packets
  void send(const Progress& learner, Bytes packet) { out_.send(learner.link(), std::move(packet)); }
  // PROPOSAL, COMMIT or INFORM. Call limit_queues() afterwards.
  void broadcast(Progress& learner, Zxid zxid, const Bytes& packet);
  // A response of the replica. It is dropped unless the learner is serving.
  void respond(LinkId link, PacketType type, Zxid zxid, const Bytes& data);
  // A leader's PING, which is counted from UPTODATE on.
  void ping(Progress& learner, Zxid zxid);
  // A PING that is not counted. For an active Paddock learner it is urgent (rule "slow is not dead").
  void send_ping(const Progress& learner, Bytes packet);
  // Sends UPTODATE, and then the queue.
  void activate(Progress& learner);
  // Trims long queues, and closes the links whose queue still exceeds the limit. Requires: every commit up to
  // `committed` has been broadcast, and no for_each() is running.
  void limit_queues(Zxid committed);
  // Ignores an unknown type, as Apache ZooKeeper does. Returns false if the learner is not active yet.
  [[nodiscard]] bool pass_to_replica(const Progress& learner, const QuorumPacket& packet);

 private:
  std::string describe_problem(const Progress& learner) const;
  void report_loss(const Progress& learner, std::string reason);
  void remove(Progress& learner);
  bool should_trim(const Progress& learner) const;
  Bytes encode_with_confirmation(const Progress& learner, PacketType type, Zxid zxid) const;

  const Context& context_;
  Outgoing& out_;
  const QuorumConfirmation& confirmation_;
  const PeerFeatures leader_;
  const std::function<void(const Progress&)> on_removed_;
  std::map<LinkId, Progress> learners_;
  BytesPool request_pool_;
  int64_t last_anonymous_id_ = 0;  // counts down
  bool has_long_queue_ = false;
};

}  // namespace paddock::zab
