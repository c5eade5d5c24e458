// ClientTable: the connections of this server, whose output is due, and which of them serves which session.
//
// Invariant: a session has at most one connection that is not closing.
#pragma once

#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "protocol/base/id_cache.h"
#include "server/replica/clients/client_connection.h"
#include "server/replica/replica.h"

namespace paddock::replica {

class ClientTable {
 public:
  // All must outlive the table.
  ClientTable(ServerCounters& counters, znode::Watches& watches, LargeRequests& large_requests)
      : counters_(counters), watches_(watches), large_requests_(large_requests) {}

  void add(ConnectionId id, std::string_view address, WallTime now);
  // Null once it is gone.
  ClientConnection* find(ConnectionId id);
  void prefetch(ConnectionId id) const { prefetch_object(recent_by_id_.find(id)); }
  // Null if no connection that is not closing serves it.
  ClientConnection* serving(SessionId session);
  size_t served() const { return by_session_.size(); }
  // Requires: nobody serves `session`.
  void bind(ClientConnection& connection, SessionId session);

  void push(ClientConnection& connection, WaitingRequest request);
  // In front of all that wait.
  void push_front(ClientConnection& connection, WaitingRequest request);
  // Requires: something waits.
  WaitingRequest pop(ClientConnection& connection);

  // Where to append output; it will be in the next take_outputs().
  std::string& output(ClientConnection& connection);
  // No more requests and no more replies; what is in its output still goes out.
  void close(ClientConnection& connection);
  // All but those that have not asked for a session yet.
  void close_served();
  // The other side is gone: forgets the connection and its output.
  void drop(ConnectionId id);
  // `backed_ms`: so long ago it was certain last that nobody else led. Sessions for which that is too long
  // get nothing now: what they are owed waits, and goes with their connection if that is to be closed.
  std::vector<ClientOutput> take_outputs(int64_t backed_ms);
  // Beyond what waits.
  bool anything_due() const { return due_.size() > held_; }

  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const auto& [id, connection] : by_id_) visit(*connection);
  }
  template <class Visit>
  void for_each(Visit&& visit) {
    for (auto& [id, connection] : by_id_) visit(*connection);
  }

 private:
  void count(ClientConnection& connection, const WaitingRequest& request);
  void end(ClientConnection& connection);
  void forget(ConnectionId id);

  ServerCounters& counters_;
  znode::Watches& watches_;
  LargeRequests& large_requests_;
  std::unordered_map<ConnectionId, std::unique_ptr<ClientConnection>> by_id_;
  std::unordered_map<SessionId, ClientConnection*> by_session_;
  IdCache<ConnectionId, ClientConnection> recent_by_id_;
  IdCache<SessionId, ClientConnection> recent_by_session_;
  std::vector<ConnectionId> due_;
  size_t held_ = 0;  // the first of them: they wait for this server to be backed
};

}  // namespace paddock::replica
