#include "server/zookeeper/requests/connect_handshake.h"

#include <algorithm>
#include <optional>
#include <string>

#include "protocol/client/keeper.h"
#include "protocol/client/password.h"
#include "protocol/jute/codec.h"

namespace paddock::zookeeper {
namespace {

using client::OpCode;
using Stage = ClientConnection::Stage;

constexpr int64_t kStandaloneServer = 1;
// Sessions that may still begin while memory is short, so that somebody can connect and delete. Paddock's own
// tools have a larger reserve, because applications may use up theirs.
constexpr size_t kReserveSessions = 1000;
constexpr size_t kOperatorReserveSessions = 1100;

// The ClickHouse setting that causes such a request, or null. The fields after the version are shifted.
const char* unsupported_setting(std::string_view connect_request) {
  const int32_t version = jute::Reader(connect_request).read_int();
  if (version == client::keeper::kProtocolXid64) return "use_xid_64";
  return version == client::keeper::kProtocolTracing ? "use_xid_64 or pass_opentelemetry_tracing_context"
                                                     : nullptr;
}

}  // namespace

ConnectHandshake::ConnectHandshake(const Parts& parts, Random random, Now started)
    : parts_(parts),
      ids_(parts.host.settings().standalone ? kStandaloneServer : parts.host.server().self.value,
           started.wall),
      random_(random) {
  adjust(started.monotonic);
}

int32_t ConnectHandshake::negotiate_timeout_ms(int32_t requested_ms) const {
  const Options& options = parts_.options;
  const int32_t tick_ms = parts_.host.settings().tick_ms;
  const int32_t min_ms = options.min_session_timeout_ms >= 0 ? options.min_session_timeout_ms : 2 * tick_ms;
  const int32_t max_ms = options.max_session_timeout_ms >= 0 ? options.max_session_timeout_ms : 20 * tick_ms;
  return std::max(std::min(requested_ms, max_ms), min_ms);
}

bool ConnectHandshake::connect(ClientConnection& connection, std::string_view frame, Now now) {
  if (const char* const setting = unsupported_setting(frame)) {
    parts_.remarks.refused(ClientRefused::Why::protocol, setting, connection);
    return false;
  }
  const auto request = jute::decoded<client::ConnectRequest>(frame);
  if (!request) return false;
  if (!throttle_->admits(request->session_id != 0, now.monotonic)) {
    ++parts_.counters.connections_throttled;
    parts_.remarks.refused(ClientRefused::Why::throttled, "", connection);
    return false;
  }
  ++parts_.counters.connection_requests;
  using Why = ClientRefused::Why;
  if (parts_.sessions.is_read_only() && !request->read_only.value_or(false)) {
    parts_.remarks.refused(Why::read_only, "this server has no quorum and serves only reads", connection);
    return false;
  }
  if (!parts_.maintenance.admits(connection, *request, now.monotonic)) {
    parts_.remarks.refused(Why::drained, "", connection);
    return false;
  }
  // The client has seen more than this server: a response would take it back in time.
  const Zxid here = parts_.host.state().last_applied();
  if (request->last_zxid_seen > here.value && !can_catch_up(*request)) {
    parts_.remarks.refused(
        Why::ahead, fmt::format("{:#x}, and this server is at {:#x}", request->last_zxid_seen, here.value),
        connection);
    return false;
  }
  if (const auto exceeded = request->session_id == 0 ? limit_on_new_session(connection) : std::nullopt) {
    parts_.refusals.refuse(*exceeded, connection, {Xid{}, OpCode::create_session, now.monotonic}, frame,
                           now.monotonic);
    return false;
  }
  connection.join(*request, negotiate_timeout_ms(request->timeout_ms), now.monotonic);
  if (request->session_id == 0) {
    begin_session(connection, now);
  } else {
    ++parts_.counters.connection_revalidates;
    resume_session(connection, *request, now);
  }
  return true;
}

// Rule "announced writes may be visible". The response waits for a sync, or for the transaction that creates
// the session. A new local session has neither.
bool ConnectHandshake::can_catch_up(const client::ConnectRequest& request) const {
  if (parts_.sessions.is_read_only() || (request.session_id == 0 && parts_.sessions.local())) return false;
  return Zxid{request.last_zxid_seen} <= parts_.host.last_proposed();
}

// A connect response carries no zxid, so a client may also have seen the creation of its session.
bool ConnectHandshake::is_behind(const ClientConnection& connection) const {
  const znode::State& state = parts_.host.state();
  if (connection.last_zxid_seen() > state.last_applied()) return true;
  return !state.has_session(connection.session()) && !parts_.sessions.is_local(connection.session());
}

std::optional<ExceededLimit> ConnectHandshake::limit_on_new_session(const ClientConnection& connection) {
  const size_t local = parts_.sessions.local() ? parts_.sessions.local()->size() : 0;
  const size_t sessions = parts_.host.state().session_count() + local;
  if (!parts_.host.server().is_short_of_memory) {
    sessions_at_shortage_.reset();
  } else if (!sessions_at_shortage_) {
    sessions_at_shortage_ = sessions;
  } else if (sessions >= *sessions_at_shortage_ +
                             (connection.is_operator ? kOperatorReserveSessions : kReserveSessions)) {
    return ExceededLimit{OwnLimit::memory, parts_.host.server().memory_limit_bytes >> 20};
  }
  const int64_t limit = parts_.options.limits.sessions;
  if (limit == 0 || sessions < static_cast<size_t>(limit)) return std::nullopt;
  return ExceededLimit{OwnLimit::sessions, limit};
}

void ConnectHandshake::begin_session(ClientConnection& connection, Now now) {
  // The next id is predictable. If passwords can be computed, another client may be trying to resume it.
  SessionId session = ids_.next();
  while (parts_.clients.serving(session) != nullptr) session = ids_.next();
  parts_.clients.bind(connection, session);
  const Asked asked{Xid{0}, OpCode::create_session, now.monotonic};
  if (LocalSessions* const local = parts_.sessions.local()) {
    local->begin(session, connection.timeout_ms(), now);
  } else if (parts_.sessions.is_read_only()) {
    parts_.sessions.begin_reader(connection, now);
  } else {
    parts_.clients.push(connection, {WaitingRequest::Kind::write, asked, {}, {}});
    const std::string body = jute::encoded(client::CreateSessionRequest{connection.timeout_ms()});
    return parts_.host.submit(connection.id.value,
                              {session, asked.xid, asked.type, body, connection.identities()}, now);
  }
  session_created(connection, asked, now.monotonic);
}

void ConnectHandshake::session_created(ClientConnection& connection, const Asked& asked, Instant now) {
  accept(connection);
  parts_.replies.count_answer(connection, asked, now);
}

void ConnectHandshake::resume_session(ClientConnection& connection, const client::ConnectRequest& request,
                                      Now now) {
  const SessionId session{request.session_id};
  const SessionPasswords& passwords = *parts_.options.passwords;
  // In ZooKeeper, even a wrong password closes the session's connection. That matters only if passwords are
  // secret.
  if (!passwords.are_secret()) end_earlier(session);
  if (!passwords.accepts(session, request.password.view())) return refuse(connection);
  end_earlier(session);
  parts_.clients.bind(connection, session);
  if (parts_.sessions.is_local(session) &&
      parts_.sessions.local()->touch(session, connection.timeout_ms(), now)) {
    return session_resumed(connection, true, now);
  }
  ask_for_session(connection, now);
}

void ConnectHandshake::ask_for_session(ClientConnection& connection, Now now) {
  if (const auto is_alive = parts_.sessions.resume(connection, now))
    session_resumed(connection, *is_alive, now);
}

void ConnectHandshake::end_earlier(SessionId session) {
  if (ClientConnection* const earlier = parts_.clients.serving(session)) parts_.clients.close(*earlier);
}

void ConnectHandshake::session_resumed(ClientConnection& connection, bool is_alive, Now now) {
  if (!is_alive) return refuse(connection);
  connection.may_have_moved = false;
  if (parts_.sessions.is_read_only() || (is_timeout_logged(connection) && !is_behind(connection)))
    return finish_resume(connection);
  const std::string root = jute::encoded(client::PathRecord{"/"});
  parts_.host.submit(connection.id.value,
                     {connection.session(), Xid{}, OpCode::sync, root, connection.identities()}, now);
}

// A local session is not in the log. A learner hears from its leader only after pending changes are
// committed.
bool ConnectHandshake::is_timeout_logged(const ClientConnection& connection) const {
  const replica::SessionTracker* const timers = parts_.host.session_timers();
  if (timers != nullptr && timers->is_timeout_changing(connection.session())) return false;
  const std::optional<int32_t> logged_ms = parts_.host.state().session_timeout_ms(connection.session());
  return !logged_ms || *logged_ms == connection.timeout_ms();
}

void ConnectHandshake::synced(ClientConnection& connection, Now now) {
  if (connection.last_zxid_seen() > parts_.host.state().last_applied())
    return parts_.clients.close(connection);
  // Apache ZooKeeper and Paddock 0.1 log no change, and their successors would not honor a longer timeout.
  if (const auto logged_ms = parts_.host.state().session_timeout_ms(connection.session()))
    connection.limit_timeout(*logged_ms);
  // The leader's timer may run with a longer timeout: the requested one, or that of an earlier touch.
  parts_.host.touch_session(connection.session(), connection.timeout_ms(), now);
  finish_resume(connection);
}

void ConnectHandshake::finish_resume(ClientConnection& connection) {
  // The writes of the session's earlier connection precede the requests of this one.
  const bool is_read_only = parts_.sessions.is_read_only();
  const size_t under_way = is_read_only ? 0 : parts_.host.adopt(connection.session(), connection.id.value);
  for (size_t i = 0; i < under_way; ++i) {
    parts_.clients.push(connection, {WaitingRequest::Kind::unanswered, {}, {}, {}});
  }
  accept(connection);
  connection.may_need_claim = parts_.options.transparent_failover && !parts_.host.settings().standalone &&
                              !is_read_only && !parts_.sessions.is_local(connection.session());
}

void ConnectHandshake::accept(ClientConnection& connection) {
  const client::SessionPassword password = parts_.options.passwords->make(connection.session());
  respond(connection, connection.timeout_ms(), connection.session(), {password.data(), password.size()});
  connection.establish();
}

void ConnectHandshake::refuse(ClientConnection& connection) {
  const client::SessionPassword zeros{};
  respond(connection, 0, SessionId{}, {zeros.data(), zeros.size()});
  parts_.clients.close(connection);
}

void ConnectHandshake::respond(ClientConnection& connection, int32_t timeout_ms, SessionId session,
                               std::string_view password) {
  client::ConnectResponse response;
  response.timeout_ms = timeout_ms;
  response.session_id = session.value;
  response.password = password;
  if (connection.has_read_only_field()) response.read_only = parts_.sessions.is_read_only();
  std::string framed;
  jute::Writer writer(framed);
  const size_t start = writer.begin_frame();
  jute::encode(writer, response);
  writer.end_frame(start);
  parts_.replies.frame(connection, framed);
}

}  // namespace paddock::zookeeper
