// Context: what the parts of PeerIdentity share, and the queue of their decisions.
//
// Owner: PeerIdentity. Threads: one.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/time.h"
#include "server/peer_identity/decisions.h"

namespace paddock::peer_identity {

class Context {
 public:
  Context(const Options& settings, const LocalServer& server) : options(settings), local(server) {}

  const Options options;
  const LocalServer& local;
  std::map<ServerId, Addresses> members;  // without this server
  int64_t config_version = 0;
  Instant now;

  // Whether the member's numeric address is of interest: it has a name, and DNS is not the only authority.
  bool is_located(ServerId server) const;
  // "host:port" of its first address, as a peer dials it. Requires: the member has an address.
  std::string configured_address(ServerId server) const;

  void decide(Decision decision) { decisions_.push_back(std::move(decision)); }
  void admit(const Caller& caller);
  ProbeId start_probe(ServerId server, std::string pinned = {});
  // Whoever reaches the port can cause such a remark, so at most one is logged each second. Returns whether
  // this one is.
  bool remark_at_limited_rate(std::string text);
  std::optional<Decision> take_decision();

 private:
  std::deque<Decision> decisions_;
  uint64_t probes_ = 0;
  int64_t next_anonymous_id_ = -1;
  std::optional<Instant> remarked_at_;
};

// The canonical form of a numeric address. Nothing for a name.
std::optional<std::string> numeric_address(const std::string& text);
// Whether it is 0.0.0.0 or ::, in any spelling.
bool is_unspecified(const std::string& text);
// Whether the first address has a host name.
bool is_named(const Addresses& addresses);
// The address in a hello. Nothing if it cannot be dialed.
std::optional<Address> address_in(std::string_view hello_address);
bool is_among(const std::optional<Address>& address, const Addresses& configured);

}  // namespace paddock::peer_identity
