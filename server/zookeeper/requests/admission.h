// Admission decides whether a request may proceed now. Two things delay it: an operator's rate limit
// (server/insight/brakes.h), and the replica's write window (rule "writers wait for a quorum").
//
// Owner: Service. Threads: the loop thread. DelayQueue holds the requests that it delays.
//
// Invariants
// 1. No write is forced through a full window.
// 2. No rate limit costs a client its connection: each connection gets one request through in a quarter of
//    its session timeout.
// 3. Under a rate limit, the requests of a silent client stop. Some libraries (kazoo up to 2.8) send a ping
//    only after they have received nothing for a third of the timeout.
// 4. No rate limit delays the web console, or an operator's tool that has the right to remove it.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/insight/brakes.h"
#include "server/zookeeper/requests/request_path.h"

namespace paddock::zookeeper {

class Admission {
 public:
  struct Ticket {
    RequestHead head;
    int64_t bytes = 0;
    insight::Brakes::Ids limits;  // that apply to the request
  };

  // All must outlive it.
  Admission(replica::SessionHost& host, const RequestPath& requests, ServerCounters& counters)
      : host_(host), requests_(requests), counters_(counters), limits_(host.activity().limits) {}

  // True: every request may proceed, and needs no ticket.
  bool is_open() const { return limits_.empty() && host_.has_room(SIZE_MAX); }
  bool has_rate_limits() const { return !limits_.empty(); }
  Ticket ticket_for(ClientConnection& connection, const RequestHead& head, std::string_view frame);

  // For a request that has just arrived. False: it waits until end_wait().
  bool admit(const ClientConnection& connection, const Ticket& ticket, Instant now);
  // Whether the write window delays the request.
  bool lacks_room(const ClientConnection& connection, const Ticket& ticket);
  // For the oldest waiting request of a connection. `stalled_since`: none of its requests has proceeded
  // since. Requires: !lacks_room().
  bool admit_waiting(const ClientConnection& connection, const Ticket& ticket, Instant stalled_since,
                     Instant now);
  void end_wait(const Ticket& ticket, int64_t waited_ms) { limits_.waited(ticket.limits, waited_ms); }
  void charge_response(const Ticket& ticket, int64_t bytes) { limits_.charge(ticket.limits, bytes); }

  void tick(Instant now) { limits_.tick(now); }
  // Returns true once when the window has room again after it has delayed a write.
  bool take_reopened();
  // The server is shutting down, so no rate limit applies any more.
  void lift_rate_limits() { are_limits_lifted_ = true; }

 private:
  replica::SessionHost& host_;
  const RequestPath& requests_;
  ServerCounters& counters_;
  insight::Brakes& limits_;
  bool are_limits_lifted_ = false;
  bool awaits_window_ = false;
};

}  // namespace paddock::zookeeper
