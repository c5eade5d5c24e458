// The figures of the etcd service on one server, for metrics and health checks.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "protocol/etcd/methods.h"
#include "protocol/reports/memory_levels.h"

namespace paddock::etcd {

// The memory of the server's process. Each `percent` is one of memory_levels.
struct MemoryUse {
  static constexpr size_t kMinAssuredBytes = size_t{8} << 20;

  int64_t resident_bytes = 0;
  int64_t limit_bytes = 0;         // 0: none
  size_t buffer_bytes = SIZE_MAX;  // clients wait while one kind of buffer holds more

  bool reaches(int64_t percent) const {
    return limit_bytes > 0 && resident_bytes >= memory_levels::bytes_at(percent, limit_bytes);
  }
  int64_t room_below(int64_t percent) const {
    return limit_bytes > 0 ? memory_levels::bytes_at(percent, limit_bytes) - resident_bytes : INT64_MAX / 2;
  }
  // Whether watchers or calls that hold `bytes` must not grow. They keep 1/16 of the limit, so that a full
  // server still serves reads, watches and deletions.
  bool refuses(size_t bytes, int64_t percent) const {
    return bytes > std::max(static_cast<size_t>(limit_bytes / 16), kMinAssuredBytes) && reaches(percent);
  }
};

struct ServiceStats {
  // Since the start of the process. Calls are indexed by Method.
  std::array<int64_t, kMethodCount> calls{};
  std::array<int64_t, kMethodCount> failed_calls{};
  int64_t events_sent = 0;
  int64_t watchers_compacted = 0;  // cancelled because their next revision was compacted
  int64_t leases_expired = 0;      // while this server was the leader
  int64_t transactions = 0;        // applied, whichever client made them
  int64_t failed_writes = 0;       // submitted to the leader, and ended without its answer

  bool is_ready = false;  // false while the index is rebuilt, or if there is a problem
  std::string problem;    // why the keyspace cannot be served; empty if there is none
  bool has_root = false;
  bool is_leader_unsupported = false;  // the leader is known not to process etcd's writes
  int64_t revision = 0;
  int64_t compact_revision = 0;
  int64_t keys = 0;
  int64_t size_bytes = 0;
  int64_t stored_bytes = 0;  // memory of the keys, with the compacted history that is not yet removed
  int64_t held_bytes = 0;    // compacted history that reads still need, as the quota counts it
  int64_t quota_bytes = 0;
  MemoryUse memory;
  bool is_near_memory_limit = false;
  std::vector<int64_t> servers_near_memory_limit;  // that have raised NOSPACE for this reason
  bool no_space_alarm = false;
  bool corrupt_alarm = false;
  int64_t leases = 0;
  int64_t pending_calls = 0;
  int64_t pending_writes = 0;  // submitted to the leader, and not yet applied
  int64_t watch_streams = 0;
  int64_t watchers = 0;
  int64_t slow_watchers = 0;  // that have undelivered events
};

}  // namespace paddock::etcd
