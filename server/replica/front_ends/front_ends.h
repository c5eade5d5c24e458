// FrontEnds holds the front ends that are attached to a replica. It follows the engine's sequence to tell
// them the server's role and the fate of its state, and it routes peers' requests to them on the leader.
//
// Owner: Replica. Threads: the loop thread.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/random.h"
#include "server/replica/front_ends/front_end_link.h"
#include "server/zab/ready.h"

namespace paddock::replica {

class FrontEnds {
 public:
  // Both references must outlive it.
  FrontEnds(ReplicaState& replica, insight::Brakes& limits, Random random);

  void attach(FrontEndId id, FrontEnd& front_end);

  // The replica has processed `item`.
  void follow(const zab::SequenceItem& item, Now now);
  void before(const txn::Txn& txn, Now now) {
    for (const auto& link : links_) link->before(txn, now);
  }
  void applied(const txn::Txn& txn, Now now) {
    for (const auto& link : links_) link->applied(txn, now);
  }
  // The oldest sync with the connection kFrontEndSync has returned.
  void synced(std::string_view data, Now now);

  // Sends what the front ends have queued.
  void flush(Now now);
  void work(Now now);
  bool has_work() const;
  void tick(Now now);
  // Nothing that was sent waits for its result.
  bool is_idle() const;

  // On the leader. `body` is as front_end_wire.h describes it.
  ErrorCode plan(std::string_view body, Proposer& proposer, Now now);
  std::string answer(std::string_view body, Now now);

 private:
  FrontEnd* addressee(std::string_view body) const;
  void update(Now now);

  ReplicaState& replica_;
  insight::Brakes& limits_;
  Random random_;
  std::vector<std::unique_ptr<FrontEndLink>> links_;
  std::deque<FrontEndLink*> syncs_;
  ServerState server_;
  // As the last zab::Serving announced them
  bool is_leading_ = false;
  ServerId leader_{-1};
  uint64_t services_ended_ = 0;
  bool is_exact_ = false;  // the server has caught up since its start or the last snapshot
};

}  // namespace paddock::replica
