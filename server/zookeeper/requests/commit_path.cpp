#include "server/zookeeper/requests/commit_path.h"

#include <algorithm>

#include "protocol/base/check.h"
#include "server/zookeeper/connections/refusals.h"
#include "server/zookeeper/sessions/session_claim.h"

namespace paddock::zookeeper {
namespace {

using client::OpCode;
using Kind = WaitingRequest::Kind;
using Stage = ClientConnection::Stage;

bool has_moved(const znode::ApplyResult& result) {
  const auto is_moved = [](const znode::OpResult& part) { return part.err == ErrorCode::session_moved; };
  return is_moved(result.op) || std::ranges::any_of(result.parts, is_moved);
}

bool has_succeeded(OpCode type, const znode::ApplyResult& result) {
  const auto is_ok = [](const znode::OpResult& part) { return part.err == ErrorCode::ok; };
  if (!is_ok(result.op)) return false;
  return type != OpCode::multi || (!result.parts.empty() && std::ranges::all_of(result.parts, is_ok));
}

}  // namespace

void CommitPath::applied(const txn::TxnHeader& header, std::string_view bytes, znode::ApplyResult& result,
                         std::optional<uint64_t> tag, Instant now) {
  const auto type = static_cast<OpCode>(header.type);
  const SessionId session{header.session_id};
  const ConnectionId asker{tag.value_or(0)};
  if (type == OpCode::close_session) {
    // The connection that has asked gets its response first. Any other is closed without one.
    ClientConnection* const connection = parts_.clients.serving(session);
    if (connection != nullptr && connection->id != asker) parts_.clients.close(*connection);
  } else if (type == OpCode::create_session && session == replica::kRestoring) {
    parts_.clients.close_served();
    if (LocalSessions* const local = parts_.sessions.local()) local->clear();
  } else if (replica::is_timeout_change(type, Xid{header.cxid})) {
    // The session was resumed elsewhere. This client must not go on trusting a longer timeout.
    ClientConnection* const connection = parts_.clients.serving(session);
    if (connection != nullptr && connection->stage() == Stage::established &&
        parts_.state.session_timeout_ms(session) < connection->timeout_ms())
      parts_.clients.close(*connection);
  }
  if (asker == ConnectionId{}) return note_origin(header, result, tag && is_claim_xid(header.cxid));
  if (parts_.audit != nullptr) parts_.audit->decided(header, result);
  if (ClientConnection* const connection = parts_.clients.find_open(asker))
    answer(*connection, bytes, result, now);
}

// Rule "moved sessions". A createSession that no connection waits for is the upgrade of a local session.
void CommitPath::note_origin(const txn::TxnHeader& header, const znode::ApplyResult& result,
                             bool is_own_claim) {
  const auto type = static_cast<OpCode>(header.type);
  ClientConnection* const connection = parts_.clients.serving(SessionId{header.session_id});
  if (connection == nullptr || type == OpCode::create_session) return;
  // The client saw this transaction before it came here.
  if (Zxid{header.zxid} <= connection->last_zxid_seen()) return;
  const bool is_claim = type == OpCode::multi && is_claim_xid(header.cxid);
  const bool has_left = is_own_claim ? has_moved(result) : is_claim && !has_moved(result);
  if (has_left && connection->stage() == Stage::established) return parts_.clients.close(*connection);
  connection->may_have_moved = has_left || !is_own_claim;
}

void CommitPath::answer(ClientConnection& connection, std::string_view bytes, znode::ApplyResult& result,
                        Instant now) {
  const WaitingRequest request = parts_.clients.pop(connection);
  const Asked& asked = request.asked;
  PADDOCK_CHECK(request.kind == Kind::write || request.kind == Kind::unanswered,
                "connection {} does not wait for a write but for {}", connection.id.value,
                client::name_of(asked.type));
  if (request.kind == Kind::write) {
    if (has_moved(result)) return parts_.clients.close(connection);
    // A write can fail before the leader has checked which server owns the session.
    if (connection.may_have_moved && has_succeeded(asked.type, result)) connection.may_have_moved = false;
    if (connection.dialect == Dialect::keeper) {
      result.op.err = keeper_error_of_transaction(result.op.err);
      for (znode::OpResult& part : result.parts) part.err = keeper_error_of_transaction(part.err);
    }
    if (asked.type == OpCode::create_session) {
      parts_.handshake.session_created(connection, asked, now);
    } else if (connection.dialect == Dialect::keeper && znode::are_keeper_marks(request.body)) {
      if (!znode::pair_with_operations(request.body, result)) return parts_.clients.close(connection);
      parts_.replies.reply(connection, asked, now, [&](jute::Writer& writer) {
        return znode::write_keeper_reply(asked.type, result, parts_.state, writer);
      });
    } else {
      znode::answer_with_stats(request.body, result);
      parts_.replies.reply(connection, asked, now, [&](jute::Writer& writer) {
        return znode::write_reply(asked.type, result, parts_.state, writer);
      });
    }
    parts_.observation.written(connection, asked, bytes, now);
    if (asked.type == OpCode::close_session) return parts_.clients.close(connection);
  }
  parts_.reads.serve_waiting(connection, now);
}

// An Apache leader may confirm a sync before the writes that precede it.
void CommitPath::synced(ConnectionId id, Now now) {
  ClientConnection* const connection = parts_.clients.find_open(id);
  if (connection == nullptr) return;
  if (connection->stage() == Stage::joining) return parts_.handshake.synced(*connection, now);
  if (connection->confirm_sync(parts_.server.syncs_are_proof))
    parts_.reads.serve_waiting(*connection, now.monotonic);
}

}  // namespace paddock::zookeeper
