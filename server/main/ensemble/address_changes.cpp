#include "server/main/ensemble/address_changes.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "server/logging/logger.h"
#include "server/net/peers/dial.h"

namespace paddock {
namespace {

constexpr int64_t kOldAddressCheckMs = 1000;

// The value of the member's server.N line.
std::string member_line_value(const zab::Member& member) {
  const std::string text = zab::Membership{{{member.id, member}}}.to_text();
  const size_t begin = text.find('=') + 1;
  return text.substr(begin, text.find('\n') - begin);
}

}  // namespace

struct AddressChanges::Change {
  zab::Member from;
  zab::Member to;
  std::string key;
  boost::asio::steady_timer timer;
  bool was_deferred = false;
  bool is_logged = false;         // since the last reload
  bool was_mistaken = false;      // another member has the old address and keeps it
  bool has_old_failed = false;    // at the last check
  bool has_new_accepted = false;  // before the current check of the old address
};

AddressChanges::AddressChanges(boost::asio::io_context& io, const PeerSettings& settings,
                               zab::EngineStatus engine, Apply apply)
    : io_(io),
      connect_timeout_ms_(settings.election.connect_timeout_ms),
      shares_port_(settings.shares_port),
      engine_(engine),
      apply_(std::move(apply)) {}

void AddressChanges::request(const std::vector<zab::Member>& members) {
  const auto earlier = std::exchange(changes_, {});
  for (const zab::Member& wanted : members) {
    const zab::Member* const current = engine_.configs().find(wanted.id);
    if (current == nullptr || *current == wanted) continue;
    // Frequent reloads must not keep restarting the check of a silent address.
    if (const auto same = earlier.find(wanted.id); same != earlier.end() && same->second->to == wanted) {
      same->second->is_logged = false;
      changes_.insert(*same);
      continue;
    }
    changes_[wanted.id] = std::make_shared<Change>(
        Change{*current, wanted, fmt::format("server.{}", wanted.id.value), boost::asio::steady_timer(io_)});
    check_after(changes_[wanted.id], 0);
  }
  for (const auto& [id, other] : engine_.configs().committed().members) {
    if (changes_.contains(id)) continue;
    for (const auto& entry : changes_) {
      if (entry.second->from.election == other.election) entry.second->was_mistaken = true;
    }
  }
}

void AddressChanges::describe(reports::PortsReport& report) const {
  for (const auto& [id, change] : changes_) {
    if (!change->was_deferred) continue;
    report.pending_addresses.push_back({id.value, text_of(open_ports(change->from).front()),
                                        text_of(open_ports(change->to).front()), change->has_old_failed});
  }
}

std::vector<net::PeerAddress> AddressChanges::open_ports(const zab::Member& member) const {
  std::vector<zab::Address> addresses = member.election;
  if (shares_port_) addresses.insert(addresses.end(), member.quorum.begin(), member.quorum.end());
  return peer_addresses(addresses);
}

void AddressChanges::check_after(const std::shared_ptr<Change>& change, int64_t delay_ms) {
  change->timer.expires_after(std::chrono::milliseconds(delay_ms));
  change->timer.async_wait([this, weak = std::weak_ptr(change)](const boost::system::error_code&) {
    if (const auto waiting = weak.lock()) check(waiting);
  });
}

void AddressChanges::check(const std::shared_ptr<Change>& change) {
  const std::vector<net::PeerAddress> ports = open_ports(change->from);
  const bool is_same_machine = std::ranges::find_first_of(ports, open_ports(change->to)) != ports.end();
  if (is_same_machine || change->was_mistaken) return complete(change);
  if (engine_.phase() == zab::Phase::broadcast && engine_.leader() == change->to.id) return defer(change);
  net::Dial::start(io_, ports, connect_timeout_ms_,
                   [this, weak = std::weak_ptr(change)](const boost::system::error_code& error, const auto&) {
                     const auto waiting = weak.lock();
                     if (!waiting) return;
                     if (!error || error == boost::asio::error::no_descriptors) return defer(waiting);
                     if (!waiting->was_deferred) return complete(waiting);
                     check_new_address(waiting, error == boost::asio::error::connection_refused);
                   });
}

// An outage can end between the checks of the two addresses. So a silent old address counts only if the new
// one has accepted both before and after it. A refusal shows by itself that the network works.
void AddressChanges::check_new_address(const std::shared_ptr<Change>& change, bool is_old_refused) {
  change->has_old_failed = true;
  const auto done = [this, weak = std::weak_ptr(change), is_old_refused](
                        const boost::system::error_code& error, const auto&) {
    const auto waiting = weak.lock();
    if (!waiting) return;
    const bool had_accepted = std::exchange(waiting->has_new_accepted, !error);
    if (!error && (is_old_refused || had_accepted)) return complete(waiting);
    check_after(waiting, error ? kOldAddressCheckMs : 0);
  };
  net::Dial::start(io_, open_ports(change->to), connect_timeout_ms_, done);
}

void AddressChanges::defer(const std::shared_ptr<Change>& change) {
  change->was_deferred = true;
  change->has_old_failed = change->has_new_accepted = false;
  check_after(change, kOldAddressCheckMs);
  if (std::exchange(change->is_logged, true)) return;
  const std::string reason = fmt::format(
      "server {} still answers at {}. The change applies when it has stopped there and runs at the new "
      "address. If another program answers, restart this server",
      change->to.id.value, text_of(open_ports(change->from).front()));
  logging::warn(
      "setting_deferred",
      {{"key", logging::word(change->key)}, {"to", member_line_value(change->to)}, {"reason", reason}});
}

void AddressChanges::complete(const std::shared_ptr<Change>& change) {
  changes_.erase(change->to.id);
  apply_(change->to);
  logging::info("setting_changed", {{"key", logging::word(change->key)},
                                    {"from", member_line_value(change->from)},
                                    {"to", member_line_value(change->to)}});
}

}  // namespace paddock
