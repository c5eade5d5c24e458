// Siblings: the children of each node, oldest first, linked through the nodes themselves.
//
// What is older is told by what all servers know: by czxid; among children of one transaction by the number
// that the names of sequential nodes end in, then by name. So a state that was loaded, in whatever order,
// lists them as one that made them.
//
// Invariants
// 1. A node's last_child is its youngest. That one's `next` is the oldest, whose `prev` is kNoNode.
// 2. The children of every node that is not in unsettled_ are in order.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>

#include "znode/nodes/node_slab.h"

namespace paddock::znode {

class Siblings {
 public:
  // `nodes` must outlive it.
  explicit Siblings(NodeSlab& nodes) : nodes_(nodes) {}

  // kNoNode: there is none.
  NodeIndex first(NodeIndex parent) const {
    const NodeIndex last = nodes_[parent].last_child;
    return last == kNoNode ? kNoNode : nodes_[last].next;
  }
  // Requires: not the root.
  NodeIndex next(NodeIndex child) const {
    const Node& node = nodes_[child];
    return nodes_[node.parent].last_child == child ? kNoNode : node.next;
  }

  // Behind all others, wherever it belongs. Requires: the child's name and czxid are set, and stay.
  void link(NodeIndex parent, NodeIndex child);
  void unlink(NodeIndex child);

  // Puts in order what link() has not. Requires: those that it linked since the last time have this czxid or
  // a later one, or `since` is kAll.
  static constexpr int64_t kAll = INT64_MIN;
  void settle(int64_t since) {
    if (!unsettled_.empty()) settle_each(since);
  }

 private:
  void settle_each(int64_t since);
  void sort_youngest(NodeIndex parent, int64_t since);

  NodeSlab& nodes_;
  boost::unordered_flat_set<NodeIndex> unsettled_;  // may name nodes that are gone
};

}  // namespace paddock::znode
