// The clocks of the agent, and the conventions that its parts share.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "protocol/base/time.h"
#include "server/http/messages.h"

namespace paddock::agent {

// Each part has a tick() that the agent calls at this interval. It is the precision of all timeouts.
inline constexpr int64_t kTickMs = 100;
// A request fails after this time, unless it waits for a change. The HTTP server gives up after 30 seconds.
inline constexpr int64_t kRequestMs = 25'000;
inline constexpr size_t kMaxBlockingQueries = 4096;  // of the catalog, and of keys and sessions

// To be called once. It never calls back.
using Respond = std::function<void(http::Response)>;

inline Instant monotonic_now() {
  return {std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count()};
}

inline Now both_clocks() {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  return {monotonic_now(), {std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count()}};
}

}  // namespace paddock::agent
