#include "server/net/peers/peer_locator.h"

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <utility>

#include "protocol/errands/name_look_ups.h"

namespace paddock::net {
namespace {

constexpr size_t kMaxLocationProbes = 32;

std::optional<boost::asio::ip::address> numeric_address(const std::string& text) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(text, error);
  return error ? std::nullopt : std::optional(address);
}

bool resolves_to(const std::string& host, const std::string& address) {
  const auto number = numeric_address(address);
  return number && std::ranges::count(errands::last_addresses(host).addresses, *number) > 0;
}

}  // namespace

bool is_named(const std::vector<PeerAddress>& addresses) {
  return !addresses.empty() && !numeric_address(addresses.front().host);
}

PeerLocator::PeerLocator(boost::asio::io_context& io, const ElectionMeshOptions& options, OnFound on_found)
    : io_(io), options_(options), on_found_(std::move(on_found)) {}

void PeerLocator::set_members(const std::map<ServerId, std::vector<PeerAddress>>& members) {
  std::erase_if(members_, [&](const auto& entry) {
    const auto found = members.find(entry.first);
    return found == members.end() || !is_named(found->second) ||
           found->second.front() != entry.second.configured;
  });
  end_probes([this](const Probe& each) { return !tracks(each.location.server); });
  for (const auto& [server, addresses] : members) {
    if (is_named(addresses)) members_.try_emplace(server, Member{addresses.front()});
  }
}

std::vector<ServerId> PeerLocator::set_directories(const quorum::DirectoryIds& directories, ServerId leader) {
  directories_ = directories;
  leader_ = leader;
  end_probes(
      [this](const Probe& each) { return each.location.directory != 0 && is_replaced(each.location); });
  std::vector<ServerId> revoked;
  for (const auto& [server, member] : members_) {
    if (revoke_if_replaced(server)) revoked.push_back(server);
    // The table arrives on another connection than claims and grants, and may be later.
    if (const auto claim = member.claim) take_claim(*claim, false);
    if (const auto grant = member.grant; grant && !leads() && is_confirmed(*grant)) take_grant(*grant);
  }
  has_news_ = !members_.empty();
  return revoked;
}

bool PeerLocator::is_confirmed(const quorum::Location& location) const {
  return location.directory != 0 && directories_.contains(location.server) && !is_replaced(location);
}

bool PeerLocator::is_replaced(const quorum::Location& location) const {
  const auto known = directories_.find(location.server);
  return known != directories_.end() && known->second != location.directory;
}

bool PeerLocator::revoke_if_replaced(ServerId server) {
  const Member& member = members_.at(server);
  if (!member.location || !is_replaced(*member.location)) return false;
  // A grant of release 0.4.0 names no directory, so it is judged when the process has reported its own.
  if (member.location->directory == 0 && !member.connected_instance) return false;
  note_disconnected(server);
  return true;
}

void PeerLocator::note_connected(ServerId server) {
  if (!tracks(server)) return;
  Member& member = members_.at(server);
  member.is_connected = true;
  member.connected_instance.reset();
  member.claim.reset();
}

bool PeerLocator::note_process(const quorum::Location& process) {
  if (!tracks(process.server)) return true;
  note_connected(process.server);
  Member& member = members_.at(process.server);
  member.connected_instance = process.instance;
  if (member.location && member.location->instance != process.instance) member.location.reset();
  if (member.location) member.location->directory = process.directory;
  return !revoke_if_replaced(process.server);
}

void PeerLocator::note_disconnected(ServerId server) {
  if (!tracks(server)) return;
  Member& member = members_.at(server);
  member = Member{member.configured, member.grant, member.refused_instance};
}

bool PeerLocator::accepts(const quorum::Location& location) const {
  if (!tracks(location.server)) return false;
  const Member& member = members_.at(location.server);
  return !member.location && (!member.is_connected || member.connected_instance == location.instance);
}

void PeerLocator::take_grant(const quorum::Location& location) {
  const auto address = numeric_address(location.address);
  if (!address || address->is_unspecified() || !tracks(location.server)) return;
  // It comes from an earlier leader.
  if (leads() ? !is_confirmed(location) : location.directory == 0 && !directories_.empty()) return;
  quorum::Location granted = location;
  granted.address = address->to_string();
  Member& member = members_.at(location.server);
  member.grant = granted;
  if (is_replaced(granted) || !accepts(granted)) return;
  if (!resolves_to(member.configured.host, granted.address)) return probe(granted, member.configured);
  // Without a connection, the grant may be as old as the name.
  if (member.is_connected) accept(granted);
}

void PeerLocator::take_claim(const quorum::Location& location, bool is_vacant) {
  if (!accepts(location)) return;
  Member& member = members_.at(location.server);
  if (member.is_connected) member.claim = location;
  // A block-level clone has the same directory, so a grant is for one process.
  const bool was_granted = member.grant && member.grant->instance == location.instance;
  const bool is_in_use = member.is_connected && (leads() || location.server == leader_);
  if (is_confirmed(location) && (was_granted || is_in_use || is_vacant)) take_grant(location);
}

std::string PeerLocator::take_refusal(const quorum::Location& claim) {
  if (!leads() || !tracks(claim.server) || is_confirmed(claim)) return {};
  Member& member = members_.at(claim.server);
  const auto address = numeric_address(claim.address);
  if (!address || resolves_to(member.configured.host, claim.address)) return {};
  if (std::exchange(member.refused_instance, claim.instance) == claim.instance) return {};
  const bool has_other = is_replaced(claim) && claim.directory != 0 && directories_.at(claim.server) != 0;
  return fmt::format(
      "server {} is not called at {} until {} resolves to that address, because {}", claim.server.value,
      address->to_string(), member.configured.host,
      has_other ? "another data directory was last synchronized under its id. If that machine has been "
                  "replaced, stop it and erase its data"
                : "this leader does not know its data directory");
}

void PeerLocator::accept(const quorum::Location& location) {
  Member& member = members_.at(location.server);
  member.location = location;
  if (member.claim) member.location->directory = member.claim->directory;
  has_news_ = true;
}

void PeerLocator::probe(const quorum::Location& location, PeerAddress address) {
  const Clock::time_point now = Clock::now();
  const auto timeout = std::chrono::milliseconds(options_.connect_timeout_ms);
  end_probes([&](const Probe& each) { return now - each.started > timeout; });
  if (probes_.size() >= kMaxLocationProbes || std::ranges::count(probes_, location, &Probe::location) > 0)
    return;
  address.pinned = location.address;
  const auto verifier = std::make_shared<AddressVerifier>(io_, options_, std::vector{std::move(address)});
  probes_.push_back({location, now, verifier});
  verifier->verify(location.instance, [this, location](AddressVerifier::Outcome outcome, const std::string&) {
    if (outcome != AddressVerifier::Outcome::verified) return;
    end_probes([&](const Probe& each) { return each.location == location; });
    if (!accepts(location)) return;
    accept(location);
    on_found_(location, members_.at(location.server).configured.host);
  });
}

void PeerLocator::end_probes(const std::function<bool(const Probe&)>& matches) {
  for (const Probe& each : probes_) {
    if (matches(each)) each.verifier->close();
  }
  probes_.remove_if(matches);
}

std::string PeerLocator::address_of(ServerId server) const {
  return tracks(server) ? members_.at(server).location.value_or(quorum::Location{}).address : "";
}

std::vector<quorum::Location> PeerLocator::grants() const {
  std::vector<quorum::Location> known;
  for (const auto& entry : members_) {
    if (const auto& location = entry.second.location; location && is_confirmed(*location))
      known.push_back(*location);
  }
  return known;
}

}  // namespace paddock::net
