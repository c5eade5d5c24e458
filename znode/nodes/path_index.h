// PathIndex: finds nodes by the hash of their path.
#pragma once

#include <cstdint>
#include <span>

#include "znode/nodes/hash_index.h"
#include "znode/nodes/node_slab.h"

namespace paddock::znode {

class PathIndex {
 public:
  // `nodes` must outlive the index.
  explicit PathIndex(NodeSlab& nodes) : nodes_(nodes), index_(nodes) {}

  // Requires: the node's path_hash is set and stays while it is in the index.
  void insert(NodeIndex node) {
    if (!is_deferred_) index_.insert(node);
  }
  void erase(NodeIndex node) { index_.erase(node); }
  size_t size() const { return index_.size(); }
  // From here on insert() does nothing; fill() then inserts all nodes of [first, end) at once. Requires: it
  // is empty.
  void defer() { is_deferred_ = true; }
  void fill(NodeIndex first, NodeIndex end);
  // A node whose path another one has, too, or kNoNode. Looks at all of them.
  NodeIndex find_twin() const;

  // The node with this hash that `is_wanted`, or kNoNode.
  template <class Predicate>
  NodeIndex find(uint32_t hash, Predicate is_wanted) const {
    return index_.find(hash, is_wanted);
  }

  // See Tree::prefetch().
  void prefetch(std::span<const uint32_t> hashes) const;

 private:
  static_assert(kNoNode == kNoCell);

  NodeSlab& nodes_;
  HashIndex<NodeSlab, &Node::path_hash> index_;
  bool is_deferred_ = false;
};

}  // namespace paddock::znode
