#include "client/program/agent/port/own_sessions.h"

#include <algorithm>
#include <utility>

#include "protocol/base/paths.h"

namespace paddock::agent {
namespace {

constexpr int64_t kVerifySessionMs = 120'000;  // its creation has completed or failed by then
constexpr int64_t kOwnRetryMs = 1000;

}  // namespace

void OwnSessions::add(const std::string& id, const SessionRecord& record) {
  const bool has_checks = !record.service_checks.empty() ||
                          std::any_of(record.node_checks.begin(), record.node_checks.end(),
                                      [](const std::string& check) { return check != "serfHealth"; });
  if (has_checks && record.node_id == node_.id)
    checked_.emplace(id, Checked{record, monotonic_now().plus_ms(kVerifySessionMs)});
}

void OwnSessions::on_connected() {
  const SessionId session = connection_.client().session_id();
  if (std::exchange(session_, session) == session) return;
  presences_[agent_name(session)] = {session};
  const auto take = [this](const std::string& path, const Node* node) {
    if (node == nullptr || node->data.find(node_.id) == std::string::npos) return;
    if (const auto record = decode_session(node->data)) add(std::string(last_component(path)), *record);
  };
  scan_ = Mirror::open(connection_, {layout_.sessions(), 1}, {take, [this] { scan_.reset(); }});
}

void OwnSessions::tick() {
  if (connection_.source(false).zk == nullptr) return;
  if (scan_) scan_->tick();
  const Instant now = monotonic_now();
  for (auto& [name, presence] : presences_) {
    if (presence.owner != session_ && !presence.is_claiming && presence.claim_at <= now)
      take_over(name, presence);
  }
  for (auto& [id, session] : checked_) examine(id, session, now);
}

void OwnSessions::take_over(const std::string& name, Presence& presence) {
  presence.is_claiming = true;
  const auto done = [this, name, &presence, session = session_](const http::Response& response) {
    presence = {response.body == "true" ? session : presence.owner, false,
                monotonic_now().plus_ms(kOwnRetryMs)};
    if (response.body == "false") presences_.erase(name);
  };
  writer_.submit(ClaimEphemeral{layout_.agent_path(name), node_.name}, done);
}

void OwnSessions::examine(const std::string& id, Checked& session, Instant now) {
  session.has_failed = session.has_failed || has_failed_(session.record);
  if (session.has_failed && session.end_at <= now) {
    session.end_at = now.plus_ms(kRequestMs + kOwnRetryMs);
    writer_.submit(EndSession{id}, [this, id](const http::Response& response) {
      if (response.status == 200) checked_.erase(id);
      if (checked_.contains(id)) checked_.at(id).end_at = monotonic_now().plus_ms(kOwnRetryMs);
    });
  }
  if (now < session.verify_at) return;
  session.verify_at = now.plus_ms(kVerifySessionMs);
  client::Client& zk = connection_.client();
  zk.freshly([&] {
    zk.exists(layout_.session_path(id), false, [this, id](const auto& outcome) {
      if (outcome.err == ErrorCode::no_node) checked_.erase(id);
    });
  });
}

}  // namespace paddock::agent
