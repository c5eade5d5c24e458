// BytesPool packs small Bytes into shared blocks. Consecutive values then need no allocation of their own,
// and lie next to each other in memory, where the processor prefetches them.
//
// A block is freed with the last of its values. Use one pool only for values that are released in about the
// order of their creation, such as the transactions of a log.
//
// Threads: one. The values may go to any thread, and may outlive the pool.
#pragma once

#include <array>
#include <cstddef>
#include <initializer_list>
#include <memory>
#include <string_view>

#include "protocol/base/bytes.h"

namespace paddock {

class BytesPool {
 public:
  // A larger value has its own memory, so at most an eighth of a block stays unused.
  static constexpr size_t kMaxPooledBytes = 2000;

  BytesPool() = default;
  BytesPool(const BytesPool&) = delete;
  BytesPool& operator=(const BytesPool&) = delete;

  // Returns a copy of the parts, in order.
  Bytes join(std::initializer_list<std::string_view> parts);
  Bytes copy(std::string_view bytes) { return join({bytes}); }

 private:
  using Block = std::array<char, 8 * kMaxPooledBytes>;

  std::shared_ptr<Block> block_;
  size_t used_ = 0;  // bytes of block_
};

}  // namespace paddock
