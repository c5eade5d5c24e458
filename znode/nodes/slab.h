// Slab<T>: many small values in chunks of fixed size, each named by a 32-bit number. A number is half a
// pointer; a chunk never moves, so growing stalls nobody and references stay valid until the cell is freed.
//
// A chunk whose cells are all free goes back to the allocator. Its cells can still be read, and hold T{}.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/base/check.h"

namespace paddock::znode {

template <class T>
class Slab {
 public:
  // Small, because a single live cell keeps its whole chunk in memory.
  static constexpr uint32_t kCellsPerChunk = 64;

  Slab() = default;
  Slab(const Slab&) = delete;
  Slab& operator=(const Slab&) = delete;
  ~Slab() {
    for (Chunk* chunk : chunks_) {
      if (chunk != blank_.get()) delete chunk;
    }
  }

  // Only live cells may be written.
  T& operator[](uint32_t index) { return (*chunks_[index / kCellsPerChunk])[index % kCellsPerChunk]; }
  const T& operator[](uint32_t index) const {
    return (*chunks_[index / kCellsPerChunk])[index % kCellsPerChunk];
  }

  // A cell that holds T{}. Until the first release() the numbers are consecutive, from 0.
  uint32_t allocate() {
    if (with_free_cells_.empty()) add_chunk();
    const uint32_t chunk = with_free_cells_.back();
    uint64_t& free = free_cells_[chunk];
    if (free == kAllFree) chunks_[chunk] = spare_ ? spare_.release() : new Chunk();
    const uint32_t index = chunk * kCellsPerChunk + static_cast<uint32_t>(std::countr_zero(free));
    free &= free - 1;
    if (free == 0) with_free_cells_.pop_back();
    end_ = std::max(end_, index + 1);
    return index;
  }

  void release(uint32_t index) {
    std::destroy_at(&(*this)[index]);
    std::construct_at(&(*this)[index]);
    const uint32_t chunk = index / kCellsPerChunk;
    uint64_t& free = free_cells_[chunk];
    if (free == 0) with_free_cells_.push_back(chunk);
    free |= uint64_t{1} << (index % kCellsPerChunk);
    if (free != kAllFree) return;
    if (!blank_) blank_ = std::make_unique<Chunk>();
    spare_.reset(std::exchange(chunks_[chunk], blank_.get()));
  }

  // One behind the largest number ever given out; the cells below it are live or hold T{}.
  uint32_t end() const { return end_; }

 private:
  using Chunk = std::array<T, kCellsPerChunk>;
  static constexpr uint64_t kAllFree = UINT64_MAX;

  void add_chunk() {
    PADDOCK_CHECK(end_ < UINT32_MAX - kCellsPerChunk, "slab of {} cells is full", end_);
    with_free_cells_.push_back(static_cast<uint32_t>(chunks_.size()));
    chunks_.push_back(blank_.get());
    free_cells_.push_back(kAllFree);
  }

  std::vector<Chunk*> chunks_;             // owned, except where it is blank_
  std::vector<uint64_t> free_cells_;       // of each chunk, one bit per cell
  std::vector<uint32_t> with_free_cells_;  // numbers of chunks
  std::unique_ptr<Chunk> blank_;           // stands in for every chunk without a live cell
  std::unique_ptr<Chunk> spare_;           // saves an allocation when one cell comes and goes repeatedly
  uint32_t end_ = 0;
};

}  // namespace paddock::znode
