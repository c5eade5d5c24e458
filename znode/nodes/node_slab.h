// NodeSlab holds the cells of a tree's nodes in chunks of 64. A node keeps its number for life, but its cell
// can move: a chunk with unused cells can be packed, so that only its live cells take memory. It is unpacked
// when one of its numbers is used again.
//
// Owner: Tree. Threads: one.
//
// Invariants
// 1. Every number below end() can be read. The cell of an unused number holds Node{}.
// 2. References to cells stay valid until allocate(), pack() or move_chunk(), or the release of that cell.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "znode/nodes/node.h"
#include "znode/nodes/node_heap.h"

namespace paddock::znode {

class NodeSlab {
 public:
  static constexpr uint32_t kCellsPerChunk = 64;

  // `heap` must outlive the slab, and frees its memory.
  explicit NodeSlab(NodeHeap& heap) : heap_(heap) {}
  NodeSlab(const NodeSlab&) = delete;
  NodeSlab& operator=(const NodeSlab&) = delete;

  // Only live cells may be written.
  Node& operator[](NodeIndex index) { return *find(index); }
  const Node& operator[](NodeIndex index) const { return *find(index); }

  // A cell that holds Node{}. Until the first release() the numbers are consecutive, from 0.
  NodeIndex allocate();
  void release(NodeIndex index);
  // One more than the highest number that was ever used.
  NodeIndex end() const { return end_; }

  // The memory of the cells that are stored but not live.
  size_t unused_bytes() const { return unused_cells_ * sizeof(Node); }
  uint32_t chunk_count() const { return static_cast<uint32_t>(chunks_.size()); }
  // Does nothing if the chunk has only a few unused cells.
  void pack(uint32_t number);
  // For NodeHeap::compact().
  void move_chunk(uint32_t number);

 private:
  static constexpr uint64_t kAllCells = UINT64_MAX;
  static constexpr uint32_t kNoChunk = UINT32_MAX;

  // The masks have a bit for each number.
  struct Chunk {
    Node* cells = nullptr;  // those of `stored`, in order
    uint64_t stored = 0;
    uint64_t live = 0;  // a subset of `stored`
  };

  Node* find(NodeIndex index) const {
    Node* const cells = unpacked_[index / kCellsPerChunk];
    if (cells == nullptr) [[unlikely]]
      return find_packed(index);
    return cells + index % kCellsPerChunk;
  }
  [[gnu::pure]] Node* find_packed(NodeIndex index) const;
  Node* allocate_cells(uint32_t number, size_t count);
  void unpack(uint32_t number);
  void free_chunk(uint32_t number);

  NodeHeap& heap_;
  std::vector<Node*> unpacked_;  // Chunk::cells if the chunk stores all of its cells, otherwise null
  std::vector<Chunk> chunks_;
  std::vector<uint32_t> with_room_;  // the chunks that have an unused number
  // The chunk that became empty last keeps its memory, because one node often comes and goes repeatedly.
  uint32_t last_emptied_ = kNoChunk;
  size_t unused_cells_ = 0;
  NodeIndex end_ = 0;
  mutable Node blank_;  // stands in for the cells that are not stored
};

}  // namespace paddock::znode
