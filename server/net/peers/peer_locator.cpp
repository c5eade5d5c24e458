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

void PeerLocator::note_connected(ServerId server, std::optional<int64_t> instance) {
  if (!tracks(server)) return;
  Member& member = members_.at(server);
  member.is_connected = true;
  member.connected_instance = instance;
  member.claim.reset();
  if (instance && member.location && member.location->instance != *instance) member.location.reset();
}

void PeerLocator::note_disconnected(ServerId server) {
  if (!tracks(server)) return;
  Member& member = members_.at(server);
  member = Member{member.configured, member.admitted_instance};
}

bool PeerLocator::accepts(const quorum::Location& location) const {
  if (!tracks(location.server)) return false;
  const Member& member = members_.at(location.server);
  return !member.location && (!member.is_connected || member.connected_instance == location.instance);
}

void PeerLocator::take_report(const quorum::Location& location) {
  const auto address = numeric_address(location.address);
  if (!address || address->is_unspecified() || !tracks(location.server)) return;
  Member& member = members_.at(location.server);
  if (!member.location) member.admitted_instance = location.instance;
  if (!accepts(location)) return;
  const quorum::Location reported{location.server, location.instance, address->to_string()};
  if (!resolves_to(member.configured.host, reported.address)) return probe(reported, member.configured);
  // Without a connection, the report may be as old as the name.
  if (member.is_connected) accept(reported);
}

void PeerLocator::take_claim(const quorum::Location& location) {
  if (!accepts(location)) return;
  Member& member = members_.at(location.server);
  if (member.admitted_instance == location.instance || resolves_to(member.configured.host, location.address))
    return take_report(location);
  if (!member.is_connected) return;
  member.claim = location;
  has_news_ = true;
}

void PeerLocator::admit_claims() {
  for (auto& entry : members_) {
    if (const auto claim = std::exchange(entry.second.claim, std::nullopt)) take_report(*claim);
  }
  has_news_ = false;
}

void PeerLocator::accept(const quorum::Location& location) {
  Member& member = members_.at(location.server);
  member.location = location;
  member.admitted_instance = location.instance;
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

std::vector<quorum::Location> PeerLocator::locations() const {
  std::vector<quorum::Location> known;
  for (const auto& entry : members_) {
    if (const auto& location = entry.second.location) known.push_back(*location);
  }
  return known;
}

}  // namespace paddock::net
