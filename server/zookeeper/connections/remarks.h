// Remarks collects the events for the operator's log, and counts those that have a metric.
//
// Owner: Service. Threads: the loop thread.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "server/zookeeper/connections/client_connection.h"

namespace paddock::zookeeper {

class Remarks {
 public:
  // `counters` must outlive it.
  explicit Remarks(ServerCounters& counters) : counters_(counters) {}

  void add(Remark remark) { remarks_.push_back(std::move(remark)); }
  void refused(ClientRefused::Why why, std::string detail, const ClientConnection& connection) {
    ++counters_.refused.at(static_cast<size_t>(why));
    add(ClientRefused{why, std::move(detail), connection.address()});
  }
  // `connection` is null if the session has none on this server.
  void expired(SessionId session, const ClientConnection* connection) {
    ++counters_.stale_sessions_expired;
    add(SessionExpired{session, connection == nullptr ? "" : connection->address()});
  }
  // The connections of one batch share a remark for each reason.
  void failover_closed(std::string_view reason) {
    ++counters_.failover.connections_closed;
    for (Remark& remark : remarks_) {
      auto* const closed = std::get_if<FailoverClosed>(&remark);
      if (closed != nullptr && closed->reason == reason) return void(++closed->connections);
    }
    add(FailoverClosed{reason, 1});
  }
  std::vector<Remark> take() { return std::exchange(remarks_, {}); }

 private:
  ServerCounters& counters_;
  std::vector<Remark> remarks_;
};

}  // namespace paddock::zookeeper
