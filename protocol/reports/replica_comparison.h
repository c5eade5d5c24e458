// Compares the data of the servers of an ensemble that has Apache ZooKeeper members, which report no
// divergence themselves. Pure; it accepts any responses.
//
// The evidence about two servers, strongest first:
// 1. Different numbers of nodes at the same zxid.
// 2. Whether a follower has just counted digest mismatches. It checks each transaction against the leader's
//    digest. An old count proves nothing, because ZooKeeper also counts some when its role ends.
// 3. Their digests at the newest zxid that both have kept. ZooKeeper keeps one every 128 transactions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/reports/health.h"

namespace paddock::reports {

using DigestsByZxid = std::map<int64_t, int64_t>;

struct Replica {
  struct NodeCount {
    int64_t zxid = 0;
    int64_t nodes = 0;
  };

  size_t index = 0;                      // of its report
  std::optional<DigestsByZxid> digests;  // nothing: it does not allow `hash`
  bool has_mismatch_count = false;       // it allows `mntr`, and has that counter
  std::optional<bool> matches_leader;    // of a follower or an observer
  std::optional<NodeCount> count;        // only if it was read while the server applied nothing
  uint16_t admin_port = 0;               // that of --admin-port, or 0
  std::string admin_error;               // why its AdminServer could not be used there
};

// Unlike ServerReport::is_paddock(), it is false for an Apache server whose id has been found out.
bool runs_paddock(const ServerReport& report);

// Each takes the response to the four-letter word, or the AdminServer's JSON. They skip what they cannot
// read.
DigestsByZxid parse_digests(std::string_view hash_response);
std::optional<int64_t> parse_mismatch_count(std::string_view mntr_response);

// A warning `replicas_differ` for the servers in the minority, or for all if there is no majority. An info
// `unexamined` for each Apache ZooKeeper server that could not be compared.
std::vector<Finding> compare_replicas(const std::vector<ServerReport>& reports,
                                      const std::vector<Replica>& replicas);

}  // namespace paddock::reports
