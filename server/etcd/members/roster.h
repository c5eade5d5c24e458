// Roster: what the member API stores in the header, in addition to ZAB's configuration. All functions are
// pure.
//
//   MemberAdd       joining
//   a promotion     joining -> configuration
//   MemberRemove    configuration -> configuration and leaving -> leaving -> removed, or joining -> removed
//
// Invariants
// 1. The configuration takes precedence: a server in it is a member, whatever the roster says. A
// reconfiguration
//    is therefore the only commit point of a promotion or a removal, and the leader updates the roster later.
// 2. `removed` keeps its highest id, so no id is assigned twice.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/membership/membership.h"

namespace paddock::etcd {

struct JoiningMember {
  zab::Member server{};                  // its line in a future configuration
  std::vector<std::string> peer_urls{};  // as the client gave them
  bool is_learner = false;               // otherwise the leader promotes it without a request
  // Its URLs were changed while it was connected, so it is not known to be reachable there.
  bool has_moved = false;
  friend bool operator==(const JoiningMember&, const JoiningMember&) = default;
};

enum class MemberRole : uint8_t {
  voter,
  non_voter,     // an observer, or a follower that no configuration lists
  learner,       // waits for MemberPromote
  future_voter,  // was added as a voter, and has no vote yet
  leaving,       // has lost its vote, and must run until the others have recorded that
  removed,
};

struct Roster {
  std::map<ServerId, JoiningMember> joining{};
  std::set<ServerId> leaving{};
  std::set<ServerId> removed{};
  std::set<ServerId> supporting{};  // these followed member changes when a leader last saw them

  // An empty `membership` is that of a standalone server.
  MemberRole role_of(ServerId server, const zab::Membership& membership) const;
  void mark_removed(ServerId server);
  friend bool operator==(const Roster&, const Roster&) = default;
};

std::string encode_roster(const Roster& roster);
// Nothing if the bytes are malformed.
std::optional<Roster> decode_roster(std::string_view data);

}  // namespace paddock::etcd
