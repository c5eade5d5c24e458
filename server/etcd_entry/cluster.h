// The members of a cluster that is started with etcd's flags: their server ids and their two peer ports.
// Pure.
//
// Invariants:
// 1. All members derive the same ids and ports, in whatever order their --initial-cluster lists the names.
// 2. As in etcd, the --initial-* flags apply only until the member has data. A restart without them must not
//    turn one member's data into a cluster of its own.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/membership/membership.h"
#include "server/etcd_entry/flags.h"

namespace paddock::etcd_entry {

struct Cluster {
  zab::Membership membership;
  int64_t self = 1;
  std::string member_names;  // the value of paddock.etcd.memberNames
  bool has_peer_tls = false;
  std::string lone_peer_url;  // only for a lone member
  std::string dynamic_file;   // the file that holds the membership after `paddock reconfig`, or empty

  bool is_alone() const { return membership.members.size() <= 1 && dynamic_file.empty(); }
};

// What the data directory holds before the start.
struct DataDirectory {
  bool has_data = false;             // the server has been part of a cluster, or has run alone
  std::optional<int64_t> server_id;  // with which it last ran in an ensemble
  std::optional<Cluster> cluster;    // of the last start with etcd's flags
};

Result<Cluster> choose_cluster(const Flags& flags, const Environment& environment,
                               const DataDirectory& directory, std::vector<std::string>& notices);

}  // namespace paddock::etcd_entry
