// BrakeQueue: the requests that an operator's limits (server/insight/brakes.h) or a full write window
// (write_window.h) hold back. It stands in front of everything else that a request meets. A client over a
// limit is not refused but slowed down: its requests wait here, and when many wait the server does not read
// its connection.
//
// Owner: Replica. The host calls let_go() every kBrakeStepMs while something is held.
//
// Invariants
// 1. The requests of a connection go on in their order: one that no limit is about waits, too, behind one
//    that is.
// 2. A ping is answered at once, and sessions neither expire nor lose their connection by a limit: of each
//    connection one request goes on in a quarter of its session's timeout, whatever the limits say.
// 3. A session is renewed when bytes of its client arrive, not when a delayed request proceeds. A client that
//    is silent for its timeout is closed. Its requests stop earlier, because some libraries (kazoo up to 2.8)
//    send a ping only after they have received nothing for a third of the timeout.
// 4. Operators' tools are never held back by a limit: they are what removes it.
// 5. No write is forced through a full window. Instead, a client that waits for the ensemble gets a ping
//    response when it is heard and has received no response for a quarter of its timeout.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>

#include "server/insight/brakes.h"
#include "server/replica/limits/request_throttle.h"
#include "server/replica/limits/write_window.h"
#include "server/replica/replica_state.h"
#include "server/replica/requests/request_path.h"

namespace paddock::replica {

class BrakeQueue {
 public:
  // All must outlive it. `next`: where requests go on.
  BrakeQueue(ReplicaState& replica, RequestPath& requests, RequestThrottle& next)
      : replica_(replica), requests_(requests), next_(next) {}

  // As RequestPath::request(), now or later.
  bool request(ClientConnection& connection, std::string_view frame, Now now) {
    const bool is_quiet = now.monotonic >= connection.counters.last_response.plus_ms(connection.timeout_ms / 12);
    if (is_quiet && keep_alive(connection, frame, now)) return true;
    if (brakes_.empty() && queues_.empty() && !is_window_full(replica_))
      return next_.request(connection, frame, now);
    return weigh(connection, frame, now);
  }
  // The connection is not to be read.
  static bool is_full(const ClientConnection& connection) { return connection.is_braked_full; }
  bool is_holding() const { return !queues_.empty(); }
  void let_go(Now now);
  // Called after each batch of commits. Returns true if writes that waited for the window may have proceeded.
  bool resume(Now now);
  // The connection has waited long for the ensemble, and the ensemble makes progress.
  bool is_kept_waiting(const ClientConnection& connection, Instant now) const;
  // The server ends: nothing is held back from now on.
  void release(Now now) {
    released_ = true;
    let_go(now);
  }
  // See Replica::client_backlog().
  void backlog(ClientConnection& connection, bool heard, bool remains, Now now);
  // The other side of the connection is gone.
  void disconnected(ClientConnection& connection, Now now);

  insight::Brakes& brakes() { return brakes_; }
  const insight::Brakes& brakes() const { return brakes_; }

 private:
  static constexpr int64_t kMostRequests = 100;
  static constexpr int64_t kMostBytes = 256 << 10;

  struct Held {
    RequestHead head;
    std::string frame;
    insight::Brakes::Ids ids;
    Instant arrived;
  };
  struct Queue {
    std::deque<Held> held;
    Instant went_on;  // the last request that did; or when the first one began to wait
  };

  bool weigh(ClientConnection& connection, std::string_view frame, Now now);
  static bool lacks_responses(const ClientConnection& connection, Instant now) {
    return now >= connection.counters.last_response.plus_ms(connection.timeout_ms / 4);
  }
  bool has_waited(const ClientConnection& connection, int64_t wait_ms, Instant now) const;
  // Returns true if the frame is a ping and has been answered.
  bool keep_alive(ClientConnection& connection, std::string_view frame, Now now);
  bool must_wait(const ClientConnection& connection, const RequestHead& head, size_t frame_bytes);
  static void note_held(ClientConnection& connection, int64_t requests, int64_t bytes) {
    connection.braked += requests;
    connection.braked_bytes += bytes;
    connection.is_braked_full = connection.braked >= kMostRequests || connection.braked_bytes >= kMostBytes;
  }
  static bool is_asked_for_ping(const ClientConnection& connection, Instant now);
  void hold(ClientConnection& connection, const RequestHead& head, std::string_view frame,
            insight::Brakes::Ids ids, Now now);
  void answer_ping(ClientConnection& connection, Now now);
  bool pass(ClientConnection& connection, std::string_view frame, const insight::Brakes::Ids& ids, Now now);
  bool may_go(const ClientConnection& connection, const Queue& queue, Now now);
  Held take_first(ClientConnection* connection, Queue& queue, Instant now);
  // False: nothing goes on now.
  bool let_one_go(ClientConnection& connection, Queue& queue, Now now);
  void forget(ClientConnection* connection, Queue& queue, Instant now);

  ReplicaState& replica_;
  RequestPath& requests_;
  RequestThrottle& next_;
  insight::Brakes brakes_;
  std::unordered_map<ConnectionId, Queue> queues_;  // none is empty
  std::deque<ConnectionId> turns_;                  // of each: who comes first when something may go on
  bool released_ = false;
  bool awaits_window_ = false;  // the first request of some queue does
  Zxid applied_;
  Instant applied_at_;  // when `applied_` last changed
  uint64_t services_ended_ = 0;
  Instant served_since_;  // in the current role
};

}  // namespace paddock::replica
