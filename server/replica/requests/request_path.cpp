#include "server/replica/requests/request_path.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/client/freshness.h"
#include "protocol/client/multi.h"
#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "protocol/jute/reader.h"
#include "server/replica/requests/long_reads.h"
#include "server/replica/requests/read_rounds.h"
#include "server/replica/sessions/response_gate.h"
#include "server/replica/sessions/session_claim.h"
#include "znode/writes/eager_check.h"

namespace paddock::replica {

using client::OpCode;
using client::OpKind;
using Kind = WaitingRequest::Kind;

namespace {

constexpr size_t kHeadBytes = 4 + 4;

// Recursive deletes come as multis.
bool only_deletes(std::string_view multi) {
  jute::Reader reader(multi);
  std::vector<client::MultiOp> ops;
  return client::decode_multi(reader, ops) && std::ranges::all_of(ops, [](const client::MultiOp& op) {
           return op.type == OpCode::remove || op.type == OpCode::check;
         });
}

// Whether it may leave more in memory than there was.
bool grows(OpCode type, std::string_view body) {
  switch (type) {
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
    case OpCode::create_ttl:
    case OpCode::set_data:
    case OpCode::set_acl:
      return true;
    case OpCode::multi:
      return !only_deletes(body);
    default:
      return false;
  }
}

}  // namespace

std::optional<RequestHead> RequestHead::of(std::string_view frame) {
  jute::Reader reader(frame);
  const Xid xid{reader.read_int()};
  const auto type = static_cast<OpCode>(reader.read_int());
  if (!reader.ok()) return std::nullopt;
  return RequestHead{xid, type};
}

bool RequestPath::request(ClientConnection& connection, std::string_view frame, Now now, Instant arrived) {
  const auto head = RequestHead::of(frame);
  if (!head) return false;
  const auto [xid, type] = *head;
  const std::string_view body = frame.substr(kHeadBytes);
  const OpKind kind = client::kind_of(type);
  if (kind != OpKind::connection && !may_ask(connection)) {
    refuse_unproved(connection, xid);
    return true;
  }
  switch (kind) {
    case OpKind::connection:
      return prove(connection, *head, body, now.monotonic);
    case OpKind::refused:
      refuse_type(connection, xid);
      return true;
    case OpKind::read:
    case OpKind::leader_sync:
    case OpKind::write:
      admit(connection, {xid, type, arrived, static_cast<int64_t>(frame.size())}, body, now);
      return true;
  }
  return false;
}

void RequestPath::admit(ClientConnection& connection, const Asked& asked, std::string_view body, Now now) {
  ErrorCode session = check_session(connection, now);
  if (session == ErrorCode::session_expired) return drop_request(connection);
  const bool local = session == ErrorCode::ephemeral_on_local_session;
  if (asked.type == OpCode::close_session) {
    connection.closes_session = true;
    if (local) return end_local(connection, asked, now);
    session = ErrorCode::ok;
  }
  const OpKind kind = client::kind_of(asked.type);
  if (kind == OpKind::write) return write(connection, asked, body, session, now);
  if (session == ErrorCode::session_moved) return replica_.clients.close(connection);
  if (kind == OpKind::leader_sync) return sync(connection, asked, body, now);
  read(connection, asked, body, now);
}

// The requests of an ending session are not answered, as in ZooKeeper. A failover can lose an expiry, so the
// connection must not wait for that transaction to close it. A client's own closeSession is never lost.
void RequestPath::drop_request(ClientConnection& connection) {
  if (!connection.closes_session) replica_.clients.close(connection);
}

ErrorCode RequestPath::check_session(ClientConnection& connection, Now now) {
  const bool local =
      replica_.local_sessions &&
      (connection.is_stale ? replica_.local_sessions->has(connection.session)
                           : replica_.local_sessions->touch(connection.session, connection.timeout_ms, now));
  const ErrorCode session =
      local ? ErrorCode::ephemeral_on_local_session : replica_.service->admit(connection, now);
  if (session != ErrorCode::session_expired && !connection.is_stale) note_touch(replica_, connection, now);
  return session;
}

void RequestPath::read(ClientConnection& connection, const Asked& asked, std::string_view body, Now now) {
  if (replica_.options.linearizable_reads && ReadRounds::concerns(asked.type)) {
    return replica_.read_rounds->hold(connection, asked, body);
  }
  if (connection.waiting.empty()) {
    return reads_.serve(connection, asked, body, *connection.identities, now.monotonic);
  }
  WaitingRequest waiting{Kind::read, asked, std::string(body), connection.identities};
  waiting.takes_long = takes_long(*replica_.state, asked.type, body);
  replica_.clients.push(connection, std::move(waiting));
}

void RequestPath::sync(ClientConnection& connection, const Asked& asked, std::string_view body, Now now) {
  if (const ErrorCode refusal = replica_.service->refusal(asked.type, body); refusal != ErrorCode::ok) {
    return refuse(connection, asked, refusal, now);
  }
  if (connection.may_need_claim) claim_session(replica_, connection, asked, now);
  if (body == client::proof_question()) connection.asks_for_proofs = true;
  replica_.clients.push(connection, {Kind::sync, asked, std::string(body), {}});
  replica_.service->submit(
      {connection.id, connection.session, asked.xid, asked.type, body, connection.identities}, now);
}

void RequestPath::write(ClientConnection& connection, const Asked& given, std::string_view body,
                        ErrorCode session_check, Now now) {
  Asked asked = given;
  asked.sample = replica_.observation.write(connection, asked, body, now.monotonic);
  if (const ErrorCode refusal = replica_.service->refusal(asked.type, body); refusal != ErrorCode::ok) {
    return refuse(connection, asked, refusal, now);
  }
  if (replica_.short_of_memory && grows(asked.type, body)) {
    replica_.tell_limit("paddock.maxMemoryMiB", replica_.options.limits.memory_bytes >> 20, connection);
    return refuse(connection, asked, ErrorCode::throttled_op, now);
  }
  if (replica_.options.access.eager_acl_check) {
    const ErrorCode refusal =
        znode::eager_acl_error(*replica_.state, asked.type, body, *connection.identities);
    if (refusal != ErrorCode::ok) return refuse(connection, asked, refusal, now);
  }
  if (session_check == ErrorCode::ephemeral_on_local_session && creates_ephemeral(asked.type, body)) {
    if (replica_.local_sessions->upgrading()) {
      upgrade(connection, now);
      session_check = ErrorCode::ok;
    } else if (asked.type != OpCode::multi) {
      // For a multi, the leader reports which operation failed.
      return refuse(connection, asked, session_check, now);
    }
  }
  if (connection.may_need_claim && asked.type != OpCode::close_session)
    claim_session(replica_, connection, asked, now);
  std::string create2s = asked.type == OpCode::multi ? client::create2_marks(body) : std::string();
  replica_.clients.push(connection, {Kind::write, asked, std::move(create2s), {}});
  if (replica_.audit) replica_.audit->asked(connection, asked, body);
  replica_.service->submit(
      {connection.id, connection.session, asked.xid, asked.type, body, connection.identities, session_check},
      now);
}

void RequestPath::turn_away(ClientConnection& connection, const Asked& asked, ErrorCode refusal, Now now) {
  if (check_session(connection, now) == ErrorCode::session_expired) return drop_request(connection);
  refuse(connection, asked, refusal, now);
}

void RequestPath::refuse(ClientConnection& connection, const Asked& asked, ErrorCode refusal, Now now) {
  replica_.clients.push(connection, {Kind::refused, asked, {}, {}, refusal});
  reads_.serve_waiting(connection, now.monotonic);
}

void RequestPath::end_local(ClientConnection& connection, const Asked& asked, Now now) {
  replica_.clients.push(connection, {Kind::local_end, asked, {}, {}});
  reads_.serve_waiting(connection, now.monotonic);
}

void RequestPath::end_session(ClientConnection& connection, Xid xid, Now now) {
  if (!replica_.service) return;  // it ends by itself
  if (replica_.is_local(connection.session)) return replica_.local_sessions->end(connection.session);
  // Sessions that a read-only server knows are not its own to end, or go with it.
  if (replica_.service->is_read_only()) return;
  if (check_session(connection, now) == ErrorCode::session_expired) return;
  Submission end;
  end.session = connection.session;
  end.cxid = xid;
  end.type = OpCode::close_session;
  end.identities = connection.identities;
  replica_.service->submit(end, now);
}

void RequestPath::upgrade(const ClientConnection& connection, Now now) {
  const int32_t timeout_ms = replica_.local_sessions->upgrade(connection.session);
  const std::string body = jute::encoded(client::CreateSessionRequest{timeout_ms});
  Submission creation;  // nobody waits for it
  creation.session = connection.session;
  creation.type = OpCode::create_session;
  creation.body = body;
  replica_.service->submit(creation, now);
}

bool RequestPath::prove(ClientConnection& connection, const RequestHead& head, std::string_view body,
                        Instant now) {
  if (!replica_.auth_failures.may_try(connection.identities->front().id, now)) {
    replica_.tell_limit("paddock.maxAuthFailuresPerMinute", replica_.options.limits.auth_failures,
                        connection);
    replica_.replies.header_at_once(connection, head.xid, Zxid{}, ErrorCode::auth_failed);
    replica_.clients.close(connection);
    return true;
  }
  if (head.type == OpCode::auth) return authenticate(connection, head.xid, body, now);
  return login_.answer(connection, head.xid, body, now);
}

bool RequestPath::authenticate(ClientConnection& connection, Xid xid, std::string_view body, Instant now) {
  const auto packet = jute::decoded<client::AuthPacket>(body);
  if (!packet) return false;
  if (replica_.options.access.ensemble && packet->scheme.view() == "ensemble") {
    check_ensemble(connection, xid, packet->auth.view());
    return true;
  }
  const auto proved = znode::authenticate(*packet, *connection.identities, replica_.state->options());
  if (!proved)
    replica_.tell_refused(ClientRefused::Why::wrong_proof, std::string(packet->scheme.view()), connection);
  const size_t max_bytes = replica_.state->options().max_txn_bytes;
  const bool is_too_large = proved && !identities_fit(connection, *proved, max_bytes);
  if (is_too_large) replica_.tell_limit("jute.maxbuffer", static_cast<int64_t>(max_bytes), connection);
  if (!proved || is_too_large || !replica_.may_be_all_of(connection, *proved)) {
    replica_.note_auth_failure(connection, now);
    replica_.replies.header_at_once(connection, xid, Zxid{}, ErrorCode::auth_failed);
    replica_.clients.close(connection);
    return true;
  }
  if (znode::is_wrong_super_user(*proved, replica_.state->options())) {
    replica_.auth_failures.failed(connection.identities->front().id, now);
  }
  add_identities(connection, *proved);
  replica_.replies.header_at_once(connection, xid, Zxid{}, ErrorCode::ok);
  return true;
}

// Who means another ensemble is closed without an answer: it is to try its next server, and -115 would end
// it.
void RequestPath::check_ensemble(ClientConnection& connection, Xid xid, std::string_view name) {
  const auto& names = replica_.options.access.ensemble->names;
  const bool is_right = names && names->contains(name);
  ServerCounters& counters = replica_.counters;
  ++(name.empty() || !names ? counters.ensembles_unproved
     : is_right             ? counters.ensembles_right
                            : counters.ensembles_wrong);
  if (name.empty() || !names || is_right) {
    return replica_.replies.header_at_once(connection, xid, Zxid{}, ErrorCode::ok);
  }
  replica_.remarks.push_back(UnknownEnsemble{std::string(name), connection.identities->front().id});
  replica_.clients.close(connection);
}

// enforce.auth.*: nothing else is answered before one of the schemes is proved, not even a ping.
bool RequestPath::may_ask(const ClientConnection& connection) const {
  const auto& schemes = replica_.options.access.required_schemes;
  return schemes.empty() ||
         std::any_of(connection.identities->begin(), connection.identities->end(), [&](const auto& identity) {
           return std::find(schemes.begin(), schemes.end(), identity.scheme) != schemes.end();
         });
}

void RequestPath::refuse_unproved(ClientConnection& connection, Xid xid) {
  replica_.tell_refused(ClientRefused::Why::unproved, replica_.options.access.required_schemes.front(),
                        connection);
  replica_.replies.header_at_once(connection, xid, Zxid{}, ErrorCode::session_closed_require_auth);
  replica_.clients.close(connection);
}

void RequestPath::refuse_type(ClientConnection& connection, Xid xid) {
  replica_.replies.header_at_once(connection, xid, Zxid{-1}, ErrorCode::unimplemented);
  replica_.clients.close(connection);
}

}  // namespace paddock::replica
