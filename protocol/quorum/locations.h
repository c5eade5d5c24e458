// The numeric addresses that a server appends to its notifications (rule "stale names"). Pure.
//
//   ID/INSTANCE/ADDRESS[/DIRECTORY],... LENGTH "PKAD"
//
// They are read from the end, so the log summary before them can grow. Apache ZooKeeper ignores them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/quorum/records.h"

namespace paddock::quorum {

inline constexpr size_t kMaxLocationBytes = 16 << 10;

// The first location of a notification is that of its sender. The others are grants of the sender's leader.
struct Location {
  ServerId server;
  int64_t instance = 0;    // see MemberClaim
  std::string address;     // empty: the sender listens on all its addresses
  uint64_t directory = 0;  // the id of its data directory; 0: not reported
  friend bool operator==(const Location&, const Location&) = default;
};

// Omits those that do not fit into kMaxLocationBytes or into the message.
void append_locations(Notification& message, const std::vector<Location>& locations);
// Removes them from the message. The result is empty if they are malformed. It does not check the addresses.
std::vector<Location> take_locations(Notification& message);

}  // namespace paddock::quorum
