// Bytes as choices: each call takes what it needs, and zeros when there is nothing left.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace paddock::siege {

class ByteSource {
 public:
  explicit ByteSource(std::string_view bytes) : rest_(bytes) {}

  bool empty() const { return rest_.empty(); }
  uint8_t byte() { return static_cast<uint8_t>(number(1)); }
  size_t below(size_t count) { return byte() % count; }
  // Big-endian.
  uint64_t number(size_t width) {
    uint64_t value = 0;
    for (size_t i = 0; i < width; ++i)
      value = value << 8 | (i < rest_.size() ? static_cast<uint8_t>(rest_[i]) : 0);
    rest_.remove_prefix(std::min(width, rest_.size()));
    return value;
  }
  // Small most of the time: what fits into a byte but 255, or any number behind that.
  int64_t usual(size_t width) {
    const uint8_t small = byte();
    return small == 0xff ? static_cast<int64_t>(number(width)) : small;
  }
  std::string_view text(size_t length) {
    const std::string_view taken = rest_.substr(0, length);
    rest_.remove_prefix(taken.size());
    return taken;
  }

 private:
  std::string_view rest_;
};

}  // namespace paddock::siege
