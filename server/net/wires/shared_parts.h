// The large values that a connection's output omits, so that they need not be copied.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "protocol/base/bytes.h"

namespace paddock::net {

// For each part, the offset in the output before which it is sent, and its bytes. The offsets ascend.
using SharedParts = std::vector<std::pair<size_t, Bytes>>;

inline size_t size_of(const SharedParts& parts) {
  size_t bytes = 0;
  for (const auto& [offset, part] : parts) bytes += part.size();
  return bytes;
}

}  // namespace paddock::net
