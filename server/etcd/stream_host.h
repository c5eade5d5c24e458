// StreamHost: the service's interface for the two methods that stream requests, Watch and LeaseKeepAlive.
#pragma once

#include <cstddef>
#include <string_view>

#include "server/etcd/extension.h"
#include "server/etcd/stats.h"
#include "server/insight/sample.h"

namespace paddock::etcd {

class StreamHost : public ExtensionHost {
 public:
  // Whether the requests of clients, or those of extensions, can be answered now.
  virtual bool can_serve() const = 0;
  virtual bool can_serve_extensions() const = 0;
  // Checks the permissions for one request of the stream. Requires: can_serve().
  virtual Error authorize(CallId call, const Request& request) = 0;
  // Reports a request or a delivery to the load statistics.
  virtual void observe(CallId call, std::string_view key, insight::Kind kind, size_t bytes) = 0;
  // The last measurement, with what calls and watchers have taken or freed since.
  virtual MemoryUse memory() const = 0;
  // Has the host log and count a refusal for lack of memory. Call it before the call ends.
  virtual void note_refusal(CallId call) = 0;

 protected:
  ~StreamHost() = default;
};

// The leader is an Apache ZooKeeper server, or it is reached through a follower.
inline bool has_foreign_leader(const replica::ServerState& server) {
  return server.has_leader && !server.can_submit;
}

// The answer to a request that needs the leader, if the leader does not serve the etcd API.
inline Outcome unsupported_leader() {
  return {
      Error::no_leader,
      "etcdserver: the leader of this ensemble cannot process etcd requests; it is Apache ZooKeeper or an "
      "earlier version of Paddock, or this observer is not connected to it directly"};
}

}  // namespace paddock::etcd
