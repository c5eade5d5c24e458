// Finds the pings in a client's input without decoding the requests between them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "protocol/client/opcode.h"
#include "protocol/jute/endian.h"

namespace paddock::client {

// Removes the complete frames from the start of `input`, and returns how many of them are pings. It stops at
// a negative length.
inline int32_t scan_pings(std::string_view& input) {
  constexpr size_t kLengthBytes = 4;
  constexpr size_t kTypeOffset = 8;
  constexpr int32_t kPingLength = 8;
  int32_t pings = 0;
  while (input.size() >= kLengthBytes) {
    const int32_t length = jute::load_int(input.data());  // NOLINT(bugprone-suspicious-stringview-data-usage)
    if (length < 0 || static_cast<size_t>(length) > input.size() - kLengthBytes) break;
    if (length == kPingLength &&
        jute::load_int(input.data() + kTypeOffset) == static_cast<int32_t>(OpCode::ping))
      ++pings;
    input.remove_prefix(kLengthBytes + static_cast<size_t>(length));
  }
  return pings;
}

}  // namespace paddock::client
