#include "server/zookeeper/sessions/sessions.h"

#include <algorithm>

namespace paddock::zookeeper {

Sessions::Sessions(replica::SessionHost& host, ClientTable& clients, Remarks& remarks, Instant now)
    : host_(host),
      server_(host.server()),
      clients_(clients),
      remarks_(remarks),
      readers_(host.settings().tick_ms),
      last_served_(now) {
  if (host.settings().local_sessions) local_.emplace(host.settings().tick_ms, now);
}

ErrorCode Sessions::check_reader(const ClientConnection& connection, bool is_stale, Now now) {
  if (is_stale) return readers_.check(connection.session(), replica::kOwnClients);
  return readers_.admit(connection.session(), replica::kOwnClients, connection.timeout_ms(), now);
}

std::optional<bool> Sessions::resume(const ClientConnection& connection, Now now) {
  const SessionId session = connection.session();
  if (!is_read_only_) return host_.resume_session(connection.id.value, session, connection.timeout_ms(), now);
  if (!readers_.touch(session, connection.timeout_ms(), now) && !host_.state().has_session(session))
    return false;
  begin_reader(connection, now);
  return true;
}

ErrorCode Sessions::refusal(client::OpCode type, std::string_view body) const {
  if (!is_read_only_) return host_.refusal(type, body);
  return type == client::OpCode::close_session ? ErrorCode::ok : ErrorCode::not_read_only;
}

bool Sessions::end_reader(SessionId session) {
  if (host_.state().has_session(session)) return false;
  readers_.forget(session);
  return true;
}

void Sessions::tick(Now now) {
  while (const auto silent = local_ ? local_->expire_one(now) : std::nullopt) {
    remarks_.expired(*silent, clients_.serving(*silent));
    clients_.close(*silent);
  }
  while (const auto silent = readers_.expire_one(now)) {
    readers_.forget(*silent);
    clients_.close(*silent);
  }
  if (is_serving()) last_served_ = now.monotonic;
}

void Sessions::consider_read_only(Now now) {
  const replica::HostSettings& settings = host_.settings();
  if (is_serving() || !settings.read_only_mode || settings.standalone || server_.is_state_suspect) return;
  const int64_t patience_ms = std::max<int64_t>(kElectionMs, settings.tick_ms);
  is_read_only_ = now.monotonic.ms() - last_served_.ms() >= patience_ms && host_.begin_read_only();
}

void Sessions::consider_stale_reads(Now now) {
  if (is_serving() || host_.settings().read_only_mode || !is_caught_up_) return;
  is_read_only_ = !may_serve_soon(now.monotonic) && host_.begin_read_only();
}

void Sessions::clear() {
  is_read_only_ = false;
  readers_.clear();
  if (local_) local_->clear();
}

}  // namespace paddock::zookeeper
