// The shares of paddock.maxMemoryMiB that a server's queues may take, and the count of what waits for its
// disks. A server refuses growth at memory_levels::kFull, so the queues that can fill at the same time must
// fit into the rest. The functions below give clients the memory that is free. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "protocol/base/ids.h"

namespace paddock {

// Upper bounds in bytes. A queue whose usual size is smaller keeps it. All are SIZE_MAX without a limit.
struct MemoryBudget {
  // `limit_bytes` 0: there is none.
  explicit MemoryBudget(int64_t limit_bytes);

  size_t disk_backlog;   // DiskBacklog
  size_t delta;          // one delta of the checkpoint
  size_t write_window;   // the writes in flight of this server's clients; the leader's window is twice that
  size_t learner_queue;  // unsent packets. The learners share the bytes of a transaction
  size_t large_frames;   // large ZooKeeper requests that have a turn, until they are submitted
  size_t read_ahead;     // the input of all clients that wait
  size_t client_output;  // the unsent responses of one connection
  size_t history_write;  // one write to the history's files
  size_t history_caches;
  size_t receive_buffers;  // in the kernel, of the clients of one port that are not capped
};

// The bound on all unsent responses to ZooKeeper clients. They may use the memory that is free, but must not
// cause a warning or a refusal. `other_bytes`: all other memory in use. SIZE_MAX without a limit.
size_t response_budget(int64_t limit_bytes, int64_t other_bytes);

// Above this size of those responses, even a client that reads is disconnected. No wait can bound them if
// their values change before they are sent. They stop before writes would be refused. 0 without a limit.
size_t response_ceiling(int64_t limit_bytes, int64_t other_bytes, bool has_keyspace);

// The bound on each other kind of client buffer: etcd's large requests, its sorting, its unsent responses,
// and those of the HTTP ports. Clients wait above it. `used_bytes` includes the buffers, so that all kinds
// together stay below the warning. SIZE_MAX without a limit.
size_t buffer_budget(int64_t limit_bytes, int64_t used_bytes);

// The memory that is free for the large requests of ZooKeeper clients. They must not cause a warning or
// stop etcd's calls. It can be negative, and is ample without a limit.
int64_t upload_room(int64_t limit_bytes, int64_t used_bytes);

// The bound on the cache of child lists. It gives way to other memory before health would warn, but always
// keeps 1/64 of the limit, because a list costs the loop ten times as much without it.
// `other_bytes`: all other memory in use. SIZE_MAX without a limit.
size_t list_cache_budget(int64_t limit_bytes, int64_t other_bytes);

// Counts the transactions and deltas that are in memory because a disk has not taken them. A delta counts at
// least as much as the log that it covers, because a restart would hold that log in memory.
//
// Owner: Host. Threads: the loop thread.
class DiskBacklog {
 public:
  // The memory of a transaction beside its bytes, in the log's queue or in a recovered log tail.
  static constexpr size_t kTxnOverheadBytes = 256;

  // Transactions of this size were handed to the log. `seq`: of the last one.
  void logged(DiskSeq seq, size_t bytes);
  void persisted(DiskSeq seq);
  void delta_cut(size_t bytes);
  // All but the newest `unwritten` deltas are written or void.
  void deltas_left(size_t unwritten);

  size_t bytes() const { return bytes_; }
  bool has_log() const { return !groups_.empty(); }
  bool has_deltas() const { return !deltas_.empty(); }
  size_t largest_delta_bytes() const;
  // The log that no delta covers yet. It is not in bytes(), because no disk is behind with it.
  size_t uncovered_bytes() const { return uncovered_bytes_; }

 private:
  std::deque<std::pair<DiskSeq, size_t>> groups_;
  std::deque<size_t> deltas_;
  size_t bytes_ = 0;
  size_t uncovered_bytes_ = 0;
};

}  // namespace paddock
