// The settings and the status of leader priorities (docs/members.md#leader-priorities), as values for any
// thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace paddock::zab {

struct PriorityOptions {
  static constexpr int32_t kDefault = 1;
  static constexpr int32_t kMax = 1000;

  int32_t priority = kDefault;  // of this server; a higher one is preferred
  int32_t delay_ms = 30'000;    // how long a voter must be stable before this server hands over to it
};

// A connected voter whose priority is higher than the leader's.
struct PreferredLeader {
  int64_t server = 0;
  std::string reason;       // why it does not lead: "it is drained"
  bool is_overdue = false;  // a fault has kept it from leading for a long time
};

struct PriorityStatus {
  int32_t priority = PriorityOptions::kDefault;
  int64_t transfers = 0;                     // that this process has begun because of a priority
  std::optional<PreferredLeader> preferred;  // known only to the leader
};

// For the operator's log.
struct PriorityEvent {
  enum class Kind : uint8_t { transfer, cancelled, overdue };
  Kind kind = Kind::transfer;
  int64_t server = 0;
  int32_t attempt = 0;  // of a transfer, from 1
  std::string reason;   // of Kind::overdue
};

}  // namespace paddock::zab
