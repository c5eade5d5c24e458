#include "server/main/ensemble/link_monitor.h"

#include <algorithm>
#include <utility>

#include "protocol/base/host_port.h"
#include "protocol/errands/name_look_ups.h"
#include "protocol/membership/membership_lines.h"
#include "protocol/quorum/priority.h"
#include "server/config/settings/settings.h"
#include "server/logging/logger.h"
#include "server/main/ensemble/loopback_check.h"
#include "server/zab/identity/log_summary.h"

namespace paddock {
namespace {

using LinkDepth = net::LinkProbe::Depth;
using LinkResult = reports::ProbeReport::Result;

constexpr int64_t kLinkIntervalMs = 5000;
constexpr int64_t kLinkRetryMs = 1000;
constexpr int64_t kAfterElectionMs = 500;  // the handshakes of an election go first
constexpr int64_t kMovedConnectMs = 2000;

bool names_other_address(const std::string& config, const zab::Member& known) {
  const auto membership = zab::parse_membership(config);
  if (!membership || !membership->members.contains(known.id)) return false;
  return std::ranges::none_of(membership->members.at(known.id).election, [&](const zab::Address& own) {
    return is_wildcard_host(own.host) || std::ranges::count(known.election, own) > 0;
  });
}

std::string dialled_text(const std::vector<net::PeerAddress>& addresses) {
  std::string text;
  for (const net::PeerAddress& each : addresses) {
    if (!text.empty()) text += '|';
    text += join_host_port(each.host, each.shared_port != 0 ? each.shared_port : each.port);
  }
  return text;
}

}  // namespace

LinkMonitor::LinkMonitor(boost::asio::io_context& io, net::ElectionMeshOptions options, bool shares_port,
                         int64_t init_limit_ms, const net::ElectionMesh& mesh, const zab::Engine& engine)
    : io_(io),
      options_(std::move(options)),
      shares_port_(shares_port),
      init_limit_ms_(init_limit_ms),
      mesh_(mesh),
      engine_(engine),
      resolver_(io.get_executor()) {}

// --- What the mesh reports

void LinkMonitor::peer_up(ServerId id) {
  Peer& peer = peers_[id];
  peer.is_connected = true;
  peer.is_heard = peer.has_accepted = false;
  if (std::exchange(peer.answers_hello, false)) peer.election.probe.reset();
}

// If only the connection has ended, the next probe finds the same process before another can replace it.
void LinkMonitor::peer_down(ServerId id) {
  Peer& peer = peers_[id];
  peer.is_connected = peer.may_have_moved = false;
  if (std::exchange(peer.is_heard, false)) restart(peer, peer.answers_hello ? 0 : kLinkIntervalMs);
}

void LinkMonitor::heard(ServerId id, const quorum::Notification& message) {
  Peer& peer = peers_[id];
  peer.was_heard = true;
  if (peer.answers_hello) return;
  const auto summary = zab::decode_log_summary(message.extension);
  peer.answers_hello = message.version == quorum::kReachabilityProbe ||
                       (summary && summary->promises != zab::LogSummary::Promises::unreported);
  if (std::exchange(peer.is_heard, true)) return;
  const zab::Member* const member = engine_.status().configs().find(id);
  peer.may_have_moved = member != nullptr && names_other_address(message.config, *member);
  restart(peer, kAfterElectionMs);
}

// The earlier results concern another process or address.
void LinkMonitor::restart(Peer& peer, int64_t delay_ms) const {
  peer.election = peer.quorum = {};
  peer.election.due = now_.plus_ms(delay_ms);
  peer.quorum.due = now_.plus_ms(std::max(delay_ms, kAfterElectionMs));
  peer.has_accepted = false;
}

// --- Probes

void LinkMonitor::tick(Instant now) {
  now_ = now;
  if (!first_tick_ || engine_.status().phase() == zab::Phase::broadcast) last_served_ = now;
  if (!first_tick_ || last_served_ != now) last_without_leader_ = now;
  if (!first_tick_) first_tick_ = now;
  const zab::Configs& configs = engine_.status().configs();
  const auto is_probed = [&](ServerId id) {
    return id != options_.self && configs.committed().is_voter(id) &&
           configs.committed().is_voter(options_.self);
  };
  std::erase_if(peers_,
                [&](const auto& entry) { return !entry.second.is_connected && !is_probed(entry.first); });
  for (const auto& entry : configs.committed().members) {
    if (is_probed(entry.first)) peers_.try_emplace(entry.first);
  }
  for (auto& [id, peer] : peers_) {
    const zab::Member member = is_probed(id) ? *configs.find(id) : zab::Member{};
    auto election = election_addresses(member, shares_port_);
    auto learners = peer_addresses(member.quorum);
    if (election != peer.election_addresses || learners != peer.quorum_addresses) {
      if (!peer.election_addresses.empty()) peer.may_have_moved = false;
      peer.election_addresses = std::move(election);
      peer.quorum_addresses = std::move(learners);
      restart(peer, peer.is_heard ? kAfterElectionMs : kLinkIntervalMs);
    }
    if (peer.election_addresses.empty()) continue;
    check_election_port(id, peer);
    if (!shares_port_) check_quorum_port(id, peer);
    log_change(id, peer);
  }
  check_loopback();
}

void LinkMonitor::check_election_port(ServerId id, Peer& peer) {
  PortCheck& check = peer.election;
  if (!check.probe) {
    const bool is_in_doubt = !peer.has_accepted && (!peer.is_heard || peer.may_have_moved);
    if (now_ >= check.due && (peer.answers_hello || is_in_doubt))
      start_probe(id, peer, peer.answers_hello ? LinkDepth::identity : LinkDepth::handshake, check);
    return;
  }
  auto outcome = check.probe->outcome();
  if (!outcome) return;
  // A login follows the hello, so only the mesh's own attempts can show that it fails.
  if (outcome->failure.empty() && !outcome->instance && options_.logins)
    outcome->failure = mesh_.dial_failure(id);
  record(std::move(*outcome), check);
  if (check.last.failure.empty()) {
    peer.may_have_moved = false;
    if (check.last.instance) return;
    check.result = LinkResult::unknown;
    // A busy peer may have rejected the certificate after the probe had ended.
    peer.has_accepted = peer.is_heard || peer.was_heard || !options_.security;
    return;
  }
  peer.was_heard = false;
  // A wrong line does not heal, and an operator runs health right after replacing a machine.
  if (peer.may_have_moved) check.result = LinkResult::failed;
  if (peer.is_heard) check.due = now_.plus_ms(kLinkRetryMs);
  if (!peer.is_connected) peer.answers_hello = false;
}

// Returns true if this server has tried to follow the peer for long. After each initLimit it elects the same
// peer again, so a short interruption does not end the wait.
bool LinkMonitor::track_awaited_leader(ServerId id, Peer& peer) const {
  const zab::EngineStatus engine = engine_.status();
  const bool is_in_discovery = engine.phase() == zab::Phase::discovery;
  if (is_in_discovery && engine.leader() == id) {
    peer.last_awaited = now_;
    if (!peer.awaited_since) peer.awaited_since = now_;
  }
  const bool has_joined = !is_in_discovery && engine.role() != zab::Role::looking;
  if (has_joined || now_ >= peer.last_awaited.plus_ms(kLinkIntervalMs)) peer.awaited_since.reset();
  return peer.awaited_since && peer.last_awaited >= peer.awaited_since->plus_ms(kLinkIntervalMs);
}

void LinkMonitor::check_quorum_port(ServerId id, Peer& peer) {
  PortCheck& check = peer.quorum;
  const bool serves = last_served_ == now_;
  const bool must_be_open = track_awaited_leader(id, peer);
  if (serves && engine_.status().leader() == id) return record({}, check);
  // Without a leader, any peer may have opened this port.
  const bool is_electing = !serves && (!peer.answers_hello || now_ < last_served_.plus_ms(kLinkIntervalMs));
  // Apache ZooKeeper sends no vote when it joins an established leader, so only time can end this.
  const bool may_try_to_lead =
      !peer.answers_hello && now_ < last_without_leader_.plus_ms(init_limit_ms_ + kLinkIntervalMs);
  const bool is_unreachable = check.result == LinkResult::failed && !check.last.is_refused;
  if ((is_electing || may_try_to_lead) && !must_be_open && !is_unreachable) {
    check = {};
    check.due = now_.plus_ms(kAfterElectionMs);
  } else if (!check.probe) {
    if (now_ >= check.due) start_probe(id, peer, LinkDepth::connect, check);
  } else if (auto outcome = check.probe->outcome()) {
    const bool is_closed = outcome->is_refused && !must_be_open;
    if (outcome->is_refused) outcome->failure = is_closed ? "" : std::string(reports::kRefusedByLeader);
    record(std::move(*outcome), check);
    if (is_closed) check.result = LinkResult::closed;
    if (check.failing_since) check.due = now_.plus_ms(kLinkRetryMs);
  }
}

void LinkMonitor::start_probe(ServerId id, const Peer& peer, LinkDepth depth, PortCheck& check) {
  net::ElectionMeshOptions options = options_;
  if (peer.may_have_moved && !check.failing_since)
    options.connect_timeout_ms = std::min(options.connect_timeout_ms, kMovedConnectMs);
  check.started = now_;
  check.probe = std::make_shared<net::LinkProbe>(io_, std::move(options), mesh_.fallback_address(id));
  check.probe->start(depth == LinkDepth::connect ? peer.quorum_addresses : peer.election_addresses, depth);
}

// One probe is never enough, because a stall of this process makes it time out.
void LinkMonitor::record(net::LinkProbe::Outcome outcome, PortCheck& check) const {
  check.probe.reset();
  check.last = std::move(outcome);
  check.ended = now_;
  check.due = now_.plus_ms(kLinkIntervalMs);
  if (check.last.failure.empty()) {
    check.failing_since.reset();
    check.result = LinkResult::open;
  } else if (!check.failing_since) {
    check.failing_since = check.started;
    check.result = LinkResult::unknown;
  } else if (now_ >= check.failing_since->plus_ms(reports::kLastingFailureMs)) {
    check.result = LinkResult::failed;
  }
}

// --- Reports

std::vector<reports::ProbeReport> LinkMonitor::reports_of(ServerId id, const Peer& peer, Instant now) const {
  std::vector<reports::ProbeReport> list;
  const auto add = [&](const char* port, const std::vector<net::PeerAddress>& addresses,
                       const PortCheck& check) {
    if (addresses.empty()) return;
    const int64_t age_ms = check.ended == Instant{} ? 0 : now.ms() - check.ended.ms();
    list.push_back({id.value, port, dialled_text(addresses), check.result, age_ms, check.last.instance,
                    check.last.failure});
  };
  add(shares_port_ ? "quorum" : "election", peer.election_addresses, peer.election);
  if (!shares_port_) add("quorum", peer.quorum_addresses, peer.quorum);
  return list;
}

void LinkMonitor::describe(Instant now, reports::PortsReport& report) const {
  for (const auto& [id, peer] : peers_) {
    for (reports::ProbeReport& probe : reports_of(id, peer, now)) report.probes.push_back(std::move(probe));
  }
  report.process = reports::PeerProcess{mesh_.instance(), now.ms() - first_tick_.value_or(now).ms()};
  report.loopback = loopback_;
}

void LinkMonitor::log_change(ServerId id, Peer& peer) const {
  if (peer.election.result == LinkResult::failed || peer.quorum.result == LinkResult::failed) {
    const std::vector<reports::ProbeReport> probes = reports_of(id, peer, now_);
    const auto failed = std::ranges::find(probes, LinkResult::failed, &reports::ProbeReport::result);
    constexpr size_t kMaxLoggedCauses = 4;
    if (peer.logged_causes.size() >= kMaxLoggedCauses || !peer.logged_causes.insert(failed->cause).second)
      return;
    return logging::warn(
        "peer_unreachable",
        {{"server", id.value}, {"address", logging::word(failed->address)}, {"reason", failed->cause}});
  }
  const bool election_works =
      peer.answers_hello ? peer.election.result == LinkResult::open : peer.is_heard && !peer.may_have_moved;
  const bool quorum_works = shares_port_ || peer.quorum.result != LinkResult::unknown;
  if (election_works && quorum_works && !std::exchange(peer.logged_causes, {}).empty())
    logging::info("peer_reachable", {{"server", id.value}});
}

// --- This server's own address

void LinkMonitor::check_loopback() {
  if (now_ < loopback_due_ || resolver_.is_busy()) return;
  loopback_due_ = now_.plus_ms(kLinkRetryMs);
  const LoopbackCheck check(options_, engine_.status().configs().committed());
  // The mesh keeps the addresses of the other members current.
  const auto remote =
      check.remote_voter([](const std::string& host) { return errands::last_addresses(host).addresses; });
  if (check.host().empty() || !remote) return set_loopback(std::nullopt);
  loopback_due_ = now_.plus_ms(kLinkIntervalMs);
  resolver_.resolve(check.host(), 0, [this, check, voter = *remote](const auto& error, const auto& found) {
    if (!error)
      set_loopback(is_only_loopback(found) ? std::optional(check.report(found, voter)) : std::nullopt);
  });
}

void LinkMonitor::set_loopback(std::optional<reports::LoopbackReport> loopback) {
  if (loopback && !loopback_) {
    logging::warn("peer_ports_on_loopback",
                  {{"reason", "this server " + loopback->problem}, {"advice", loopback->remedy}});
  }
  loopback_ = std::move(loopback);
}

}  // namespace paddock
