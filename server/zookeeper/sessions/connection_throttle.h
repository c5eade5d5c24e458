// ConnectionThrottle limits the rate of connect requests with a token bucket (ZooKeeper's
// connection_throttle_*). While the bucket is empty, a growing share is dropped at random, so that the same
// clients do not always lose.
//
// Owner: ConnectHandshake.
#pragma once

#include <cstdint>

#include "protocol/base/random.h"
#include "protocol/base/time.h"
#include "server/zookeeper/api/options.h"

namespace paddock::zookeeper {

class ConnectionThrottle {
 public:
  // The bucket is full.
  ConnectionThrottle(const ThrottleOptions& options, Random random, Instant now);

  // `renews`: the request is for an existing session.
  [[nodiscard]] bool admits(bool renews, Instant now);
  // From 0 to 1. As in ZooKeeper, only a connect request changes it.
  double drop_probability() const { return drop_; }

 private:
  void fill(Instant now);
  bool turned_away_by_chance(Instant now);

  const ThrottleOptions options_;
  const int64_t size_;
  const int64_t fill_count_;
  const int64_t begin_weight_;
  Random random_;
  int64_t tokens_;
  Instant filled_at_;
  Instant frozen_since_;
  double drop_ = 0;
};

}  // namespace paddock::zookeeper
