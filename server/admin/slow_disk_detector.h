// SlowDiskDetector decides whether a server's disk delays its writes, for the health finding `slow_disk`.
//
// A second is slow if a slow group of the log ended in it, or if writes were held back nearly all the time.
// One stall of the disk makes a few slow groups at once: the stalled one, and those that queued up meanwhile.
// The finding therefore needs slow seconds that recur, and ends soon after the last one.
//
// Owner: Telemetry. Pure; times are the caller's.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "protocol/base/time.h"

namespace paddock::admin {

class SlowDiskDetector {
 public:
  // Call it in every batch. `is_delayed`: writes are held back from now on, because the disks are behind.
  void note_backlog(bool is_delayed, Instant now);
  // Call it at every tick, with the number and the total time of the log's slow groups since the start.
  void sample(int64_t slow_groups, int64_t slow_groups_us, Instant now);

  // The mean time of the recent slow groups; nothing if the log does not count as slow.
  std::optional<int64_t> slow_sync_ms(Instant now) const { return syncs_.mean_ms(now); }
  bool has_backlog(Instant now) const { return delays_.mean_ms(now).has_value(); }

 private:
  class SlowSeconds {
   public:
    void add(int64_t waited_ms, Instant now);
    // Nothing unless they recur.
    std::optional<int64_t> mean_ms(Instant now) const;

   private:
    struct Second {
      Instant at;
      int64_t waited_ms;
    };
    std::deque<Second> seconds_;  // the oldest first
  };

  SlowSeconds syncs_;
  SlowSeconds delays_;
  std::optional<Instant> delayed_since_;
  // At and since the last sample
  std::optional<Instant> sampled_at_;
  int64_t slow_groups_ = 0;
  int64_t slow_groups_us_ = 0;
  int64_t delayed_ns_ = 0;
};

}  // namespace paddock::admin
