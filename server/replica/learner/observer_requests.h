// ObserverRequests forwards to the leader what the observers of a follower send, as this server's own. The
// answer about a resumed session is routed back by Revalidation, and that of a sync by the engine.
//
// Owner: LearnerRole. Threads: the loop thread.
//
// Invariants
// 1. A packet for which the leader would close this server's link closes the observer's link instead.
// 2. Requests and answers keep their order, across all observers and this server.
#pragma once

#include "protocol/base/time.h"
#include "server/replica/learner/revalidation.h"
#include "server/replica/learner/session_sources.h"
#include "server/replica/learner/touches.h"
#include "server/zab/engine.h"
#include "server/zab/ready.h"

namespace paddock::replica {

class ObserverRequests {
 public:
  // All must outlive it.
  ObserverRequests(zab::Engine& engine, Touches& touches, Revalidation& revalidation, SessionSources& sources)
      : engine_(engine), touches_(touches), revalidation_(revalidation), sources_(sources) {}

  void take(const zab::FromLearner& packet, Now now);

 private:
  // False: the packet is malformed.
  [[nodiscard]] bool pass_on(const zab::FromLearner& packet);
  [[nodiscard]] bool request(const zab::FromLearner& packet);
  [[nodiscard]] bool revalidate(const zab::FromLearner& packet);
  [[nodiscard]] bool touch(const zab::FromLearner& packet);

  zab::Engine& engine_;
  Touches& touches_;
  Revalidation& revalidation_;
  SessionSources& sources_;
};

}  // namespace paddock::replica
