// Certificates with wildcards, and whether ZKHostnameVerifier of Apache ZooKeeper 3.10.0 accepts each for a
// host. The server and the client must agree with it.
#pragma once

#include <array>

namespace paddock::tests {

struct WildcardCase {
  const char* common_name;
  const char* alternative_names;  // empty: none
  const char* host;
  bool is_accepted;
};

inline constexpr auto kWildcardCases = std::to_array<WildcardCase>({
    {"any", "DNS:*.zk-hs", "zk-1.zk-hs", true},
    {"any", "DNS:*.zk-hs", "zk-1.deeper.zk-hs", false},
    {"any", "DNS:*.zk-hs", "zk-hs", false},
    {"any", "DNS:*.zk-hs", "zk-1.zk-hs.", false},
    {"any", "DNS:other,DNS:ZK-*.example.org", "zk-1.Example.org", true},
    {"any", "DNS:zk-*.example.org", "zk-.example.org", true},
    {"any", "DNS:zk-*.example.org", "db-1.example.org", false},
    {"any", "DNS:zk-*.example.org", "zk-1.a.example.org", false},
    {"any", "DNS:zk*k.example.org", "zk.example.org", false},
    {"any", "DNS:*-zk.example.org", "a_1-zk.example.org", true},
    {"any", "DNS:zk.*.example.org", "zk.eu.example.org", true},
    {"any", "DNS:zk.*", "zk.prod", true},
    {"any", "DNS:*.*.example.org", "zk.eu.example.org", false},
    {"any", "DNS:*", "zk1", true},
    {"any", "DNS:*", "zk1.prod", false},
    {"any", "DNS:127.0.0.*", "127.0.0.1", false},
    {"zk-*.prod", "", "zk-1.prod", true},
    {"zk-*.prod", "email:ops@example.org", "zk-1.prod", true},
    {"*.example.org", "DNS:other", "zk.example.org", false},
    {"*.example.org", "IP:10.0.0.1", "zk.example.org", false},
    {"127.0.0.*", "", "127.0.0.1", true},
    {"*", "", "127.0.0.1", false},
});

}  // namespace paddock::tests
