#include "server/peer_identity/locator.h"

#include <fmt/format.h>

#include <algorithm>

namespace paddock::peer_identity {

void Locator::update_members() {
  std::erase_if(members_, [&](const auto& entry) {
    return !context_.is_located(entry.first) ||
           context_.members.at(entry.first).front() != entry.second.configured;
  });
  end_probes([this](const Probe& each) { return !tracks(each.location.server); });
  for (const auto& [server, addresses] : context_.members) {
    if (context_.is_located(server)) members_.try_emplace(server, Member{addresses.front()});
  }
}

// --- The leader's table

void Locator::set_directories(const quorum::DirectoryIds& directories, ServerId leader) {
  directories_ = directories;
  leader_ = leader;
  end_probes([this](const Probe& each) { return is_replaced(each.location); });
  for (const auto& [server, member] : members_) {
    revoke_if_replaced(server);
    // The table arrives on another connection than claims and grants, and may be later.
    if (const auto claim = member.claim) consider_claim(*claim, false);
    if (const auto grant = member.grant; grant && !leads() && is_confirmed(*grant)) take_grant(*grant);
  }
  has_news_ = !members_.empty();
}

bool Locator::is_confirmed(const quorum::Location& location) const {
  return location.directory != 0 && directories_.contains(location.server) && !is_replaced(location);
}

bool Locator::is_replaced(const quorum::Location& location) const {
  const auto known = directories_.find(location.server);
  return known != directories_.end() && known->second != location.directory;
}

bool Locator::revoke_if_replaced(ServerId server) {
  const Member& member = members_.at(server);
  if (!member.location || !is_replaced(*member.location)) return false;
  note_disconnected(server);
  context_.decide(Remark{fmt::format(
      "server {} has another data directory now, so its earlier address is no longer used", server.value)});
  context_.decide(Reconnect{server});
  return true;
}

// --- Connections

void Locator::note_connected(ServerId server) {
  if (!tracks(server)) return;
  Member& member = members_.at(server);
  member.is_connected = true;
  member.unanswered_requests = 0;
  member.connected_instance.reset();
  member.claim.reset();
}

bool Locator::note_process(const quorum::Location& process) {
  if (!tracks(process.server)) return true;
  note_connected(process.server);
  Member& member = members_.at(process.server);
  member.connected_instance = process.instance;
  if (member.location && member.location->instance != process.instance) {
    member.location.reset();
    // This server may have dialed the earlier process's address. No table could revoke that connection.
    const bool was_dialed = process.server < context_.options.self;
    if (was_dialed && !context_.local.resolves_to(member.configured.host, process.address)) {
      note_disconnected(process.server);
      context_.decide(Reconnect{process.server});
      return false;
    }
  }
  if (member.location) member.location->directory = process.directory;
  return !revoke_if_replaced(process.server);
}

void Locator::note_disconnected(ServerId server) {
  if (!tracks(server)) return;
  Member& member = members_.at(server);
  member = Member{member.configured, member.grant, member.explained_instance, member.unanswered_requests};
}

// --- Claims and grants

bool Locator::accepts(const quorum::Location& location) const {
  if (!tracks(location.server)) return false;
  const Member& member = members_.at(location.server);
  return !member.location && (!member.is_connected || member.connected_instance == location.instance);
}

void Locator::take_claim(const quorum::Location& location) {
  consider_claim(location, context_.local.leads_without(location.server));
}

// `is_vacant`: this server leads, and has no learner with that id.
void Locator::consider_claim(const quorum::Location& location, bool is_vacant) {
  if (!accepts(location)) return;
  Member& member = members_.at(location.server);
  if (member.is_connected) member.claim = location;
  // A block-level clone has the same directory, so a grant is for one process.
  const bool was_granted = member.grant && member.grant->instance == location.instance;
  // A leader may grant the address of a process that it hears. A follower may use that of its leader.
  const bool is_in_use = member.is_connected && (leads() || location.server == leader_);
  if (is_confirmed(location) && (was_granted || is_in_use || is_vacant)) take_grant(location);
}

void Locator::take_grant(const quorum::Location& location) {
  if (!context_.options.follows_moved_peers) return;
  const auto address = numeric_address(location.address);
  if (!address || is_unspecified(*address) || !tracks(location.server)) return;
  // No table could revoke a grant without a directory. On a leader, a grant comes from an earlier leader.
  if (location.directory == 0 || (leads() && !is_confirmed(location))) return;
  quorum::Location granted = location;
  granted.address = *address;
  Member& member = members_.at(location.server);
  member.grant = granted;
  if (is_replaced(granted) || !accepts(granted)) return;
  if (!context_.local.resolves_to(member.configured.host, granted.address)) return probe(granted);
  // Without a connection, the grant may be as old as the name.
  if (member.is_connected) accept(granted);
}

void Locator::accept(const quorum::Location& location) {
  Member& member = members_.at(location.server);
  member.location = location;
  if (member.claim) member.location->directory = member.claim->directory;
  has_news_ = true;
}

void Locator::explain_wait(const quorum::Location& claim) {
  constexpr int kLastingRequests = 3;
  if (!leads() || !tracks(claim.server)) return;
  Member& member = members_.at(claim.server);
  const auto address = numeric_address(claim.address);
  if (!address || context_.local.resolves_to(member.configured.host, claim.address)) return;
  const char* reason = "this leader does not know its data directory";
  if (is_confirmed(claim)) {
    // Behind NAT, the name resolves to another address and still leads to the caller.
    if (context_.options.follows_moved_peers || member.is_connected) return;
    member.unanswered_requests = std::min(member.unanswered_requests + 1, kLastingRequests);
    if (member.unanswered_requests < kLastingRequests) return;
    reason = "paddock.followMovedPeers is off. If that machine is a clone, stop it";
  } else if (is_replaced(claim) && claim.directory != 0 && directories_.at(claim.server) != 0) {
    reason =
        "another data directory was last synchronized under its id. If that machine has been replaced, stop "
        "it and erase its data";
  }
  if (std::exchange(member.explained_instance, claim.instance) == claim.instance) return;
  context_.decide(
      Remark{fmt::format("server {} is not called at {} until {} resolves to that address, because {}",
                         claim.server.value, *address, member.configured.host, reason)});
}

std::string Locator::address_of(ServerId server) const {
  return tracks(server) ? members_.at(server).location.value_or(quorum::Location{}).address : "";
}

std::vector<quorum::Location> Locator::grants() const {
  std::vector<quorum::Location> known;
  for (const auto& entry : members_) {
    if (const auto& location = entry.second.location; location && is_confirmed(*location))
      known.push_back(*location);
  }
  return known;
}

// --- Probes

void Locator::probe(const quorum::Location& location) {
  constexpr size_t kMaxProbes = 32;
  const int64_t timeout_ms = context_.options.connect_timeout_ms;
  end_probes(
      [&](const Probe& each) { return each.has_failed && context_.now > each.started.plus_ms(timeout_ms); });
  if (probes_.size() >= kMaxProbes || std::ranges::count(probes_, location, &Probe::location) > 0) return;
  probes_.push_back({context_.start_probe(location.server, location.address), location, context_.now});
}

void Locator::take_probe_result(ProbeId probe, const Result<int64_t>& found) {
  const auto entry = std::ranges::find(probes_, probe, &Probe::id);
  if (entry == probes_.end()) return;
  entry->has_failed = !found || *found != entry->location.instance;
  if (entry->has_failed) return;
  const quorum::Location location = entry->location;
  probes_.erase(entry);
  if (!accepts(location)) return;
  accept(location);
  context_.decide(Remark{fmt::format(
      "found server {} at {}, to which {} does not resolve; that address is used if the name fails",
      location.server.value, location.address, members_.at(location.server).configured.host)});
  context_.decide(DialMember{location.server});
}

void Locator::end_probes(const std::function<bool(const Probe&)>& matches) {
  for (const Probe& each : probes_) {
    if (matches(each)) context_.decide(CancelProbe{each.id});
  }
  probes_.remove_if(matches);
}

}  // namespace paddock::peer_identity
