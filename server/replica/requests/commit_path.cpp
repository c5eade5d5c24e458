#include "server/replica/requests/commit_path.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/base/check.h"
#include "protocol/client/freshness.h"
#include "protocol/txn/txn.h"
#include "server/replica/front_ends/front_end_wire.h"
#include "server/replica/front_ends/front_ends.h"
#include "server/replica/requests/read_rounds.h"
#include "server/replica/sessions/session_claim.h"

namespace paddock::replica {
namespace {

using client::OpCode;
using Kind = WaitingRequest::Kind;
using Stage = ClientConnection::Stage;

}  // namespace

bool CommitPath::committed(const zab::Committed& decided, Now now) {
  const auto txn = txn::decode_txn(decided.txn.view());
  PADDOCK_CHECK(txn.ok(), "transaction {:#x} was committed and cannot be read: {}", decided.zxid.value,
                txn.fault().message);
  if (replica_.audit) replica_.audit->before(*txn, *replica_.state);
  if (replica_.options.linearizable_reads) replica_.read_rounds->before(txn->header, now.monotonic);
  if (replica_.front_ends != nullptr) replica_.front_ends->before(*txn, now);
  znode::Witness* const witness = replica_.recorder ? record(*txn) : nullptr;
  replica_.state->apply(*txn, replica_.watches, replica_.notifier, result_, witness);
  replica_.deltas.applied(decided.txn.size());
  replica_.last_write_ms = txn->header.time_ms;
  if (replica_.front_ends != nullptr) replica_.front_ends->applied(*txn, now);
  if (result_.digest_mismatch && distrust(decided.zxid, now)) return false;
  const ConnectionId asked_by =
      replica_.service ? replica_.service->applied(txn->header) : leader_change_.applied(txn->header);
  if (txn->header.type == static_cast<int32_t>(OpCode::close_session)) {
    end_session(SessionId{txn->header.session_id}, asked_by);
  }
  if (txn->header.session_id == kRestoring.value) note_restore(txn->header);
  if (asked_by == ConnectionId{} || asked_by == kSessionClaim)
    return note_origin(txn->header, asked_by == kSessionClaim), true;
  if (asked_by == kReadRound) return replica_.read_rounds->answered(now.monotonic), true;
  if (replica_.audit) replica_.audit->decided(txn->header, result_);
  ClientConnection* connection = replica_.clients.find(asked_by);
  if (connection && connection->stage != Stage::closing) {
    answer(*connection, decided.txn.view(), now.monotonic);
  }
  return true;
}

znode::Witness* CommitPath::record(const txn::Txn& txn) {
  history::LocalAuthor client;
  if (ClientConnection* const connection = replica_.clients.serving(SessionId{txn.header.session_id}))
    client = {connection->identities.get(), &connection->author};
  return replica_.recorder->before(txn, *replica_.state, client);
}

bool CommitPath::distrust(Zxid zxid, Now now) {
  return replica_.engine.distrust_state(
      fmt::format("transaction {:#x} gives another tree digest here than it foretells", zxid.value), now);
}

void CommitPath::end_session(SessionId session, ConnectionId asked_by) {
  ClientConnection* connection = replica_.clients.serving(session);
  // The one that asked gets its reply first; any other, and that of an expired session, hears nothing.
  if (connection && connection->id != asked_by) replica_.clients.close(*connection);
}

// Rule "moved sessions". A createSession that no connection waits for is the upgrade of a local session.
void CommitPath::note_origin(const txn::TxnHeader& header, bool is_own_claim) {
  ClientConnection* const connection = replica_.clients.serving(SessionId{header.session_id});
  if (connection == nullptr || header.type == static_cast<int32_t>(OpCode::create_session)) return;
  const bool has_left = is_own_claim ? session_moved() : is_session_claim(header) && !session_moved();
  if (has_left && connection->stage == Stage::established) return replica_.clients.close(*connection);
  connection->may_have_moved = has_left || !is_own_claim;
}

void CommitPath::note_restore(const txn::TxnHeader& header) {
  const auto type = static_cast<OpCode>(header.type);
  if (type == OpCode::create_session) {
    replica_.restore.open = true;
    replica_.clients.close_served();
    if (replica_.local_sessions) replica_.local_sessions->clear();
  }
  if (type == OpCode::close_session) replica_.restore.open = false;
  replica_.restore.heard(header.cxid, type == OpCode::error ? result_.op.err : ErrorCode::ok);
}

bool CommitPath::session_moved() const {
  return result_.op.err == ErrorCode::session_moved ||
         std::any_of(result_.parts.begin(), result_.parts.end(),
                     [](const znode::OpResult& part) { return part.err == ErrorCode::session_moved; });
}

bool CommitPath::succeeded(OpCode type) const {
  if (result_.op.err != ErrorCode::ok) return false;
  const auto is_ok = [](const znode::OpResult& part) { return part.err == ErrorCode::ok; };
  return type != OpCode::multi || (!result_.parts.empty() && std::ranges::all_of(result_.parts, is_ok));
}

void CommitPath::answer(ClientConnection& connection, std::string_view txn, Instant now) {
  const WaitingRequest request = replica_.clients.pop(connection);
  const Asked& asked = request.asked;
  PADDOCK_CHECK(request.kind == Kind::write || request.kind == Kind::unanswered,
                "connection {} does not wait for a write but for {}", connection.id.value,
                client::name_of(asked.type));
  if (request.kind == Kind::write) {
    if (session_moved()) return replica_.clients.close(connection);
    // A write can fail before the leader has checked which server owns the session.
    if (connection.may_have_moved && succeeded(asked.type)) connection.may_have_moved = false;
    if (asked.type == OpCode::create_session) {
      handshake_.session_created(connection, asked, now);
    } else {
      znode::answer_with_stats(request.body, result_);
      replica_.replies.reply(connection, asked, replica_.state->last_applied(), now,
                             [&](jute::Writer& writer) {
                               return znode::write_reply(asked.type, result_, *replica_.state, writer);
                             });
    }
    replica_.observation.written(connection, asked, txn, now);
    if (asked.type == OpCode::close_session) return replica_.clients.close(connection);
  }
  reads_.serve_waiting(connection, now);
}

// A leader that is not ours may confirm a sync before the writes in front of it.
void CommitPath::synced(ConnectionId asked_by, std::string_view data, Now now) {
  if (asked_by == kReadRound) return replica_.read_rounds->answered(now.monotonic);
  if (asked_by == kFrontEndSync) return replica_.front_ends->synced(data, now);
  ClientConnection* connection = replica_.clients.find(asked_by);
  if (!connection || connection->stage == Stage::closing) return;
  auto& waiting = connection->waiting;
  const auto sync = std::find_if(waiting.begin(), waiting.end(),
                                 [](const WaitingRequest& request) { return request.kind == Kind::sync; });
  if (sync == waiting.end()) return;
  sync->kind = Kind::synced;
  if (replica_.syncs_are_proof && sync->body == client::proof_question()) sync->body = client::proof_answer();
  --connection->syncs;
  reads_.serve_waiting(*connection, now.monotonic);
}

}  // namespace paddock::replica
