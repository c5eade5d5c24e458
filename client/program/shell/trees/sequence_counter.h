// The sequence counter of a node: the number that its next sequential child gets. No request returns it, so
// it is derived from the stat, in a way that depends on the server.
#pragma once

#include <cstdint>

#include "client/program/shell/connection.h"

namespace paddock::client::shell {

enum class CounterRule {
  // Apache ZooKeeper and Paddock: cversion counts creations and deletions, so the counter is exact.
  zookeeper,
  // ClickHouse Keeper also counts setData on a child, and lacks the deletions from before a conversion from
  // ZooKeeper. All that is known is that the counter does not exceed cversion. It is the rule for unknown
  // servers too.
  upper_bound,
};

// With `upper_bound`, it exceeds INT32_MAX if cversion has wrapped around. Pure.
int64_t sequence_counter(const Stat& stat, CounterRule rule);

struct ServerTraits {
  CounterRule rule = CounterRule::upper_bound;
  bool has_keeper_nodes = false;  // /keeper belongs to the server
};
// It looks at the server's own nodes, whatever the chroot.
Outcome<ServerTraits> probe_server(Connection& zk);

}  // namespace paddock::client::shell
