// Lets a Catch2 case skip itself on a machine without an IPv6 loopback address, such as a container.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>

namespace paddock::tests {

inline bool has_ipv6_or_skips() {
  sockaddr_in6 loopback{};
  loopback.sin6_family = AF_INET6;
  loopback.sin6_addr = in6addr_loopback;
  const int probe = ::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool is_bound =
      probe >= 0 && ::bind(probe, reinterpret_cast<const sockaddr*>(&loopback), sizeof loopback) == 0;
  if (probe >= 0) ::close(probe);
  if (!is_bound) WARN("skipped: this machine has no IPv6");
  return is_bound;
}

}  // namespace paddock::tests
