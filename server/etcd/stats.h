// The figures of the etcd service on one server, for metrics and health checks.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "protocol/etcd/methods.h"

namespace paddock::etcd {

struct ServiceStats {
  // Since the start of the process. Calls are indexed by Method.
  std::array<int64_t, kMethodCount> calls{};
  std::array<int64_t, kMethodCount> failed_calls{};
  int64_t events_sent = 0;
  int64_t watchers_compacted = 0;  // cancelled because their next revision was compacted
  int64_t leases_expired = 0;      // while this server was the leader

  bool is_ready = false;  // false while the index is rebuilt, or if there is a problem
  std::string problem;    // why the keyspace cannot be served; empty if there is none
  bool has_root = false;
  bool is_leader_unsupported = false;  // the leader is known not to process etcd's writes
  int64_t revision = 0;
  int64_t compact_revision = 0;
  int64_t keys = 0;
  int64_t size_bytes = 0;
  int64_t quota_bytes = 0;
  bool no_space_alarm = false;
  bool corrupt_alarm = false;
  int64_t leases = 0;
  int64_t pending_calls = 0;
  int64_t watch_streams = 0;
  int64_t watchers = 0;
  int64_t slow_watchers = 0;  // that have undelivered events
};

}  // namespace paddock::etcd
