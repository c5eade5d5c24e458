// QueuePolicy decides what the change history does as its queue grows. With a tree of 20 MiB and the default
// settings, on the log's disk:
//
//   below 32 MiB    it yields to the log, and its pieces grow with the queue
//   above 32 MiB    it stops yielding
//   above 84 MiB    the log waits for it, so clients slow down to its pace
//   above 576 MiB   it drops the queue, which leaves a gap
//
// On a disk of its own, nothing slows the clients down. A queue that holds more than a pass over the tree and
// lags by ten seconds would then only keep growing, so it is dropped at 68 MiB. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace paddock::history {

struct QueuePolicy {
  static constexpr uint64_t kBaseBytes = 64 << 20;
  static constexpr uint64_t kLaggingBaseBytes = 48 << 20;
  static constexpr uint64_t kYieldingBytes = 32 << 20;
  static constexpr uint64_t kLargestYieldingPiece = 2 << 20;
  static constexpr int64_t kLongLagMs = 10'000;

  uint64_t max_bytes = 0;              // paddock.history.maxBytes
  uint64_t tree_bytes = 0;             // the largest size since the queue was last short
  uint64_t memory_bytes = UINT64_MAX;  // that the memory limit leaves for the queue
  bool has_own_disk = false;

  // The least size of a piece. Empty: the history does not yield.
  std::optional<size_t> piece_bytes(uint64_t queued) const {
    const uint64_t limit = std::min(kYieldingBytes, memory_bytes / 4);
    return queued < limit ? std::optional<size_t>(queued * kLargestYieldingPiece / limit) : std::nullopt;
  }
  bool is_overdue(uint64_t queued) const {
    return queued > std::min({kBaseBytes + tree_bytes, (kBaseBytes + max_bytes) / 2, memory_bytes / 2});
  }
  // `lag_ms`: the time between the oldest and the newest change in the queue.
  bool is_full(uint64_t queued, int64_t lag_ms) const {
    if (has_own_disk && lag_ms > kLongLagMs && queued > kLaggingBaseBytes + tree_bytes) return true;
    return queued > kBaseBytes + max_bytes;
  }
};

}  // namespace paddock::history
