// Reader: takes jute primitives off a run of bytes, never past its end. Sans-IO; owns nothing.
//
// Invariants
// 1. The first malformed item makes ok() false for good; everything read after it is zero, null or empty.
// 2. No memory is taken on the word of a length: a buffer is a view into the input, and a vector's count is
//    held against what remains (codec.h) before anything is reserved.
#pragma once

#include <cstdint>
#include <string_view>

#include "protocol/jute/endian.h"
#include "protocol/jute/types.h"

namespace paddock::jute {

class Reader {
 public:
  // `max_buffer` bounds each single buffer or string (jute.maxbuffer + extra).
  explicit Reader(std::string_view input, int32_t max_buffer = INT32_MAX) : rest_(input), max_buffer_(max_buffer) {}

  bool ok() const { return ok_; }
  size_t remaining() const { return rest_.size(); }
  bool at_end() const { return rest_.empty(); }
  // What has not been read yet.
  std::string_view rest() const { return rest_; }

  uint8_t read_byte() { return has(1) ? static_cast<uint8_t>(*take(1)) : 0; }
  bool read_bool() { return read_byte() != 0; }
  int32_t read_int() { return has(4) ? load_int(take(4)) : 0; }
  int64_t read_long() { return has(8) ? load_long(take(8)) : 0; }
  // Length -1 is null; below -1, above max_buffer or past the end fails.
  Buffer read_buffer() {
    const int32_t length = read_int();
    if (length < -1 || length > max_buffer_) fail();
    const auto size = static_cast<size_t>(length);
    if (!ok_ || length == -1 || !has(size)) return {};
    return std::string_view(take(size), size);
  }
  // Makes ok() false: for a caller that finds the input malformed on a higher level.
  void fail() {
    ok_ = false;
    rest_ = {};
  }

 private:
  // Fails if fewer bytes remain. None remain after a failure.
  [[gnu::always_inline]] bool has(size_t count) {
    if (rest_.size() >= count) [[likely]]
      return true;
    fail();
    return false;
  }
  // Requires: has(count).
  [[gnu::always_inline]] const char* take(size_t count) {
    const char* const bytes = rest_.data();
    rest_ = {bytes + count, rest_.size() - count};
    return bytes;
  }

  std::string_view rest_;
  int32_t max_buffer_;
  bool ok_ = true;
};

}  // namespace paddock::jute
