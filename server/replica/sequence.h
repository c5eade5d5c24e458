// Sequence: what each item of the engine's one ordered sequence means for this server: transactions are
// applied, roles begin and end, states are replaced, and peers' packets reach the part they are for.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "server/replica/clients/connect_handshake.h"
#include "server/replica/replica_state.h"
#include "server/replica/requests/commit_path.h"
#include "server/replica/roles/incoming_state.h"
#include "server/replica/roles/leader_change.h"
#include "server/replica/roles/leader_service.h"
#include "server/replica/roles/learner_service.h"
#include "server/replica/roles/read_only_service.h"
#include "server/replica/sessions/response_gate.h"
#include "server/zab/ready.h"

namespace paddock::replica {

class Sequence {
 public:
  // All must outlive it. /zookeeper/config is set from the configuration, as ZooKeeper does at start.
  Sequence(ReplicaState& replica, ReadPath& reads, ConnectHandshake& handshake, Now now);

  void tick(Now now);
  // Loads the nodes that the first Tree::kPrefetchedPaths items will change into the processor's cache.
  void prefetch(std::span<const zab::SequenceItem> items) const;
  void work_off(const zab::SequenceItem& item, Now now);
  // The output that clients may receive now.
  std::vector<ClientOutput> take_outputs(Now now) { return gate_.take_outputs(now); }

  const LeaderService& leader() const { return leader_; }
  bool is_leading() const { return replica_.service == &leader_; }
  bool may_serve_soon(Now now) const;
  // Clients stay connected and wait for the next leader.
  bool is_pausing() const { return leader_change_.in_progress(); }
  // The process is about to exit, so clients no longer wait for a leader.
  void shut_down();

 private:
  void take(const zab::Committed& decided, Now now);
  void take(const zab::Serving& begin, Now now);
  void take(const zab::StoppedServing& end, Now now);
  void take(const zab::StateBegin& begin, Now now);
  void take(const zab::StatePiece& piece, Now now);
  void take(const zab::StateReplaced& replaced, Now now);
  void take(const zab::StateAbandoned&, Now now);
  void take(const zab::FromLearner& packet, Now now);
  void take(const zab::FromLeader& packet, Now now);
  void take(const zab::LeaderPing& ping, Now now);
  void take(const zab::SyncPoint& point, Now now);
  void take(const zab::MembershipChanged& changed, Now now);
  void take(const zab::MembershipUnreadable& unreadable, Now now);
  void drop_tree();
  void finish_reload(Now now);
  void pause(bool is_transfer, Now now);
  // `reason`: why the connections close that wait for a leader, if there are any.
  void stop_serving(const char* reason);
  void expire_local(Now now);
  void session_resumed(const Bytes& answer);
  void set_config_node(WallTime now);

  ReplicaState& replica_;
  ConnectHandshake& handshake_;
  ResponseGate gate_{replica_};
  LeaderChange leader_change_;
  CommitPath commits_;
  LeaderService leader_;
  LearnerService learner_;
  ReadOnlyService readers_;
  Instant last_served_;
  bool shuts_down_ = false;
  std::unique_ptr<IncomingState> incoming_;
  size_t incoming_bytes_ = 0;
  // While it is dropped or reloading, the replica's state is empty except for its zxid
  // (zab/history/state_reload.h).
  enum class OwnTree { present, dropped, reloading } own_tree_ = OwnTree::present;
};

}  // namespace paddock::replica
