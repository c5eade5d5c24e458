// Context: what every part of the engine may read: the settings, the configurations, the time, and the
// conditions of the host.
//
// Owner: EngineState. Parts hold it as const. The few that change the configurations also get a Configs&.
#pragma once

#include <algorithm>
#include <cstdint>

#include "protocol/base/time.h"
#include "server/zab/membership/configs.h"
#include "server/zab/options.h"
#include "server/zab/peer_features.h"

namespace paddock::zab {

// The time limits of EngineOptions in milliseconds, with the phases in which they apply.
struct TimeLimits {
  static constexpr int64_t kNeverMs = INT32_MAX;

  explicit TimeLimits(const EngineOptions& options)
      : init_ms(int64_t{options.tick_ms} * options.init_limit_ticks),
        connect_ms(options.connect_limit_ticks > 0 ? int64_t{options.tick_ms} * options.connect_limit_ticks
                                                   : init_ms),
        sync_ms(int64_t{options.tick_ms} * options.sync_limit_ticks),
        heartbeat_ms(options.heartbeat_interval_ms()),
        unreachable_ms(options.unreachable_ms > 0 ? std::max<int64_t>(options.unreachable_ms, heartbeat_ms)
                                                  : kNeverMs),
        // Two heartbeats are left for the election.
        stall_ms(options.stall_ms > 0 ? std::max(options.stall_ms - 2 * heartbeat_ms, 3 * heartbeat_ms)
                                      : kNeverMs) {}

  const int64_t init_ms;         // discovery and synchronization: the longest time without progress
  const int64_t connect_ms;      // discovery: for a learner to reach its leader
  const int64_t sync_ms;         // from NEWLEADER on: the longest silence
  const int64_t heartbeat_ms;    // every phase of a role
  const int64_t unreachable_ms;  // from the learner's ACK of NEWLEADER on: the silence of a host
  const int64_t stall_ms;        // broadcast: the silence of the leader's process
};

struct Context {
  explicit Context(const EngineOptions& given)
      : options(given),
        limits(given),
        features(PeerFeatures::of_this_server(given)),
        configs(given.membership.members.empty() ? membership_of_one(given.self) : given.membership,
                given.has_oracle) {}

  const EngineOptions options;
  const TimeLimits limits;
  const PeerFeatures features;  // of this server
  Configs configs;
  Instant now;  // of the last input that carried a time

  // --- Set by the host (engine.h)
  bool is_state_suspect = false;
  bool is_draining = false;
  uint32_t skipped_epoch = 0;

  ServerId self() const { return options.self; }
  // No other server can ever join.
  bool is_standalone() const {
    return options.membership.members.size() <= (options.reconfig_enabled ? 0 : 1);
  }
  bool is_voter() const { return configs.is_voter(self()); }
  // False for a server that the configuration does not list, which follows without a vote.
  bool is_observer() const { return configs.committed().is_observer(self()); }
};

}  // namespace paddock::zab
