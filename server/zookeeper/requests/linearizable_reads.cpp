#include "server/zookeeper/requests/linearizable_reads.h"

#include <algorithm>
#include <utility>

namespace paddock::zookeeper {
namespace {

using client::OpCode;
using Kind = WaitingRequest::Kind;

// Whether `header` is of the transaction that this request has become. The leader ends a silent session with
// cxid 0.
bool is_of(const WaitingRequest& request, const txn::TxnHeader& header) {
  const bool closes = header.type == static_cast<int32_t>(OpCode::close_session);
  return request.kind == Kind::write && request.asked.xid.value == header.cxid &&
         (!closes || request.asked.type == OpCode::close_session);
}

}  // namespace

void LinearizableReads::hold(ClientConnection& connection, const Asked& asked, std::string_view body) {
  const uint64_t round = host_.start_read_round();
  if (std::exchange(connection.linearizable_reads.round_, round) != round)
    waiting_.push_back({round, connection.id});
  reads_.enqueue(connection, asked, body, round);
}

void LinearizableReads::round_done(uint64_t round, Instant now) {
  while (!waiting_.empty() && waiting_.front().round <= round) {
    ClientConnection* const connection = clients_.find(waiting_.front().connection);
    waiting_.pop_front();
    if (connection == nullptr) continue;
    connection->prove_reads_before([round](const WaitingRequest& request) { return request.round > round; });
    reads_.serve_waiting(*connection, now);
  }
}

void LinearizableReads::before(const txn::TxnHeader& header, Instant now) {
  ClientConnection* const connection = clients_.serving(SessionId{header.session_id});
  if (connection == nullptr || connection->waiting().empty()) return;
  const auto& waiting = connection->waiting();
  if (waiting.front().kind != Kind::unproven) return;
  const auto write = std::ranges::find_if(waiting, [](const WaitingRequest& request) {
    return request.kind == Kind::write || request.kind == Kind::unanswered;
  });
  if (write == waiting.end() || !is_of(*write, header)) return;
  connection->prove_reads_before([&](const WaitingRequest& request) { return &request == &*write; });
  reads_.serve_waiting(*connection, now);
}

}  // namespace paddock::zookeeper
