#include "znode/digests/state_check.h"

#include "znode/state_parts.h"

namespace paddock::znode {

StateCheck::Result StateCheck::step(const State& state, size_t bytes) {
  const NodeStore& nodes = state.impl_->nodes;
  const Tree& tree = nodes.tree();
  constexpr size_t kBytesPerCell = 128;
  const size_t start = checked_bytes_;
  while (next_node_ < tree.index_end() && !state.is_corrupt()) {
    if (checked_bytes_ - start > bytes) return Result::running;
    const NodeIndex node = next_node_++;
    checked_bytes_ += kBytesPerCell;
    if (!tree.is_live(node)) continue;
    const std::string path = tree.path(node);
    checked_bytes_ += path.size() + tree.data(node).size();
    nodes.verify(node, path);
    if (!tree.is_linked(node, path)) nodes.report_node("position in the tree", path);
  }
  state.impl_->verify_sums();
  finding_ = state.corruption();
  return state.is_corrupt() ? Result::corrupt : Result::intact;
}

}  // namespace paddock::znode
