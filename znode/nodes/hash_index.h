// HashIndex finds the cells of a pool by hash, and grows without a pause. It uses linear hashing: an
// insertion adds at most one bucket, by splitting one chain. Use it for a table on the event loop that can
// reach a million entries, where one rehash of an ordinary table takes 100 ms or more.
//
// The chains run through the cells. A cell has a member `uint32_t hash_next` for the index, and a member or
// function `kHash` that gives its hash cheaply. The index takes 4 bytes for each cell that it has ever held
// at one time.
//
// Threads: one.
//
// Invariants
// 1. 2^level_ <= buckets_ < 2^(level_ + 1). Bucket b holds exactly the cells with bucket_of(hash) == b.
// 2. buckets_ >= size(), so a chain has one or two cells unless hashes collide.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/check.h"

namespace paddock::znode {

inline constexpr uint32_t kNoCell = UINT32_MAX;

inline uint32_t cell_hash(std::string_view bytes) {
  return static_cast<uint32_t>(std::hash<std::string_view>{}(bytes));
}

// The index uses the low bits of a hash, so they must depend on all bits of the number.
inline uint32_t cell_hash(uint64_t number) {
  constexpr uint64_t kMultiplier = 0x9e3779b97f4a7c15;
  number *= kMultiplier;
  return static_cast<uint32_t>(((number ^ (number >> 32)) * kMultiplier) >> 32);
}

template <class Pool, auto kHash>
class HashIndex {
 public:
  // `pool` must outlive the index, and must not move.
  explicit HashIndex(Pool& pool) : pool_(pool) { add_empty_bucket(); }
  HashIndex(const HashIndex&) = delete;
  HashIndex& operator=(const HashIndex&) = delete;

  size_t size() const { return size_; }

  // Returns the cell with this hash for whose number `is_wanted` holds, or kNoCell.
  template <class Predicate>
  uint32_t find(uint32_t hash, Predicate is_wanted) const {
    uint32_t cell = chain_of(hash);
    while (cell != kNoCell && (hash_of(cell) != hash || !is_wanted(cell))) cell = pool_[cell].hash_next;
    return cell;
  }
  // The first cell that find() examines, or kNoCell.
  const uint32_t& chain_of(uint32_t hash) const { return head(bucket_of(hash)); }

  // The cell's hash must not change while it is in the index.
  void insert(uint32_t cell) {
    if (++size_ > buckets_) add_bucket();
    push(cell);
  }

  void erase(uint32_t cell) {
    uint32_t* link = &head(bucket_of(hash_of(cell)));
    while (*link != cell) {
      PADDOCK_CHECK(*link != kNoCell, "cell {} is not in its hash index", cell);
      link = &pool_[*link].hash_next;
    }
    *link = std::exchange(pool_[cell].hash_next, kNoCell);
    --size_;
  }

  // Inserts the cells of [first, end) without splitting any chain. Requires: the index is empty.
  void fill(uint32_t first, uint32_t end) {
    PADDOCK_CHECK(size_ == 0, "an index of {} cells is filled", size_);
    size_ = end - first;
    while (buckets_ < size_) add_empty_bucket();
    for (uint32_t cell = first; cell != end; ++cell) push(cell);
  }

  // For a pass over all chains.
  uint32_t bucket_count() const { return buckets_; }
  uint32_t first_in(uint32_t bucket) const { return head(bucket); }

 private:
  static constexpr uint32_t kHeadsPerPage = 4096;

  uint32_t hash_of(uint32_t cell) const { return std::invoke(kHash, pool_[cell]); }
  uint32_t bucket_of(uint32_t hash) const {
    const uint32_t low = hash & ((1U << level_) - 1);
    const uint32_t wide = hash & ((2U << level_) - 1);
    return wide < buckets_ ? wide : low;
  }
  uint32_t& head(uint32_t bucket) const { return pages_[bucket / kHeadsPerPage][bucket % kHeadsPerPage]; }
  void push(uint32_t cell) { pool_[cell].hash_next = std::exchange(head(bucket_of(hash_of(cell))), cell); }

  void add_empty_bucket() {
    if (buckets_ % kHeadsPerPage == 0)
      pages_.push_back(std::make_unique_for_overwrite<uint32_t[]>(kHeadsPerPage));
    head(buckets_++) = kNoCell;
    if (buckets_ == 2U << level_) ++level_;
  }

  void add_bucket() {
    // Only the chain whose hashes differ from the new bucket's in the top bit can hold cells that move.
    const uint32_t top_bit = std::bit_floor(buckets_);
    const uint32_t split = buckets_ ^ top_bit;
    add_empty_bucket();
    for (uint32_t cell = std::exchange(head(split), kNoCell); cell != kNoCell;) {
      const uint32_t next = pool_[cell].hash_next;
      push(cell);
      cell = next;
    }
    // The next insertions split the following buckets, whose cells are scattered over the pool.
    if (split + 2 >= top_bit) return;
    if (const uint32_t first = head(split + 2); first != kNoCell)
      __builtin_prefetch(&pool_[first].hash_next, 1);
    if (const uint32_t first = head(split + 1); first != kNoCell && pool_[first].hash_next != kNoCell)
      __builtin_prefetch(&pool_[pool_[first].hash_next].hash_next, 1);
  }

  Pool& pool_;
  std::vector<std::unique_ptr<uint32_t[]>> pages_;
  uint32_t buckets_ = 0;
  uint32_t level_ = 0;
  size_t size_ = 0;
};

}  // namespace paddock::znode
