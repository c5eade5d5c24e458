// LeaseTable: the applied leases, and when they end. Every server keeps deadlines, so that a new leader can
// continue the long leases instead of restarting them. Only the leader acts on them.
//
// A short lease is renewed in the leader's memory, and a new leader gives it its full TTL. Each renewal of a
// long lease is a transaction. A server that has restarted takes the remainder of a long lease from its
// record and the lease clock, which the leader writes to the header from time to time.
//
// Owner: Store. Times are milliseconds on the table's own clock.
//
// Invariants
// 1. No deadline on the leader is earlier than the TTL after the last grant or renewal that was answered.
// 2. The clock never runs faster than real time. It stands still while clients cannot renew: without a
//    leader, and while the process is paused.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/base/time.h"
#include "server/etcd/hash_map.h"
#include "server/etcd/layout.h"

namespace paddock::etcd {

struct Lease {
  LeaseRecord record;
  int64_t deadline_ms = 0;
  int64_t queued_ms = 0;  // its valid entry in the leader's queue

  bool is_long() const { return record.ttl_s > 10; }
};

class LeaseTable {
 public:
  using Map = HashMap<int64_t, Lease>;
  // A new leader lets no lease end sooner, so that clients can reconnect.
  static constexpr int64_t kTakeoverGraceMs = 3'000;

  // Call before anything else at a new time, and at least every 100 ms. `is_running` holds from now on.
  void advance(Instant now, bool is_running);
  int64_t now_ms() const { return clock_ns_ / 1'000'000; }

  const Lease* find(int64_t id) const;
  const Map& all() const { return leases_; }
  bool has_long() const { return long_count_ > 0; }

  // A grant or a renewal was applied, or a record was loaded.
  void set(int64_t id, const LeaseRecord& record);
  void erase(int64_t id);
  void clear();

  // --- On the leader
  void start_leading(int64_t lease_clock_ms);
  void stop_leading();
  bool is_leading() const { return is_leading_; }
  // The value for Header::lease_clock_ms.
  int64_t lease_clock_ms() const { return now_ms() + lease_clock_offset_ms_; }
  void renew(int64_t id);
  // Whether next_overdue() has a lease.
  bool has_overdue();
  // A lease whose deadline has passed. It is returned again a second later, unless it is gone or renewed.
  std::optional<int64_t> next_overdue();

 private:
  void enqueue(int64_t id, Lease& lease, int64_t at_ms);
  void rebuild_queue();
  int64_t full_deadline(const Lease& lease) const;

  Map leases_;
  size_t long_count_ = 0;
  Instant advanced_;
  int64_t clock_ns_ = 0;
  bool is_running_ = false;
  bool is_leading_ = false;
  int64_t lease_clock_offset_ms_ = 0;
  // A heap of (time, id) with the earliest on top. A renewal leaves its entry, which is moved when it is due.
  std::vector<std::pair<int64_t, int64_t>> queue_;
};

}  // namespace paddock::etcd
