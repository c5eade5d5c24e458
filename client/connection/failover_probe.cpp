#include "client/connection/failover_probe.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace paddock::client {
namespace {

// Rounds grow, so that a slow network or name lookup gets enough time.
constexpr int64_t kFirstProbeRoundMs = 500;
constexpr int64_t kLongestProbeRoundMs = 4000;
constexpr size_t kMaxProbeResponseBytes = 16 << 10;

}  // namespace

// A server without a quorum reports no mode, or "read-only".
bool reports_service(std::string_view response) {
  constexpr std::string_view kMode = "Mode: ";
  const size_t mode = response.find(kMode);
  if (mode == std::string_view::npos) return false;
  const std::string_view rest = response.substr(mode + kMode.size());
  return rest.find('\n') != std::string_view::npos && !rest.starts_with("read-only");
}

struct FailoverProbe::Query {
  std::shared_ptr<Transport> transport;
  bool is_own = false;
  bool opened = false;
  std::string response;
};

FailoverProbe::FailoverProbe(NewTransport new_transport, HostPort own, int64_t silent_ms, Instant now)
    : new_transport_(std::move(new_transport)),
      own_(std::move(own)),
      silent_since_(now.plus_ms(-silent_ms)),
      round_began_(now) {}

FailoverProbe::~FailoverProbe() {
  end_round();
}

bool FailoverProbe::should_leave(const std::vector<HostPort>& servers, Instant now) {
  const auto is_own_open = [](const auto& query) { return query->is_own && query->opened; };
  const auto serves = [](const auto& query) { return !query->is_own && reports_service(query->response); };
  if (!own_is_reachable_ && std::ranges::any_of(queries_, is_own_open)) {
    own_is_reachable_ = true;
    // TCP doubles its timeout, so the next retransmission is about as far away as the first loss.
    leave_at_ = now.plus_ms(now.ms() - silent_since_.ms() + kFirstProbeRoundMs);
  }
  if (!leave_at_ && std::ranges::any_of(queries_, serves)) {
    // The client's own server may be a little further away.
    leave_at_ = now.plus_ms((now.ms() - round_began_.ms()) / 2);
  }
  if (leave_at_) return now >= *leave_at_;
  if (now >= round_began_.plus_ms(round_ms_)) begin_round(servers, now);
  return false;
}

void FailoverProbe::begin_round(const std::vector<HostPort>& servers, Instant now) {
  end_round();
  round_began_ = now;
  round_ms_ = std::clamp(2 * round_ms_, kFirstProbeRoundMs, kLongestProbeRoundMs);
  ask(own_);
  for (const HostPort& server : servers) {
    if (server != own_) ask(server);
  }
}

void FailoverProbe::ask(const HostPort& server) {
  const auto query = std::make_shared<Query>();
  query->transport = new_transport_();
  query->is_own = server == own_;
  queries_.push_back(query);
  const std::weak_ptr<Query> weak = query;
  Transport::Listener listener;
  listener.opened = [weak] {
    const auto self = weak.lock();
    if (!self) return;
    self->opened = true;
    // Also to the own server, which would log a connection that sends nothing.
    self->transport->send("srvr");
  };
  listener.received = [weak](std::string_view bytes) {
    const auto self = weak.lock();
    if (self && self->response.size() < kMaxProbeResponseBytes) self->response += bytes;
  };
  listener.sent = [] {};
  listener.failed = [weak](std::string_view) {
    if (const auto self = weak.lock()) self->transport->close();
  };
  query->transport->open(server, std::move(listener));
}

void FailoverProbe::end_round() {
  for (const auto& query : queries_) query->transport->close();
  queries_.clear();
}

}  // namespace paddock::client
