// PriorityChecker: rule "leader priority", for a run in which only the preferred server has faults.
//
// P3: a transfer for a priority follows a whole delay without a fault, and each attempt doubles the delay.
// P4: the leadership ends up where the priorities or the operator want it.
// P5: the clients of the other servers stay connected.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "tests/sim/violation.h"

namespace paddock::sim {

class PriorityChecker {
 public:
  // The leader sees the end of a fault only at a heartbeat.
  static constexpr int64_t kToleranceMs = 200;

  explicit PriorityChecker(int64_t delay_ms) : delay_ms_(delay_ms) {}

  // Call it for as long as the preferred server has a fault.
  void is_unfit(Instant now) { stable_since_ = now; }
  void transfer_begins(Instant now) {
    const int64_t stable_ms = now.ms() - stable_since_.ms();
    require(stable_ms + kToleranceMs >= wait_ms(), "P3", "attempt {} begins after {} stable ms instead of {}",
            attempts_ + 1, stable_ms, wait_ms());
    ++attempts_;
    stable_since_ = now;
  }
  // How long the preferred server must be stable before the next attempt.
  int64_t wait_ms() const { return delay_ms_ << std::min(attempts_, 7); }

  static void leads(ServerId actual, ServerId wanted, const char* when) {
    require(actual == wanted, "P4", "s{} leads instead of s{} {}", actual.value, wanted.value, when);
  }
  static void client_lost_connections(size_t count) {
    require(count == 0, "P5", "a client of a healthy server has lost {} connections", count);
  }

 private:
  const int64_t delay_ms_;
  Instant stable_since_;
  int attempts_ = 0;
};

}  // namespace paddock::sim
