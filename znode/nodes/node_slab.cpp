#include "znode/nodes/node_slab.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <utility>

#include "protocol/base/check.h"

namespace paddock::znode {
namespace {

// Unpacking copies the whole chunk, which fewer cells would not repay.
constexpr size_t kMinPackedCells = 3;

uint64_t cell_bit(NodeIndex index) {
  return uint64_t{1} << (index % NodeSlab::kCellsPerChunk);
}

size_t cell_count(uint64_t mask) {
  return static_cast<size_t>(std::popcount(mask));
}

}  // namespace

Node* NodeSlab::find_packed(NodeIndex index) const {
  const Chunk& chunk = chunks_[index / kCellsPerChunk];
  const uint64_t bit = cell_bit(index);
  return (chunk.stored & bit) != 0 ? chunk.cells + cell_count(chunk.stored & (bit - 1)) : &blank_;
}

NodeIndex NodeSlab::allocate() {
  if (with_room_.empty()) {
    PADDOCK_CHECK(end_ < UINT32_MAX - kCellsPerChunk, "the tree of {} nodes is full", end_);
    with_room_.push_back(chunk_count());
    chunks_.emplace_back();
    unpacked_.push_back(nullptr);
  }
  const uint32_t number = with_room_.back();
  Chunk& chunk = chunks_[number];
  if (chunk.stored != kAllCells) unpack(number);
  const NodeIndex index = number * kCellsPerChunk + static_cast<uint32_t>(std::countr_one(chunk.live));
  chunk.live |= cell_bit(index);
  if (chunk.live == kAllCells) with_room_.pop_back();
  --unused_cells_;
  end_ = std::max(end_, index + 1);
  return index;
}

void NodeSlab::release(NodeIndex index) {
  (*this)[index] = Node{};
  const uint32_t number = index / kCellsPerChunk;
  Chunk& chunk = chunks_[number];
  if (chunk.live == kAllCells) with_room_.push_back(number);
  chunk.live &= ~cell_bit(index);
  ++unused_cells_;
  if (chunk.live != 0) return;
  const uint32_t earlier = std::exchange(last_emptied_, number);
  if (earlier != number && earlier != kNoChunk && chunks_[earlier].live == 0) free_chunk(earlier);
}

Node* NodeSlab::allocate_cells(uint32_t number, size_t count) {
  static_assert(kCellsPerChunk * sizeof(Node) < NodeHeap::kBlockLimit);
  return reinterpret_cast<Node*>(heap_.allocate(count * sizeof(Node), {NodeHeap::Use::cells, number}));
}

void NodeSlab::free_chunk(uint32_t number) {
  Chunk& chunk = chunks_[number];
  if (chunk.cells != nullptr) heap_.release(reinterpret_cast<char*>(chunk.cells));
  unused_cells_ -= cell_count(chunk.stored);
  chunk = {};
  unpacked_[number] = nullptr;
}

void NodeSlab::unpack(uint32_t number) {
  Node* const cells = allocate_cells(number, kCellsPerChunk);
  Chunk& chunk = chunks_[number];
  const Node* stored = chunk.cells;
  for (uint32_t cell = 0; cell < kCellsPerChunk; ++cell)
    std::construct_at(cells + cell, (chunk.stored & cell_bit(cell)) != 0 ? *stored++ : blank_);
  if (chunk.cells != nullptr) heap_.release(reinterpret_cast<char*>(chunk.cells));
  unused_cells_ += cell_count(~chunk.stored);
  chunk.stored = kAllCells;
  chunk.cells = unpacked_[number] = cells;
}

void NodeSlab::pack(uint32_t number) {
  Chunk& chunk = chunks_[number];
  if (chunk.live == 0) return free_chunk(number);
  const size_t unused = cell_count(chunk.stored & ~chunk.live);
  if (unused < kMinPackedCells) return;
  size_t kept = 0;
  for (uint32_t cell = 0; cell < kCellsPerChunk; ++cell) {
    if ((chunk.live & cell_bit(cell)) != 0) chunk.cells[kept++] = *find(number * kCellsPerChunk + cell);
  }
  heap_.shrink(reinterpret_cast<char*>(chunk.cells), kept * sizeof(Node));
  unused_cells_ -= unused;
  chunk.stored = chunk.live;
  unpacked_[number] = nullptr;
}

void NodeSlab::move_chunk(uint32_t number) {
  Chunk& chunk = chunks_[number];
  Node* const cells = allocate_cells(number, cell_count(chunk.stored));
  std::uninitialized_copy_n(chunk.cells, cell_count(chunk.stored), cells);
  chunk.cells = cells;
  if (chunk.stored == kAllCells) unpacked_[number] = cells;
}

}  // namespace paddock::znode
