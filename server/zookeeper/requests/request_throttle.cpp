#include "server/zookeeper/requests/request_throttle.h"

#include <unordered_set>
#include <utility>

#include "server/zookeeper/connections/request_summary.h"

namespace paddock::zookeeper {

using client::OpCode;
using Stage = ClientConnection::Stage;

bool RequestThrottle::has_room() const {
  return options_.max_requests <= 0 || counters_.outstanding < options_.max_requests;
}

bool RequestThrottle::request(ClientConnection& connection, std::string_view frame, Now now) {
  if (held_.empty() && has_room()) return requests_.request(connection, frame, now, now.monotonic);
  const auto head = RequestHead::of(frame);
  if (!head) return false;
  if (client::kind_of(head->type) == client::OpKind::connection) {
    return requests_.request(connection, frame, now, now.monotonic);
  }
  hold(connection, *head, frame, now);
  return true;
}

void RequestThrottle::hold(ClientConnection& connection, const RequestHead& head, std::string_view frame,
                           Now now) {
  requests_.heard(connection, now);
  if (head.xid.value > 0) ++connection.counted;
  if (head.type == OpCode::ping) pings_.insert(connection.id);
  ++counters_.throttle_waits;
  large_requests_.begin(static_cast<int64_t>(frame.size()));
  held_.push_back({connection.id, head, std::string(frame), now.monotonic});
}

bool RequestThrottle::let_go(Now now) {
  bool any = false;
  std::unordered_set<ConnectionId> blocked;  // by backpressure, which must not delay other clients' reads
  for (auto next = held_.begin(); next != held_.end() && has_room();) {
    ClientConnection* connection = clients_.find(next->connection);
    const bool alive = connection && connection->stage == Stage::established;
    if (alive && requests_.must_wait(*connection, next->head.type, next->frame.size()))
      blocked.insert(next->connection);
    if (alive && (is_occupied(*connection) || blocked.contains(next->connection))) {
      ++next;
      continue;
    }
    const Held held = std::move(*next);
    next = held_.erase(next);
    if (held.head.type == OpCode::ping) pings_.erase(pings_.find(held.connection));
    any = true;
    large_requests_.end(static_cast<int64_t>(held.frame.size()));
    if (alive) {
      begin(*connection, held, now);
    } else {
      ++counters_.stale_dropped;
    }
  }
  return any;
}

int32_t RequestThrottle::remove_pings(const ClientConnection& connection) {
  if (pings_.erase(connection.id) == 0) return 0;
  return static_cast<int32_t>(std::erase_if(held_, [&](const Held& held) {
    if (held.connection != connection.id || held.head.type != OpCode::ping) return false;
    large_requests_.end(static_cast<int64_t>(held.frame.size()));
    return true;
  }));
}

// As in ZooKeeper, closeSession and ping are never refused. A refused setWatches would lose its watches
// unnoticed.
void RequestThrottle::begin(ClientConnection& connection, const Held& held, Now now) {
  if (held.head.xid.value > 0) --connection.counted;
  const int64_t waited_ms = now.monotonic.ms() - held.arrived.ms();
  const OpCode type = held.head.type;
  if (options_.drops_late && type != OpCode::close_session && waited_ms > connection.timeout_ms) {
    ++counters_.stale_dropped;
    return clients_.close(connection);
  }
  const bool may_be_refused =
      type != OpCode::close_session && type != OpCode::ping && !restores_watches(type);
  if (may_be_refused && options_.wait_ms > 0 && waited_ms > options_.wait_ms) {
    ++counters_.throttled_ops;
    const auto bytes = static_cast<int64_t>(held.frame.size());
    const Asked asked{held.head.xid, type, held.arrived, bytes};
    return requests_.turn_away(connection, asked, ErrorCode::throttled_op, now);
  }
  if (!requests_.request(connection, held.frame, now, held.arrived)) clients_.close(connection);
}

void RequestThrottle::disconnected(ClientConnection& connection, Now now) {
  if (connection.stage != Stage::established) return;
  for (const Held& held : held_) {
    if (held.connection != connection.id || held.head.type != OpCode::close_session) continue;
    return requests_.end_session(connection, held.head.xid, now);
  }
}

}  // namespace paddock::zookeeper
