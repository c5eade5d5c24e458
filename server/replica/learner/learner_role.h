// LearnerRole: the work of a follower or an observer. It forwards requests to the leader at once
// (docs/protocol/quorum.md 8.2), and collects the touches of sessions. A follower does the same for its
// observers.
//
// Owner: Core. Threads: the loop thread.
#pragma once

#include <cstdint>
#include <optional>

#include "protocol/base/bytes_pool.h"
#include "server/replica/learner/observer_requests.h"
#include "server/replica/learner/revalidation.h"
#include "server/replica/learner/session_sources.h"
#include "server/replica/learner/touches.h"
#include "server/replica/pending/pending_requests.h"
#include "server/zab/engine.h"

namespace paddock::replica {

// Encodes the fields of a REQUEST. It reuses the last encoding of identities, which rarely change.
class RequestEncoder {
 public:
  Bytes data_of(const Request& request);
  // Empty stands for null. Valid until the next call.
  const Bytes& authinfo_of(const Request& request);

 private:
  BytesPool pool_;
  SharedIdentities identities_;
  Bytes authinfo_;
};

class LearnerRole final : public Route {
 public:
  // `engine` and `state` must outlive the role.
  LearnerRole(zab::Engine& engine, const znode::State& state, bool is_observer_master)
      : engine_(engine), sources_(state, is_observer_master) {}

  void stop();
  Bytes send(const Request& request, Now now) override;
  void from_observer(const zab::FromLearner& packet, Now now) { observers_.take(packet, now); }

  void touch(SessionId session, int32_t timeout_ms) { touches_.touch(session, timeout_ms); }
  // Reports the touches since the last PING.
  void answer_ping(Zxid zxid);
  // Asks the leader whether the session is alive, and moves it to this server.
  void revalidate(uint64_t tag, SessionId session, int32_t timeout_ms);
  struct Revalidated {
    uint64_t tag = 0;
    bool is_alive = false;
  };
  // Takes the leader's answer. Nothing: it is for an observer, or nobody has asked.
  std::optional<Revalidated> revalidated(const Bytes& data);
  void session_ended(SessionId session) { sources_.ended(session); }
  bool idle() const { return revalidation_.idle(); }

 private:
  zab::Engine& engine_;
  Touches touches_;
  RequestEncoder encoder_;
  Revalidation revalidation_;
  SessionSources sources_;
  ObserverRequests observers_{engine_, touches_, revalidation_, sources_};
};

}  // namespace paddock::replica
