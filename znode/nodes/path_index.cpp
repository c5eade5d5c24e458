#include "znode/nodes/path_index.h"

#include <algorithm>
#include <array>

#include "protocol/base/check.h"
#include "protocol/base/id_cache.h"

namespace paddock::znode {

PathIndex::PathIndex(NodeSlab& nodes) : nodes_(nodes) {
  add_bucket();
}

void PathIndex::push(uint32_t bucket, NodeIndex node) {
  nodes_[node].hash_next = head(bucket);
  head(bucket) = node;
}

void PathIndex::insert(NodeIndex node) {
  if (is_deferred_) return;
  ++size_;
  if (size_ > buckets_) add_bucket();
  push(bucket_of(nodes_[node].path_hash), node);
}

void PathIndex::erase(NodeIndex node) {
  NodeIndex* link = &head(bucket_of(nodes_[node].path_hash));
  while (*link != node) {
    PADDOCK_CHECK(*link != kNoNode, "node {} is not in the path index", node);
    link = &nodes_[*link].hash_next;
  }
  *link = nodes_[node].hash_next;
  nodes_[node].hash_next = kNoNode;
  --size_;
}

void PathIndex::fill(NodeIndex first, NodeIndex end) {
  PADDOCK_CHECK(size_ == 0, "an index of {} nodes is filled", size_);
  is_deferred_ = false;
  size_ = end - first;
  while (buckets_ < size_) add_empty_bucket();
  for (NodeIndex node = first; node != end; ++node) push(bucket_of(nodes_[node].path_hash), node);
}

NodeIndex PathIndex::find_twin() const {
  for (uint32_t bucket = 0; bucket < buckets_; ++bucket) {
    for (NodeIndex node = head(bucket); node != kNoNode; node = nodes_[node].hash_next) {
      const Node& one = nodes_[node];
      for (NodeIndex next = one.hash_next; next != kNoNode; next = nodes_[next].hash_next) {
        const Node& other = nodes_[next];
        if (one.path_hash == other.path_hash && one.parent == other.parent && one.name() == other.name())
          return node;
      }
    }
  }
  return kNoNode;
}

// Each pass reads only what the previous pass has requested.
void PathIndex::prefetch(std::span<const uint32_t> hashes) const {
  constexpr int kChainSteps = 3;
  constexpr size_t kLineBytes = 64;
  constexpr size_t kBlobBytes = 3 * kLineBytes;
  std::array<NodeIndex, Tree::kPrefetchedPaths> cursors{};
  const auto advance = [&](size_t i, NodeIndex node) {
    cursors[i] = node;
    if (node == kNoNode) return;
    prefetch_object(&nodes_[node]);
    __builtin_prefetch(&nodes_[node].hash_next);  // a node can span three lines
  };
  for (const uint32_t hash : hashes) __builtin_prefetch(&head(bucket_of(hash)));
  for (size_t i = 0; i < hashes.size(); ++i) advance(i, head(bucket_of(hashes[i])));
  for (int step = 0; step < kChainSteps; ++step) {
    for (size_t i = 0; i < hashes.size(); ++i) {
      if (cursors[i] == kNoNode) continue;
      const Node& node = nodes_[cursors[i]];
      const bool is_found = node.path_hash == hashes[i];
      advance(i, is_found ? kNoNode : node.hash_next);
      if (!is_found) continue;
      const size_t size = node.name_length + static_cast<size_t>(std::max(node.data_length, 0));
      for (size_t at = 0; at < std::min(size, kBlobBytes); at += kLineBytes)
        __builtin_prefetch(node.blob + at);
    }
  }
}

void PathIndex::add_empty_bucket() {
  if (buckets_ % kHeadsPerPage == 0) {
    pages_.push_back(std::make_unique_for_overwrite<NodeIndex[]>(kHeadsPerPage));
    std::fill_n(pages_.back().get(), kHeadsPerPage, kNoNode);
  }
  ++buckets_;
  if (buckets_ == 2u << level_) ++level_;
}

void PathIndex::add_bucket() {
  const uint32_t added = buckets_;
  add_empty_bucket();
  if (added == 0) return;
  // Only the chain whose hashes differ from the new bucket's in the top bit can hold nodes that move.
  const uint32_t top_bit = 1u << (31 - __builtin_clz(added));
  const uint32_t split = added ^ top_bit;
  NodeIndex node = head(split);
  head(split) = kNoNode;
  while (node != kNoNode) {
    const NodeIndex next = nodes_[node].hash_next;
    push(bucket_of(nodes_[node].path_hash), node);
    node = next;
  }
  // The next insertions split the following buckets, whose nodes are scattered over the slab.
  if (split + 2 >= top_bit) return;
  if (const NodeIndex first = head(split + 2); first != kNoNode)
    __builtin_prefetch(&nodes_[first].hash_next, 1);
  if (const NodeIndex first = head(split + 1); first != kNoNode && nodes_[first].hash_next != kNoNode)
    __builtin_prefetch(&nodes_[nodes_[first].hash_next].hash_next, 1);
}

}  // namespace paddock::znode
