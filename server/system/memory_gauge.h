// MemoryGauge measures the memory of the process against its limit, and decides what may still grow. The
// limit is the lower of paddock.maxMemoryMiB and that of the control groups. Without the setting, the
// machine's memory takes its place. Only this process's anonymous memory counts: the usage of a control group
// includes file caches, and that of an outer group includes other programs.
//
// *Data* is all of that memory except the changes that wait for the history's disk. The history can give its
// memory up, so it is never the reason why a write is refused.
//
// The control group is also charged for sockets. They take room from the queues and from the history, but
// they are no data: a client that waits must not cause a refusal or an alarm.
//
// protocol/reports/memory_levels.h has the levels. Data counts against those up to kEtcdSmallCalls, and the
// whole process against the others. Only enforced_limit_bytes() refuses ZooKeeper's writes.
//
// Owner: Host. Threads: the loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "protocol/base/time.h"

namespace paddock {

// The limit as defined above, or 0 if there is none or the setting is 0. INT64_MAX stands for a missing size.
int64_t enforced_memory_limit(int64_t configured_bytes, int64_t group_bytes,
                              int64_t machine_bytes = INT64_MAX);

class MemoryGauge {
 public:
  struct Process {
    std::function<int64_t()> used_bytes;
    std::function<int64_t()> group_limit;  // INT64_MAX: none
    std::function<void()> trim;            // returns freed memory to the operating system
    std::function<Instant()> clock;
    std::function<int64_t()> machine_bytes;                             // INT64_MAX: not known
    std::function<int64_t()> socket_bytes = [] { return int64_t{0}; };  // of the control group
  };
  static Process this_process();

  // The sizes that the server knows without a measurement.
  struct Contents {
    int64_t tree_bytes = 0;
    int64_t history_bytes = 0;   // that wait for the disk
    bool has_keyspace = false;   // of etcd
    int64_t reserved_bytes = 0;  // not allocated yet, but the end of sessions will need them
    int64_t watch_bytes = 0;     // of ZooKeeper's watches
  };

  explicit MemoryGauge(Process process);

  // paddock.maxMemoryMiB in bytes. INT64_MAX: it is not set. 0: no ZooKeeper write is refused.
  void set_configured_limit(int64_t bytes);
  // Writers can fill the rest of the limit within a tick, so their bytes also make a measurement due.
  void note_written(size_t bytes) { written_bytes_ += static_cast<int64_t>(bytes); }
  // Call it before each batch. Returns true if a measurement was due. Near the limit it first trims the heap.
  bool update(Instant now, const Contents& contents);

  // As of the last measurement. Both are 0 without a limit.
  int64_t limit_bytes() const { return limit_; }
  int64_t data_bytes() const { return used_bytes_ - measured_.history_bytes; }
  // The sockets' share of limit_bytes(). They first use the gap between that and the group's limit.
  int64_t socket_bytes() const { return socket_bytes_; }
  // The limit that ZooKeeper's writes are held to, and the memory that counts against it. 0: there is none.
  int64_t enforced_limit_bytes() const;
  int64_t committed_bytes() const { return data_bytes() + measured_.reserved_bytes; }
  bool refuses_growth() const { return refuses_growth_; }
  // A connection that holds this many watches gets no new one. SIZE_MAX: none is refused.
  size_t max_watches_per_connection() const;
  bool must_drop_history() const;
  // How much the history may add to the `history_bytes` that it holds now. SIZE_MAX without a limit.
  size_t history_room(int64_t history_bytes) const;

 private:
  bool is_due(Instant now, const Contents& contents) const;
  void measure_sockets(Instant now);
  void trim(Instant now, const Contents& contents);
  bool wants_trim(Instant now) const;
  bool has_freed_watches(Instant now, const Contents& contents) const;
  bool is_too_full() const;
  int64_t history_reserve() const;

  const Process process_;
  int64_t configured_limit_ = 0;
  int64_t group_limit_ = INT64_MAX;
  int64_t machine_bytes_ = INT64_MAX;
  int64_t limit_ = 0;
  int64_t used_bytes_ = 0;
  int64_t socket_bytes_ = 0;
  Contents measured_;
  int64_t written_bytes_ = 0;     // since the last measurement
  int64_t peak_tree_bytes_ = 0;   // since the last trim
  int64_t peak_watch_bytes_ = 0;  // likewise
  bool refuses_growth_ = false;
  Instant next_measurement_;
  Instant next_limit_reading_;
  Instant next_socket_reading_;
  Instant next_trim_;
};

}  // namespace paddock
