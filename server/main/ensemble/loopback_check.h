// LoopbackCheck: finds peer ports that listen only on loopback although a voter is on another machine. Debian
// and Ubuntu cause this, because their /etc/hosts maps the machine's own name to 127.0.1.1.
//
// A value without I/O. The caller looks up the names, because `--check` may wait for them and a server may
// not.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "protocol/errands/resolver.h"
#include "protocol/membership/membership.h"
#include "protocol/reports/port_report.h"
#include "server/net/peers/election_mesh.h"

namespace paddock {

class LoopbackCheck {
 public:
  // Returns no address for a name that does not resolve.
  using Lookup = std::function<std::vector<boost::asio::ip::address>(const std::string& name)>;

  LoopbackCheck(const net::ElectionMeshOptions& options, zab::Membership membership);

  // The host to which the peer ports bind. Empty for a wildcard, and for several hosts.
  const std::string& host() const { return host_; }
  // Another voter that has no loopback address.
  std::optional<ServerId> remote_voter(const Lookup& lookup) const;
  // Requires: `own` are the addresses of host(), and is_only_loopback(own).
  reports::LoopbackReport report(const errands::Resolver::Endpoints& own, ServerId remote) const;

 private:
  ServerId self_;
  zab::Membership membership_;
  std::string host_;
  bool has_listen_address_;  // paddock.peerListenAddress
};

// False if there is no address.
bool is_only_loopback(const errands::Resolver::Endpoints& endpoints);

}  // namespace paddock
