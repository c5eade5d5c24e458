// The members of a cluster that is started with etcd's flags: their server ids and their two peer ports.
// Pure.
//
// Invariants:
// 1. All members derive the same ids and ports, in whatever order their --initial-cluster lists the names.
// 2. As in etcd, the --initial-* flags apply only until the member has data. A restart without them must not
//    turn one member's data into a cluster of its own. Only etcd's default URL gives way to the flags.
//    The name is no part of a member's identity, and always follows --name.
// 3. Ids follow from the names only in a cluster that has never changed. Otherwise an empty member takes the
//    id that its peers have for its peer URL.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/membership/member_directory.h"
#include "protocol/membership/membership.h"
#include "server/etcd_entry/flags.h"

namespace paddock::etcd_entry {

inline constexpr const char* kDefaultPeerUrl = "http://localhost:2380";

// The question that an empty member puts to its peers before it starts.
struct MemberLookup {
  std::vector<zab::Member> peers;       // empty: there is no question
  std::vector<zab::Address> addresses;  // under which the peers may know this member
  bool is_required = false;             // the member cannot start without an answer
};

struct Cluster {
  zab::Membership membership;
  int64_t self = 1;
  std::string member_names;  // the value of paddock.etcd.memberNames
  bool has_peer_tls = false;
  std::string lone_peer_url;                 // only for a lone member
  std::string dynamic_file;                  // the file that holds the membership after a change, or empty
  std::optional<zab::Member> unlisted_self;  // applies while this member joins or leaves
  MemberLookup lookup;
  bool is_established = false;  // the cluster is known to have data, so this member must not bootstrap it
  std::optional<ServerId> peer_with_data;  // the member that has answered the lookup

  std::optional<zab::Member> own_server() const;
  bool is_listed() const { return membership.members.contains(ServerId{self}); }
  bool is_alone() const {
    return membership.members.size() <= 1 && dynamic_file.empty() && (is_listed() || !unlisted_self);
  }
};

// The state of the data directory before the start, and the caller's other findings.
struct DataDirectory {
  bool has_data = false;                           // the server has been part of a cluster, or has run alone
  std::optional<int64_t> server_id;                // with which it last ran in an ensemble
  std::optional<Cluster> cluster;                  // of the last start with etcd's flags
  std::optional<zab::MemberDirectory> reported{};  // the answer to Cluster::lookup
  std::string peer_port_problem{};                 // why a lone member cannot open its peer port
  bool is_forced = false;                          // --force-new-cluster applies to this start
  std::string restored_name{};                     // replaces --name in the search of --initial-cluster
  zab::Member reporter{};                          // the peer of the lookup that has sent `reported`
};

// The member that has answered the lookup. Nothing if it does not list the address at which it was asked,
// because it may then belong to another cluster.
std::optional<ServerId> peer_with_data(const DataDirectory& directory);

Result<Cluster> choose_cluster(const Flags& flags, const Environment& environment,
                               const DataDirectory& directory, std::vector<std::string>& notices);

// Why a --force-new-cluster that may have been forgotten must not act. Empty: it cannot split the cluster.
// `memberships`: all that may be in effect.
std::string obstacle_to_forcing(const std::vector<zab::Membership>& memberships, ServerId self);

}  // namespace paddock::etcd_entry
