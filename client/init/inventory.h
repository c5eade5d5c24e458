// Inventory: what `paddock init` remembers between runs, in the file kInventoryFile of its directory. Pure.
//
// Invariants: every name has passed host_name() or client_name(), so it needs no quoting in a path, a
// certificate, an ACL, zoo.cfg or a shell. A server's id is its position, from 1. Removed servers keep their
// entry, so that no other host gets their id and no client their name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::client::init {

inline constexpr const char* kInventoryFile = "inventory";
inline constexpr const char* kAdminName = "admin";

enum class Role : uint8_t { voter, observer, removed };
std::string_view role_name(Role role);

struct Server {
  size_t id = 0;
  std::string host;
  Role role = Role::voter;
  bool is_initial = false;  // a member since the first run, which needs no `reconfig`
  friend bool operator==(const Server&, const Server&) = default;
};

struct Inventory {
  std::vector<Server> servers;
  std::set<std::string> clients;  // without the administrator
  // By path, the checksums that an unedited file can have: before and after a run that may be interrupted.
  std::map<std::string, std::set<std::string>> checksums;

  // The servers that have not been removed.
  std::vector<Server> members() const;
  std::string to_text() const;
  friend bool operator==(const Inventory&, const Inventory&) = default;
};

// A fault names the line.
Result<Inventory> parse_inventory(std::string_view text);

// A DNS name in lower case, or an IP address in its canonical form without brackets.
Result<std::string> host_name(std::string_view typed);
Result<std::string> client_name(std::string_view typed);
bool is_ip_address(const std::string& host);

}  // namespace paddock::client::init
