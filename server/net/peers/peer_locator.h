// PeerLocator: the numeric addresses at which members run, for use while their names are stale or missing
// (rule "stale names"). It tracks only members that are configured by name.
//
// Owner: the election mesh, which passes it only the reports of authenticated members of this cluster.
// Threads: the loop thread.
//
// Invariants
// 1. It accepts an address if the member's name resolves to it, or if the reported process answers a probe
//    there with the member's certificate and login. An address behind NAT is therefore not used.
// 2. While a member is connected, only that process can set its address.
// 3. It forgets an address when the connection or a dial fails, because another pod may get it next.
// 4. A bounded number of probes is in flight, and a failed one is not repeated at once.
// 5. Only an established leader accepts a process that DNS does not name on its own word. Other servers need
//    a third member's report. A clone could otherwise complete a second quorum beyond a partition.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/quorum/locations.h"
#include "server/net/peers/address_verifier.h"

namespace paddock::net {

class PeerLocator {
 public:
  // Called when a probe has found a member at an address to which `host` does not resolve.
  using OnFound = std::function<void(const quorum::Location&, const std::string& host)>;

  // `options` must outlive it.
  PeerLocator(boost::asio::io_context& io, const ElectionMeshOptions& options, OnFound on_found);

  // Replaces the earlier members. With none, no probe remains.
  void set_members(const std::map<ServerId, std::vector<PeerAddress>>& members);
  bool tracks(ServerId server) const { return members_.contains(server); }

  // `instance` is that of the connected process, once it has reported one.
  void note_connected(ServerId server, std::optional<int64_t> instance = std::nullopt);
  void note_disconnected(ServerId server);
  // A third member has accepted this location, or this server leads and admits it.
  void take_report(const quorum::Location& location);
  // The member's own report.
  void take_claim(const quorum::Location& location);
  // There are claims or locations that a leader would have to act on.
  bool has_news() const { return has_news_; }
  // Only on an established leader. Admits the claims of connected members, and clears has_news().
  void admit_claims();

  // Empty if it is unknown.
  std::string address_of(ServerId server) const;
  std::vector<quorum::Location> locations() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Member {
    PeerAddress configured;
    std::optional<int64_t> admitted_instance = {};  // outlasts its connection
    bool is_connected = false;
    std::optional<int64_t> connected_instance = {};
    std::optional<quorum::Location> claim = {};
    std::optional<quorum::Location> location = {};
  };
  struct Probe {
    quorum::Location location;
    Clock::time_point started;
    std::shared_ptr<AddressVerifier> verifier;
  };

  bool accepts(const quorum::Location& location) const;
  void accept(const quorum::Location& location);
  void probe(const quorum::Location& location, PeerAddress address);
  void end_probes(const std::function<bool(const Probe&)>& matches);

  boost::asio::io_context& io_;
  const ElectionMeshOptions& options_;
  const OnFound on_found_;
  std::map<ServerId, Member> members_;
  bool has_news_ = false;
  std::list<Probe> probes_;  // in flight or failed
};

// Whether the first address has a host name, and not a number.
bool is_named(const std::vector<PeerAddress>& addresses);

}  // namespace paddock::net
