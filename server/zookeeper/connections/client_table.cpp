#include "server/zookeeper/connections/client_table.h"

#include <algorithm>
#include <utility>

#include "protocol/base/check.h"

namespace paddock::zookeeper {

using Stage = ClientConnection::Stage;

void ClientTable::add(ConnectionId id, std::string_view address, WallTime now) {
  const bool added = by_id_.emplace(id, std::make_unique<ClientConnection>(id, address, now)).second;
  PADDOCK_CHECK(added, "connection {} connected twice", id.value);
}

ClientConnection* ClientTable::find(ConnectionId id) {
  if (ClientConnection* const recent = recent_by_id_.find(id)) return recent;
  const auto found = by_id_.find(id);
  if (found == by_id_.end()) return nullptr;
  return recent_by_id_.insert(id, found->second.get(), by_id_.size());
}

ClientConnection* ClientTable::serving(SessionId session) {
  const auto found = by_session_.find(session);
  return found == by_session_.end() ? nullptr : found->second;
}

void ClientTable::bind(ClientConnection& connection, SessionId session) {
  const bool bound = by_session_.emplace(session, &connection).second;
  PADDOCK_CHECK(bound, "session {:#x} is served by two connections", session.value);
  connection.session_ = session;
}

void ClientTable::push(ClientConnection& connection, WaitingRequest request) {
  count(connection, request);
  connection.waiting_.push_back(std::move(request));
}

void ClientTable::defer(ClientConnection& connection, const Asked& asked) {
  WaitingRequest request{WaitingRequest::Kind::past, asked, {}, {}};
  request.takes_long = true;
  count(connection, request);
  connection.waiting_.push_front(std::move(request));
}

ClientConnection* ClientTable::deferred(ConnectionId id) {
  ClientConnection* const connection = find(id);
  if (connection == nullptr || connection->waiting_.empty()) return nullptr;
  return connection->waiting_.front().kind == WaitingRequest::Kind::past ? connection : nullptr;
}

void ClientTable::count(ClientConnection& connection, const WaitingRequest& request) {
  ++counters_.outstanding;
  large_requests_.begin(request.asked.bytes);
  if (request.asked.xid.value > 0) ++connection.totals_.outstanding;
  if (request.kind == WaitingRequest::Kind::sync) ++connection.totals_.syncs;
  if (request.takes_long) ++connection.totals_.long_reads;
  if (request.asked.type == client::OpCode::ping) ++connection.totals_.pings;
  connection.totals_.bytes += request.asked.bytes;
  connection.totals_.promised_bytes += request.response_bytes;
  promised_bytes_ += request.response_bytes;
}

WaitingRequest ClientTable::pop(ClientConnection& connection) {
  PADDOCK_CHECK(!connection.waiting_.empty(), "connection {} has no request to answer", connection.id.value);
  WaitingRequest request = std::move(connection.waiting_.front());
  connection.waiting_.pop_front();
  uncount(connection, request);
  return request;
}

int32_t ClientTable::remove_pings(ClientConnection& connection) {
  if (connection.totals_.pings == 0) return 0;
  return static_cast<int32_t>(std::erase_if(connection.waiting_, [&](const WaitingRequest& request) {
    if (request.asked.type != client::OpCode::ping) return false;
    uncount(connection, request);
    return true;
  }));
}

void ClientTable::uncount(ClientConnection& connection, const WaitingRequest& request) {
  --counters_.outstanding;
  large_requests_.end(request.asked.bytes);
  if (request.asked.xid.value > 0) --connection.totals_.outstanding;
  if (request.takes_long) --connection.totals_.long_reads;
  if (request.asked.type == client::OpCode::ping) --connection.totals_.pings;
  connection.totals_.bytes -= request.asked.bytes;
  connection.totals_.promised_bytes -= request.response_bytes;
  promised_bytes_ -= request.response_bytes;
}

std::string& ClientTable::output(ClientConnection& connection) {
  if (!std::exchange(connection.is_due_, true)) {
    due_.push_back(connection.id);
    connection.output_.reserve(connection.last_output_size_);
  }
  return connection.output_;
}

void ClientTable::continue_stream(ClientConnection& connection) {
  if (std::exchange(connection.awaits_room_, false)) due_.push_back(connection.id);
}

void ClientTable::end(ClientConnection& connection) {
  if (connection.stage_ == Stage::closing) return;
  connection.stage_ = Stage::closing;
  if (connection.stream_) {
    connection.stream_.reset();
    drop_output(connection);
    continue_stream(connection);
  }
  const auto bound = by_session_.find(connection.session_);
  if (bound != by_session_.end() && bound->second == &connection) by_session_.erase(bound);
  watches_.drop_connection(connection.id);
  count_withheld(connection);
  counters_.outstanding -= static_cast<int64_t>(connection.waiting_.size());
  for (const WaitingRequest& request : connection.waiting_) large_requests_.end(request.asked.bytes);
  connection.waiting_.clear();
  promised_bytes_ -= std::exchange(connection.totals_, {}).promised_bytes;
}

void ClientTable::count_withheld(ClientConnection& connection) {
  withheld_watches_ -= connection.counted_withheld_;
  connection.counted_withheld_ = connection.stage_ == Stage::closing ? 0 : connection.withheld.size();
  withheld_watches_ += connection.counted_withheld_;
}

void ClientTable::drop_output(ClientConnection& connection) {
  std::string().swap(connection.output_);
  connection.shared = {};
  connection.event_bytes_ = 0;
  count_output(connection);
}

void ClientTable::close(ClientConnection& connection) {
  if (connection.stage_ == Stage::closing) return;
  end(connection);
  output(connection);
}

void ClientTable::close_served() {
  for_each([this](ClientConnection& connection) {
    if (connection.stage_ != Stage::fresh) close(connection);
  });
}

void ClientTable::drop(ConnectionId id) {
  const auto found = by_id_.find(id);
  if (found == by_id_.end()) return;
  end(*found->second);
  drop_output(*found->second);
  forget(id);
}

void ClientTable::forget(ConnectionId id) {
  recent_by_id_.erase(id);
  by_id_.erase(id);
}

// A client that stops reading gets no further piece, so its session is not renewed, and expires.
ClientOutput ClientTable::take_piece(ClientConnection& connection, int32_t valid_ms) {
  constexpr size_t kSmallestPiece = 32 << 10;
  ClientOutput output{connection.id, {}};
  connection.stream_->next_piece(connection.output_, connection.shared.parts,
                                 std::min(piece_bytes_, std::max(room_, kSmallestPiece)), output);
  output.valid_ms = valid_ms;
  output.is_partial = connection.awaits_room_ = !connection.stream_->is_done();
  if (output.is_partial) return output;
  output.event_bytes = connection.event_bytes_;
  connection.stream_.reset();
  drop_output(connection);
  connection.is_due_ = false;
  return output;
}

ClientOutput ClientTable::take_output(ClientConnection& connection, std::optional<int32_t> valid_ms) {
  if (connection.stream_) return take_piece(connection, valid_ms.value_or(0));
  if (!valid_ms) drop_output(connection);
  connection.last_output_size_ = connection.output_.size();
  connection.is_due_ = false;
  ClientOutput output{connection.id, std::exchange(connection.output_, {}),
                      connection.stage_ == Stage::closing, std::exchange(connection.event_bytes_, 0),
                      valid_ms.value_or(0)};
  if (connection.shared.bytes > 0) output.shared = std::exchange(connection.shared, {}).parts;
  count_output(connection);
  output.reset = output.close && (connection.is_cut_off || !valid_ms);
  if (output.close) forget(output.connection);
  return output;
}

}  // namespace paddock::zookeeper
