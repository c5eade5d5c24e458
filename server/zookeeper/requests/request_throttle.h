// RequestThrottle limits the number of requests in progress (ZooKeeper's request_throttle_*). Further
// requests wait here in their order of arrival. A request that has waited too long gets THROTTLEDOP, or
// closes its connection.
//
// Unlike ZooKeeper's RequestThrottler, it never sleeps (request_throttle_stall_time). Connect requests and
// authentication do not wait.
//
// Owner: Service. Threads: the loop thread.
//
// Invariants
// 1. The requests of a connection proceed in their order. KeepAlive may answer a ping earlier.
// 2. A request renews its session when it arrives.
// 3. A closeSession is submitted even if its connection has gone.
#pragma once

#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <unordered_set>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "server/zookeeper/requests/request_path.h"

namespace paddock::zookeeper {

class RequestThrottle {
 public:
  // All must outlive the throttle.
  RequestThrottle(const RequestThrottleOptions& options, RequestPath& requests, ClientTable& clients,
                  LargeRequests& large_requests, ServerCounters& counters)
      : options_(options),
        requests_(requests),
        clients_(clients),
        large_requests_(large_requests),
        counters_(counters) {}

  // As RequestPath::request(), now or later.
  bool request(ClientConnection& connection, std::string_view frame, Now now);
  // Starts the requests that may proceed. False: there were none.
  bool let_go(Now now);
  void disconnected(ClientConnection& connection, Now now);
  // Removes the connection's waiting pings, and returns how many the caller must now answer.
  int32_t remove_pings(const ClientConnection& connection);
  size_t held() const { return held_.size(); }

 private:
  struct Held {
    ConnectionId connection;
    RequestHead head;
    std::string frame;
    Instant arrived;
  };
  bool has_room() const;
  void hold(ClientConnection& connection, const RequestHead& head, std::string_view frame, Now now);
  void begin(ClientConnection& connection, const Held& held, Now now);

  const RequestThrottleOptions& options_;
  RequestPath& requests_;
  ClientTable& clients_;
  LargeRequests& large_requests_;
  ServerCounters& counters_;
  std::list<Held> held_;
  std::unordered_multiset<ConnectionId> pings_;  // the connection of each ping in `held_`
};

}  // namespace paddock::zookeeper
