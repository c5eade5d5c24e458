#include "server/zookeeper/requests/failover.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/base/check.h"
#include "server/zookeeper/sessions/session_claim.h"

namespace paddock::zookeeper {

using client::OpCode;

namespace {

constexpr const char* kNoLeader = "this server has found no leader within 2 s";
// A transfer takes about five round trips, and the voters give up on a successor only after 3 s. A quorum has
// just responded, so the clients would not be better off with another server.
constexpr int64_t kTransferMs = 5000;
constexpr const char* kNoSuccessor = "this server has found no leader within 5 s of a leadership transfer";
constexpr const char* kSessionMoved = "the session has ended or has moved to another server";

bool is_held(const ClientConnection& connection) {
  return connection.stage() == ClientConnection::Stage::joining ||
         connection.stage() == ClientConnection::Stage::established;
}

}  // namespace

// --- Waiting

void Failover::begin(bool is_transfer, Now now) {
  PADDOCK_CHECK(!in_progress(), "a failover begins during another one");
  began_ = next_deadline_ = now.monotonic;
  limit_ = is_transfer ? Deadline{began_->plus_ms(kTransferMs), kNoSuccessor}
                       : Deadline{began_->plus_ms(kElectionMs), kNoLeader};
  backed_at_ = parts_.host.backed_at();
  had_proofs_ = parts_.host.server().syncs_are_proof;
  parts_.clients.for_each([this](ClientConnection& connection) {
    if (!is_held(connection)) return;
    ++parts_.stats.connections_held;
    // The next leader does not know which server owns the session, so it would accept this connection.
    if (connection.may_have_moved) close(connection, kSessionMoved);
  });
  close_overdue(now.monotonic.plus_ms(parts_.host.settings().tick_pace_ms));
}

void Failover::applied(const txn::TxnHeader& header, std::optional<uint64_t> tag) {
  const SessionId session{header.session_id};
  if (tag) {
    if (connection_of(*tag, session, Xid{header.cxid}, static_cast<OpCode>(header.type)) != nullptr)
      ++parts_.stats.writes_answered;
    return;
  }
  moved_.insert(session);
  if (ClientConnection* const connection = parts_.clients.serving(session)) close(*connection, kSessionMoved);
}

bool Failover::tick(Now now) {
  if (!in_progress()) return true;
  const Instant next_tick = now.monotonic.plus_ms(parts_.host.settings().tick_pace_ms);
  if (next_tick <= limit_.at) return close_overdue(next_tick), true;
  abort(limit_.reason);
  return false;
}

void Failover::close_overdue(Instant at) {
  if (at < next_deadline_) return;
  next_deadline_ = limit_.at;
  parts_.clients.for_each([&](ClientConnection& connection) {
    if (!is_held(connection)) return;
    const Deadline deadline = deadline_of(connection);
    if (at > deadline.at) return close(connection, deadline.reason);
    next_deadline_ = std::min(next_deadline_, deadline.at);
  });
}

// The second limit applies to a server that was paused or cut off before its role ended. After a full timeout
// without confirmation, another leader may have expired the session.
Failover::Deadline Failover::deadline_of(const ClientConnection& connection) const {
  const int64_t third_ms = connection.timeout_ms() / 3;
  const Instant end = std::min(limit_.at, began_->plus_ms(third_ms));
  if (backed_at_ && backed_at_->plus_ms(2 * third_ms) < end) {
    return {backed_at_->plus_ms(2 * third_ms),
            "no quorum has confirmed the old leader for two thirds of the session timeout"};
  }
  return {end, end < limit_.at ? "the election has taken a third of the session timeout" : limit_.reason};
}

void Failover::close(ClientConnection& connection, const char* reason) {
  parts_.clients.close(connection);
  parts_.remarks.failover_closed(reason);
}

void Failover::abort(const char* reason) {
  if (!std::exchange(began_, std::nullopt)) return;
  parts_.clients.for_each([&](ClientConnection& connection) {
    if (is_held(connection)) close(connection, reason);
  });
  if (parts_.audit != nullptr) parts_.audit->forget();
  parts_.host.forget_requests();
  moved_.clear();
}

// --- The next role

void Failover::role_began(const replica::RoleChange& change, Now now) {
  const bool has_proofs = parts_.host.server().syncs_are_proof;
  // Apache ZooKeeper's leader, and any leader behind an observer master, still attributes the sessions to the
  // link that was lost. It would reject their next writes.
  if (!change.is_new_leader && change.is_same_epoch && !has_proofs)
    return abort("this server has rejoined a leader that does not transfer sessions to a new link");
  close_overdue(now.monotonic);
  if (!had_proofs_ || has_proofs) return;
  // The C++ client learns once per connection that a sync makes a read linearizable. If that stops being
  // true, it has to repeat a read, and would set the read's watch twice.
  parts_.clients.for_each([this](ClientConnection& connection) {
    if (is_held(connection) && connection.asks_for_proofs)
      close(connection, "syncs no longer make reads linearizable under the new leader");
  });
}

// A claim and the upgrade of a local session have no connection of their own, but the session's later
// requests depend on them.
ClientConnection* Failover::connection_of(uint64_t tag, SessionId session, Xid cxid, OpCode type) {
  const bool is_for_session = tag == 0 && (type == OpCode::create_session || is_claim_xid(cxid.value));
  ClientConnection* const connection =
      is_for_session ? parts_.clients.serving(session) : parts_.clients.find(ConnectionId{tag});
  return connection != nullptr && is_held(*connection) ? connection : nullptr;
}

void Failover::lost(uint64_t tag, const replica::Request& write) {
  if (ClientConnection* const connection = connection_of(tag, write))
    close(*connection, "the leader may be the same, and may still hold a write");
  if (parts_.audit != nullptr) parts_.audit->forget(write.session);
}

void Failover::review(uint64_t tag, const replica::Request& write) {
  ClientConnection* const connection = connection_of(tag, write);
  if (connection == nullptr) return;
  const auto& waiting = connection->waiting();
  if (write.session_check == ErrorCode::session_moved) {
    close(*connection, kSessionMoved);
  } else if (!waiting.empty() && waiting.front().kind == WaitingRequest::Kind::unanswered) {
    // The session may have used another server between its two connections.
    close(*connection, "a write of an earlier connection of the session was in flight");
  } else if (parts_.host.refusal(write.type, write.body) != ErrorCode::ok) {
    // A leader accepts some malformed requests from its own clients that a learner must not forward.
    close(*connection, "a malformed write was in flight");
  }
}

bool Failover::resubmits(uint64_t tag, replica::Request& request, Now now) {
  ClientConnection* const connection = connection_of(tag, request);
  // finish() starts the handshake of a joining connection again.
  if (request.type == OpCode::sync)
    return connection != nullptr && connection->stage() == ClientConnection::Stage::established;
  const bool closes = request.type == OpCode::close_session;
  // Clients often disconnect right after they send closeSession. Their ephemeral nodes should not have to
  // wait for the session timeout.
  const bool is_wanted_close =
      closes && !moved_.contains(request.session) && parts_.host.state().has_session(request.session);
  if (connection == nullptr && !is_wanted_close) {
    if (parts_.audit != nullptr) parts_.audit->forget(request.session);
    return false;
  }
  const bool is_local = request.session_check == ErrorCode::ephemeral_on_local_session;
  if (!closes && !is_local && request.type != OpCode::create_session)
    request.session_check = parts_.sessions.check(*connection, connection->has_backlog(), now);
  ++parts_.stats.writes_resubmitted;
  return true;
}

// The answers to questions about resumed sessions were lost with the old role.
void Failover::finish(Now now) {
  began_.reset();
  moved_.clear();
  std::vector<ClientConnection*> joining;
  parts_.clients.for_each([&](ClientConnection& connection) {
    if (connection.stage() == ClientConnection::Stage::joining && connection.waiting().empty())
      joining.push_back(&connection);
  });
  for (ClientConnection* connection : joining) parts_.handshake.ask_for_session(*connection, now);
}

}  // namespace paddock::zookeeper
