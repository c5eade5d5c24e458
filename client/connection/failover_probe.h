// FailoverProbe decides whether a client should leave a server whose host has stopped acknowledging. Leaving
// puts every write in flight in doubt, so it is only worthwhile if a server can be reached.
//
// The probe works in rounds. Each round opens a new connection to every server, the client's own included,
// and asks the others for `srvr`, which ZooKeeper always allows. The client should leave if
// - another server reports that it serves, and its own server does not accept a connection as quickly; or
// - its own server accepts a connection, but the old one stays silent although TCP has had the time to
//   retransmit. A NAT has then lost the connection, or the name has another address.
//
// Owner: Link. Thread rule: the transports' executor. Destroying the probe closes its connections.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "client/transport.h"

namespace paddock::client {

// True if this response to `srvr` comes from a server with a quorum.
bool reports_service(std::string_view response);

class FailoverProbe {
 public:
  using NewTransport = std::function<std::shared_ptr<Transport>()>;

  // The connection to `own` has been silent for `silent_ms` at `now`.
  FailoverProbe(NewTransport new_transport, HostPort own, int64_t silent_ms, Instant now);
  ~FailoverProbe();
  FailoverProbe(const FailoverProbe&) = delete;
  FailoverProbe& operator=(const FailoverProbe&) = delete;

  // Call it about every 100 ms while the connection is silent. `servers` is the client's current list.
  bool should_leave(const std::vector<HostPort>& servers, Instant now);

 private:
  struct Query;

  void begin_round(const std::vector<HostPort>& servers, Instant now);
  void ask(const HostPort& server);
  void end_round();

  const NewTransport new_transport_;
  const HostPort own_;
  const Instant silent_since_;
  std::vector<std::shared_ptr<Query>> queries_;
  Instant round_began_;
  int64_t round_ms_ = 0;  // the length of the current round
  bool own_is_reachable_ = false;
  std::optional<Instant> leave_at_;
};

}  // namespace paddock::client
