// DescriptorLog: reports the ports that reject connections for lack of file descriptors. They accept on
// several threads and only count, so that a flood of connections costs one log line per port and interval.
//
// Owner: Telemetry. Threads: the loop thread.
#pragma once

#include <array>
#include <cstdint>

#include "server/logging/logger.h"
#include "server/net/descriptor_budget.h"
#include "server/system/clock.h"

namespace paddock {

class DescriptorLog {
 public:
  void tick(Instant now) {
    for (const net::PortKind kind : net::kPortKinds) {
      Port& port = ports_[static_cast<size_t>(kind)];
      const uint64_t refusals = net::descriptor_refusals(kind);
      if (refusals == port.logged || now < port.silent_until) continue;
      const net::DescriptorBudget budget = net::DescriptorBudget::of_process();
      logging::warn("out_of_descriptors",
                    {{"port", logging::word(net::name_of(kind))},
                     {"times", refusals - port.logged},
                     {"ceiling", budget.ceiling(kind)},
                     {"limit", budget.limit()},
                     {"advice", "raise the limit of open files (LimitNOFILE= of systemd, ulimit -n)"}});
      port = {refusals, now.plus_ms(kIntervalMs)};
    }
  }

 private:
  static constexpr int64_t kIntervalMs = 10'000;
  struct Port {
    uint64_t logged = 0;
    Instant silent_until;
  };

  std::array<Port, net::kPortKinds.size()> ports_{};
};

}  // namespace paddock
