// How many processors the server may use, and how many I/O threads it starts on them by default.
#pragma once

#include <algorithm>
#include <cstdint>

namespace paddock {

// The processors in the affinity mask, or the control group's quota if that is lower. At least 1.
int64_t available_processors();

// Leaves two processors to the event loop and the log, and half of the others to the kernel's network stack,
// handshakes and compaction. Eight I/O threads saturate the event loop.
constexpr int64_t default_io_threads(int64_t processors) {
  return std::clamp<int64_t>((processors - 2) / 2, 0, 8);
}

}  // namespace paddock
