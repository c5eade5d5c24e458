#include "server/etcd_entry/start/member_lookup.h"

#include <fmt/format.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdio>
#include <list>
#include <memory>
#include <string>
#include <utility>

#include "protocol/base/host_port.h"
#include "protocol/errands/errands.h"
#include "server/net/peers/directory_query.h"
#include "server/net/peers/peer_logins.h"
#include "server/net/peers/peer_security.h"

namespace paddock {
namespace {

using LookupClock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kLookupPause{250};
// A new cluster must not wait long for members that are not there yet.
constexpr std::chrono::seconds kOptionalLookupTime{1};
constexpr std::chrono::seconds kRequiredLookupTime{6};
// A script may start the member and add it at the same time, and a follower may lag.
constexpr std::chrono::seconds kUnlistedGrace{2};

struct LookupRound {
  std::optional<LookupAnswer> newest;
  bool is_complete = true;
  bool has_unsupported_peer = false;
  std::string failures;
};

LookupRound summarize(const std::list<net::DirectoryQuery>& queries, const etcd_entry::MemberLookup& lookup) {
  using Outcome = net::DirectoryQuery::Outcome;
  const auto rank = [](const zab::MemberDirectory& each) { return std::pair(each.applied, each.is_leader); };
  LookupRound round;
  auto peer = lookup.peers.begin();
  for (const net::DirectoryQuery& query : queries) {
    const zab::Member& asked = *peer++;
    const zab::Address& address = asked.quorum.front();
    const bool is_answered = query.outcome() == Outcome::answered;
    auto directory = is_answered ? zab::decode_directory(query.text()) : std::nullopt;
    round.is_complete = round.is_complete && query.outcome() != Outcome::pending;
    if (query.outcome() == Outcome::unsupported || (is_answered && !directory)) {
      round.has_unsupported_peer = true;
    } else if (!directory || directory->applied == Zxid{}) {
      round.failures += fmt::format("; {}: {}", join_host_port(address.host, address.port),
                                    directory ? "it has no data" : query.text());
    } else if (!round.newest || rank(*directory) > rank(round.newest->directory)) {
      round.newest = LookupAnswer{std::move(*directory), asked};
    }
  }
  return round;
}

LookupRound ask_peers(boost::asio::io_context& io, const PeerSettings& settings,
                      const etcd_entry::MemberLookup& lookup) {
  std::list<net::DirectoryQuery> queries;
  for (const zab::Member& peer : lookup.peers)
    queries.emplace_back(io, settings.election, election_addresses(peer, settings.shares_port));
  const auto began = LookupClock::now();
  for (;;) {
    LookupRound round = summarize(queries, lookup);
    const bool needs_answer = lookup.is_required && !round.newest && !round.has_unsupported_peer;
    const auto deadline = began + (needs_answer ? kRequiredLookupTime : kOptionalLookupTime);
    if (round.is_complete || (round.newest && round.newest->directory.is_leader) ||
        LookupClock::now() >= deadline)
      return round;
    io.run_one_until(deadline);
  }
}

std::optional<LookupAnswer> await_directory(boost::asio::io_context& io, const PeerSettings& settings,
                                            const etcd_entry::MemberLookup& lookup) {
  const auto began = LookupClock::now();
  std::string printed;
  for (;; io.run_for(kLookupPause)) {
    LookupRound round = ask_peers(io, settings, lookup);
    if (!lookup.is_required || (!round.newest && round.has_unsupported_peer)) return std::move(round.newest);
    if (round.newest) {
      const bool is_certain =
          round.newest->directory.has_leader && LookupClock::now() >= began + kUnlistedGrace;
      if (is_certain || round.newest->directory.find(lookup.addresses) != nullptr)
        return std::move(round.newest);
      if (round.newest->directory.has_leader) continue;
      round.failures += "; the peers that respond have no leader, and no member with this peer URL";
    }
    if (std::exchange(printed, round.failures) != round.failures)
      std::fprintf(stderr, "etcd: waiting for a peer to report this member's id%s\n", printed.c_str());
  }
}

}  // namespace

Result<std::optional<LookupAnswer>> look_up_members(const PeerSettings& settings,
                                                    const etcd_entry::MemberLookup& lookup) {
  boost::asio::io_context io(1);
  const auto keep_running = boost::asio::make_work_guard(io);
  PeerSettings secured = settings;
  if (settings.security) {
    secured.election.security =
        std::make_shared<net::PeerSecurity>(io, *settings.security, [](std::string_view) {});
    if (auto opened = secured.election.security->open(); !opened) return opened.fault();
  }
  const auto tasks = std::make_shared<errands::Errands>(io.get_executor());
  if (secured.logins) {
    net::PeerLogins logins = *secured.logins;
    logins.errands = tasks;
    secured.election.logins = std::make_shared<const net::PeerLogins>(std::move(logins));
  }
  auto directory = await_directory(io, secured, lookup);
  tasks->close();
  io.poll();  // completes the cancelled operations
  return directory;
}

}  // namespace paddock
