// Where another server listens: as configured, resolved anew at each attempt.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace paddock::net {

struct PeerAddress {
  std::string host;  // a name or an address without brackets
  int32_t port = 0;
  // An election address has the quorum port here if that carries elections. `port` is then the fallback.
  int32_t shared_port = 0;
  // Not empty: this numeric address is dialed. Certificates and logins are still checked against `host`.
  std::string pinned = {};
  friend bool operator==(const PeerAddress&, const PeerAddress&) = default;
};

// Returns a numeric address to try if those of a name fail, or an empty string.
using FallbackAddress = std::function<std::string()>;

// "host:port"; an IPv6 address in brackets.
std::string text_of(const PeerAddress& address);

}  // namespace paddock::net
