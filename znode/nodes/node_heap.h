// NodeHeap allocates the small blocks of a tree: names with their values, and chunks of node cells. Unlike
// malloc(), it knows the owner of each block, so it can move the blocks that survive a deletion together and
// return the memory between them.
//
// It takes spans of up to 128 KiB from malloc(). Within them it allocates the best fit, and merges adjacent
// free blocks. A block costs 8 bytes, and is rounded up to 16, as in glibc.
//
// Owner: Tree. Threads: one.
//
// Invariants
// 1. No two free blocks are adjacent, and a span without a used block goes back to malloc().
// 2. A block moves only in compact().
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

namespace paddock::znode {

class NodeHeap {
 public:
  // Every block is smaller. From this size on, malloc() can return most pages of a single freed block.
  static constexpr size_t kBlockLimit = 16 << 10;

  enum class Use : uint8_t { blob, cells };
  struct Owner {
    Use use = Use::blob;
    uint32_t number = 0;  // of the node or the chunk
  };

  NodeHeap() = default;
  ~NodeHeap();
  NodeHeap(const NodeHeap&) = delete;
  NodeHeap& operator=(const NodeHeap&) = delete;

  // The block is aligned to 16 bytes. Aborts if there is no memory. Requires: bytes < kBlockLimit.
  char* allocate(size_t bytes, Owner owner);
  void release(char* memory);
  // Whether allocate(bytes) could have returned this block.
  static bool fits(const char* memory, size_t bytes);
  // Frees the end of the block. Requires: `bytes` is at most its size.
  void shrink(char* memory, size_t bytes);

  size_t bytes() const { return bytes_; }  // of all spans
  size_t free_bytes() const { return free_bytes_; }

  // A pass visits each span once, and empties those with free space. `move` must copy the owner's block to a
  // new one, and must not release the old one. Any other call may come between two steps.
  using Move = std::function<void(Owner)>;
  void begin_compaction() { unvisited_ = spans_.size(); }
  // Visits one span. Returns false if the pass is over.
  bool compact(const Move& move);

 private:
  struct Block;
  struct Span;

  static constexpr size_t kUnitBytes = 16;
  // A bin has the free blocks of one size in units. The last one has all that fit any request.
  static constexpr size_t kLastBin = kBlockLimit / kUnitBytes + 1;

  Block* best_fit(size_t units) const;
  Block* add_span(size_t units);
  void remove_span(Span* span);
  void link(Block* block, size_t units);
  void unlink(Block* block);

  std::vector<Span*> spans_;
  size_t unvisited_ = 0;  // the first spans
  size_t bytes_ = 0;
  size_t free_bytes_ = 0;
  uint64_t filled_words_ = 0;                              // a bit for each word of filled_bins_
  std::array<uint64_t, kLastBin / 64 + 1> filled_bins_{};  // a bit for each bin that has a block
  std::array<Block*, kLastBin + 1> bins_{};
};

}  // namespace paddock::znode
