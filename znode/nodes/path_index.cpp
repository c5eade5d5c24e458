#include "znode/nodes/path_index.h"

#include <algorithm>
#include <array>

#include "protocol/base/id_cache.h"

namespace paddock::znode {

void PathIndex::fill(NodeIndex first, NodeIndex end) {
  is_deferred_ = false;
  index_.fill(first, end);
}

NodeIndex PathIndex::find_twin() const {
  for (uint32_t bucket = 0; bucket < index_.bucket_count(); ++bucket) {
    for (NodeIndex node = index_.first_in(bucket); node != kNoNode; node = nodes_[node].hash_next) {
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
  for (const uint32_t hash : hashes) __builtin_prefetch(&index_.chain_of(hash));
  for (size_t i = 0; i < hashes.size(); ++i) advance(i, index_.chain_of(hashes[i]));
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

}  // namespace paddock::znode
