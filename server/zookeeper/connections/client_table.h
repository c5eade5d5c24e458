// ClientTable: the connections of this server, their sessions, and their unsent output.
//
// Owner: Service. Threads: the loop thread.
//
// Invariant: a session has at most one connection that is not closing.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "protocol/base/id_cache.h"
#include "server/zookeeper/api/output.h"
#include "server/zookeeper/connections/client_connection.h"
#include "server/zookeeper/connections/large_requests.h"
#include "znode/watches/watches.h"

namespace paddock::zookeeper {

class ClientTable {
 public:
  // All must outlive the table.
  ClientTable(ServerCounters& counters, znode::Watches& watches, LargeRequests& large_requests,
              size_t piece_bytes)
      : counters_(counters), watches_(watches), large_requests_(large_requests), piece_bytes_(piece_bytes) {}

  void add(ConnectionId id, std::string_view address, WallTime now);
  // Null once it is gone.
  ClientConnection* find(ConnectionId id);
  // Null also if it is closing.
  ClientConnection* find_open(ConnectionId id) {
    ClientConnection* const connection = find(id);
    return connection != nullptr && connection->stage_ != ClientConnection::Stage::closing ? connection
                                                                                           : nullptr;
  }
  void prefetch(ConnectionId id) const { prefetch_object(recent_by_id_.find(id)); }
  // Null if no connection that is not closing serves it.
  ClientConnection* serving(SessionId session);
  size_t served() const { return by_session_.size(); }
  // Requires: nobody serves `session`.
  void bind(ClientConnection& connection, SessionId session);

  void push(ClientConnection& connection, WaitingRequest request);
  // The request that is being served waits for the host. Later requests stay behind it.
  void defer(ClientConnection& connection, const Asked& asked);
  // The connection, if such a request is the head of its queue.
  ClientConnection* deferred(ConnectionId id);
  // Requires: something waits.
  WaitingRequest pop(ClientConnection& connection);
  // Takes the pings out of the queue, and returns their number.
  int32_t remove_pings(ClientConnection& connection);

  // Appends the watch events that the connection has yet to get. It must precede each response and each use
  // of the connection's watches.
  void catch_up(const ClientConnection& connection) { watches_.catch_up(connection.id); }
  // Call it after the connection's withheld events have changed. Each stands for a watch.
  void count_withheld(ClientConnection& connection);
  size_t withheld_watches() const { return withheld_watches_; }
  // Where to append output; it will be in the next take_outputs().
  std::string& output(ClientConnection& connection);
  // Call it after the connection's output has grown or shrunk.
  void count_output(ClientConnection& connection) {
    output_bytes_ += connection.output_.size() - connection.counted_output_;
    connection.counted_output_ = connection.output_.size();
  }
  // The memory of all output that has not been taken, and of the responses that queued reads will get.
  size_t held_bytes() const { return output_bytes_ + promised_bytes_; }
  size_t promised_bytes() const { return promised_bytes_; }
  // As Service::set_response_room().
  void set_room(size_t bytes) { room_ = bytes; }
  size_t room() const { return room_; }
  // As Service::limit_changed_values().
  void set_max_changed_bytes(size_t bytes) { max_changed_bytes_ = bytes; }
  size_t max_changed_bytes() const { return max_changed_bytes_; }
  // The next piece of its stream will be in the next take_outputs().
  void continue_stream(ClientConnection& connection);
  // Ends its requests and responses. Existing output is still sent, unless it is being streamed.
  void close(ClientConnection& connection);
  // Closes the connection of a session, if it has one.
  void close(SessionId session) {
    if (ClientConnection* const connection = serving(session)) close(*connection);
  }
  // Closes all that have asked for a session.
  void close_served();
  // The other side is gone: forgets the connection and its output.
  void drop(ConnectionId id);
  // `may_send(connection)` returns ClientOutput::valid_ms, or nothing if the output must wait. Output that
  // waits is dropped when its connection closes. `may_send` may close the connection that it is given.
  template <class MaySend>
  std::vector<ClientOutput> take_outputs(const MaySend& may_send) {
    std::vector<ClientOutput> outputs;
    outputs.reserve(due_.size());
    held_ = 0;
    for (const ConnectionId id : due_) {
      ClientConnection* const connection = find(id);
      if (connection == nullptr) continue;
      const std::optional<int32_t> valid_ms = may_send(*connection);
      if (valid_ms || connection->stage_ == ClientConnection::Stage::closing) {
        outputs.push_back(take_output(*connection, valid_ms));
      } else {
        due_[held_++] = id;
      }
    }
    due_.resize(held_);
    return outputs;
  }
  // Not counting output that must wait.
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
  void uncount(ClientConnection& connection, const WaitingRequest& request);
  void end(ClientConnection& connection);
  void forget(ConnectionId id);
  void drop_output(ClientConnection& connection);
  ClientOutput take_output(ClientConnection& connection, std::optional<int32_t> valid_ms);
  ClientOutput take_piece(ClientConnection& connection, int32_t valid_ms);

  ServerCounters& counters_;
  znode::Watches& watches_;
  LargeRequests& large_requests_;
  const size_t piece_bytes_;
  std::unordered_map<ConnectionId, std::unique_ptr<ClientConnection>> by_id_;
  boost::unordered_flat_map<SessionId, ClientConnection*, std::hash<SessionId>> by_session_;
  IdCache<ConnectionId, ClientConnection> recent_by_id_;
  size_t output_bytes_ = 0;
  size_t promised_bytes_ = 0;
  size_t withheld_watches_ = 0;
  size_t room_ = SIZE_MAX;
  size_t max_changed_bytes_ = SIZE_MAX;
  std::vector<ConnectionId> due_;
  size_t held_ = 0;  // the first of them: their output may not be sent yet
};

}  // namespace paddock::zookeeper
