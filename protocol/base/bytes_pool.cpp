#include "protocol/base/bytes_pool.h"

#include <algorithm>
#include <string>
#include <utility>

namespace paddock {

Bytes BytesPool::join(std::initializer_list<std::string_view> parts) {
  size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  if (size > kMaxPooledBytes) {
    std::string joined;
    joined.reserve(size);
    for (const std::string_view part : parts) joined += part;
    return Bytes(std::move(joined));
  }
  if (!block_ || used_ + size > block_->size()) {
    block_ = std::make_shared<Block>();
    used_ = 0;
  }
  char* end = block_->data() + std::exchange(used_, used_ + size);
  // The atomic increment comes first, because it would wait for the stores of the copy.
  Bytes joined(std::shared_ptr<const char>(block_, end), size);
  for (const std::string_view part : parts) end = std::copy(part.begin(), part.end(), end);
  return joined;
}

}  // namespace paddock
