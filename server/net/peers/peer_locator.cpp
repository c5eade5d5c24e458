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
  if (instance && member.location && member.location->instance != *instance) member.location.reset();
}

void PeerLocator::note_disconnected(ServerId server) {
  if (tracks(server)) members_.at(server) = Member{members_.at(server).configured};
}

bool PeerLocator::accepts(const quorum::Location& location) const {
  if (!tracks(location.server)) return false;
  const Member& member = members_.at(location.server);
  return !member.location && (!member.is_connected || member.connected_instance == location.instance);
}

void PeerLocator::take_report(const quorum::Location& location) {
  const auto address = numeric_address(location.address);
  if (!address || address->is_unspecified() || !accepts(location)) return;
  Member& member = members_.at(location.server);
  const quorum::Location reported{location.server, location.instance, address->to_string()};
  // Without a connection, the report may be as old as the name.
  const bool is_resolved =
      std::ranges::count(errands::last_addresses(member.configured.host).addresses, *address) > 0;
  if (!is_resolved) return probe(reported, member.configured);
  if (member.is_connected) member.location = reported;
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
    Member& member = members_.at(location.server);
    member.location = location;
    on_found_(location, member.configured.host);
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
