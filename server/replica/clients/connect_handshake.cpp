#include "server/replica/clients/connect_handshake.h"

#include <algorithm>
#include <optional>
#include <string>

#include "protocol/client/password.h"
#include "protocol/jute/codec.h"
#include "server/replica/clients/maintenance.h"

namespace paddock::replica {
namespace {

using client::OpCode;
using Stage = ClientConnection::Stage;

constexpr int64_t kStandaloneServer = 1;
// Sessions that may still begin while memory is short, so that somebody can connect and delete. Paddock's own
// tools have a larger reserve, because applications may use up theirs.
constexpr size_t kReserveSessions = 1000;
constexpr size_t kOperatorReserveSessions = 1100;

}  // namespace

ConnectHandshake::ConnectHandshake(ReplicaState& replica, Random random, Now started)
    : replica_(replica),
      ids_(replica.options.standalone ? kStandaloneServer : replica.options.engine.self.value, started.wall),
      random_(random) {
  adjust(started.monotonic);
}

void ConnectHandshake::adjust(Instant now) {
  throttle_.emplace(replica_.options.connection_throttle, random_, now);
}

int32_t ConnectHandshake::min_timeout_ms() const {
  const ReplicaOptions& options = replica_.options;
  return options.min_session_timeout_ms >= 0 ? options.min_session_timeout_ms : 2 * options.tick_ms;
}

int32_t ConnectHandshake::max_timeout_ms() const {
  const ReplicaOptions& options = replica_.options;
  return options.max_session_timeout_ms >= 0 ? options.max_session_timeout_ms : 20 * options.tick_ms;
}

bool ConnectHandshake::connect(ClientConnection& connection, std::string_view frame, Now now) {
  const auto request = jute::decoded<client::ConnectRequest>(frame);
  if (!request) return false;
  if (!throttle_->admits(request->session_id != 0, now.monotonic)) {
    ++replica_.counters.connections_throttled;
    replica_.tell_refused(ClientRefused::Why::throttled, "", connection);
    return false;
  }
  ++replica_.counters.connection_requests;
  using Why = ClientRefused::Why;
  if (replica_.service->is_read_only() && !request->read_only.value_or(false)) {
    replica_.tell_refused(Why::read_only, "this server has no quorum and only reads", connection);
    return false;
  }
  if (replica_.maintenance && !replica_.maintenance->admits(connection, *request, now.monotonic)) {
    replica_.tell_refused(Why::drained, "", connection);
    return false;
  }
  // The client has seen more than this server: answering would take it back in time.
  const Zxid here = replica_.state->last_applied();
  if (request->last_zxid_seen > here.value) {
    replica_.tell_refused(
        Why::ahead, fmt::format("{:#x}, and this server is at {:#x}", request->last_zxid_seen, here.value),
        connection);
    return false;
  }
  if (request->session_id == 0 && !may_begin_session(connection)) return false;
  connection.stage = Stage::joining;
  connection.told_read_only = request->read_only.has_value();
  connection.touched_at = connection.renewed_at = now.monotonic;
  connection.timeout_ms = std::max(std::min(request->timeout_ms, max_timeout_ms()), min_timeout_ms());
  if (request->session_id == 0) {
    begin_session(connection, now);
  } else {
    ++replica_.counters.connection_revalidates;
    resume_session(connection, *request, now);
  }
  return true;
}

bool ConnectHandshake::may_begin_session(const ClientConnection& connection) {
  const size_t local = replica_.local_sessions ? replica_.local_sessions->size() : 0;
  const size_t sessions = replica_.state->session_count() + local;
  if (!replica_.short_of_memory) {
    sessions_at_shortage_.reset();
  } else if (!sessions_at_shortage_) {
    sessions_at_shortage_ = sessions;
  } else if (sessions >= *sessions_at_shortage_ +
                             (connection.is_operator ? kOperatorReserveSessions : kReserveSessions)) {
    replica_.tell_limit("paddock.maxMemoryMiB", replica_.options.limits.memory_bytes >> 20, connection);
    return false;
  }
  const int64_t limit = replica_.options.limits.sessions;
  if (limit == 0 || sessions < static_cast<size_t>(limit)) return true;
  replica_.tell_limit("paddock.maxSessions", limit, connection);
  return false;
}

// The next id can be told from the last one, and where passwords can be computed somebody may be asking for
// it just now.
SessionId ConnectHandshake::unclaimed_id() {
  SessionId id = ids_.next();
  while (replica_.clients.serving(id) != nullptr) id = ids_.next();
  return id;
}

void ConnectHandshake::begin_session(ClientConnection& connection, Now now) {
  const SessionId session = unclaimed_id();
  replica_.clients.bind(connection, session);
  const Asked asked{Xid{0}, OpCode::create_session, now.monotonic};
  if (replica_.local_sessions) return begin_local(connection, asked, now);
  replica_.clients.push(connection, {WaitingRequest::Kind::write, asked, {}, {}});
  const std::string body = jute::encoded(client::CreateSessionRequest{connection.timeout_ms});
  replica_.service->submit({connection.id, session, asked.xid, asked.type, body, connection.identities}, now);
}

void ConnectHandshake::begin_local(ClientConnection& connection, const Asked& asked, Now now) {
  replica_.local_sessions->begin(connection.session, connection.timeout_ms, now);
  session_created(connection, asked, now.monotonic);
}

void ConnectHandshake::session_created(ClientConnection& connection, const Asked& asked, Instant now) {
  accept(connection);
  replica_.replies.count_answer(connection, asked, replica_.state->last_applied(), now);
}

void ConnectHandshake::resume_session(ClientConnection& connection, const client::ConnectRequest& request,
                                      Now now) {
  const SessionId session{request.session_id};
  const SessionPasswords& passwords = *replica_.options.passwords;
  // ZooKeeper does not look at the password before: a wrong one closes the rightful connection too. Where
  // passwords can be computed that makes no difference.
  if (!passwords.are_secret()) end_earlier(session, now);
  if (!passwords.accepts(session, request.password.view())) return refuse(connection);
  end_earlier(session, now);
  replica_.clients.bind(connection, session);
  if (replica_.is_local(session) && replica_.local_sessions->touch(session, connection.timeout_ms, now)) {
    return session_resumed(connection, true);
  }
  ask_for_session(connection, now);
}

void ConnectHandshake::ask_for_session(ClientConnection& connection, Now now) {
  const ClientService::Resumed resumed = replica_.service->resume(connection, now);
  if (resumed != ClientService::Resumed::later) {
    session_resumed(connection, resumed == ClientService::Resumed::yes);
  }
}

void ConnectHandshake::end_earlier(SessionId session, Now now) {
  ClientConnection* const earlier = replica_.clients.serving(session);
  if (earlier == nullptr) return;
  replica_.large_answers.connection_lost(session, earlier->id, now.monotonic);
  replica_.clients.close(*earlier);
}

void ConnectHandshake::session_resumed(ClientConnection& connection, bool valid) {
  if (!valid) return refuse(connection);
  // What the session asked for on its earlier connection still comes before what it asks for on this one.
  const size_t under_way = replica_.service->adopt(connection.session, connection.id);
  for (size_t i = 0; i < under_way; ++i) {
    replica_.clients.push(connection, {WaitingRequest::Kind::unanswered, {}, {}, {}});
  }
  accept(connection);
  connection.may_need_claim = replica_.options.keeps_clients() && !replica_.service->is_read_only() &&
                              !replica_.is_local(connection.session);
  connection.may_have_moved = false;
}

void ConnectHandshake::accept(ClientConnection& connection) {
  const client::SessionPassword password = replica_.options.passwords->make(connection.session);
  respond(connection, connection.timeout_ms, connection.session, {password.data(), password.size()});
  connection.stage = Stage::established;
}

void ConnectHandshake::refuse(ClientConnection& connection) {
  const client::SessionPassword zeros{};
  respond(connection, 0, SessionId{}, {zeros.data(), zeros.size()});
  replica_.clients.close(connection);
}

void ConnectHandshake::respond(ClientConnection& connection, int32_t timeout_ms, SessionId session,
                               std::string_view password) {
  client::ConnectResponse response;
  response.timeout_ms = timeout_ms;
  response.session_id = session.value;
  response.password = password;
  // A new session can be answered during a leader change, when there is no service.
  if (connection.told_read_only) response.read_only = replica_.service && replica_.service->is_read_only();
  std::string framed;
  jute::Writer writer(framed);
  const size_t start = writer.begin_frame();
  jute::encode(writer, response);
  writer.end_frame(start);
  replica_.replies.frame(connection, framed);
}

}  // namespace paddock::replica
