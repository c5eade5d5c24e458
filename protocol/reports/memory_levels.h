// The shares of a server's memory limit at which its behavior changes, in percent and in ascending order.
// server/system/memory_gauge.h defines the limit and the memory that counts against it.
//
// The order is the design. Buffers and caches shrink first, then health warns, then the server refuses what
// one client can do without, and only then what affects all clients. The assertions below state each step.
// The manual, the metrics' help and conf/monitoring/alerts.yml quote these numbers.
#pragma once

#include <cstdint>

namespace paddock::memory_levels {

// etcd's watchers that catch up get small responses.
inline constexpr int64_t kEtcdSmallBatches = 58;
// Health warns about a server that has an etcd keyspace.
inline constexpr int64_t kEtcdWarning = 65;
// Large requests of both protocols wait for their turn.
inline constexpr int64_t kUploads = 66;
// The tree is compacted even for small gaps. This level is in thirds of the limit.
inline constexpr int64_t kTreeCompactionThirds = 2;
// The cache of child lists shrinks to its minimum.
inline constexpr int64_t kListCache = 68;
// Unsent responses and the other buffers of clients shrink to their minimum.
inline constexpr int64_t kBuffers = 70;
// Health warns, and the server trims its heap regularly.
inline constexpr int64_t kWarning = 70;
// Below this level, a server clears the NOSPACE alarm that it has raised.
inline constexpr int64_t kEtcdRecovered = 70;
// etcd's large calls are refused.
inline constexpr int64_t kEtcdLargeCalls = 72;
// etcd's new watchers are refused.
inline constexpr int64_t kEtcdWatchers = 73;
// kClients for a server that has an etcd keyspace.
inline constexpr int64_t kClientsBesideEtcd = 73;
// The server raises NOSPACE, which stops etcd's writes on all servers.
inline constexpr int64_t kEtcdFull = 75;
// ZooKeeper clients whose unsent responses take the memory are disconnected. If watches take it, the
// connections that hold very many get no new ones.
inline constexpr int64_t kClients = 80;
// The heap is trimmed to make room for the change history.
inline constexpr int64_t kTrimForHistory = 80;
// ZooKeeper's writes that add data are refused.
inline constexpr int64_t kFull = 85;
// etcd's small calls are refused.
inline constexpr int64_t kEtcdSmallCalls = 90;
// If watches take the memory, only the connections that hold hardly any get new ones.
inline constexpr int64_t kAllWatches = 90;
// The change history stops recording.
inline constexpr int64_t kHistoryPause = 92;
// The change history drops the changes that wait for its disk.
inline constexpr int64_t kHistoryDrop = 94;
// ZooKeeper's writes are refused because of the history too. It cannot drop what a hung disk is writing.
inline constexpr int64_t kLastResort = 96;

static_assert(kUploads <= kWarning && kListCache <= kWarning && kBuffers <= kWarning,
              "memory that the server can give up must not cause a warning");
static_assert(100 * kTreeCompactionThirds < 3 * kWarning, "gaps in the tree must not cause a warning");
static_assert(kEtcdSmallBatches < kEtcdWarning, "watchers that catch up must not cause a warning");
static_assert(kUploads < kEtcdLargeCalls, "requests that wait must leave room for those that were admitted");
static_assert(kEtcdWarning < kEtcdLargeCalls && kWarning < kClientsBesideEtcd && kWarning < kClients,
              "health must warn before the first refusal");
static_assert(kEtcdLargeCalls < kEtcdFull && kEtcdWatchers < kEtcdFull && kClientsBesideEtcd < kEtcdFull,
              "one client must not stop etcd's writes on all servers");
static_assert(kBuffers <= kEtcdRecovered && kWarning <= kEtcdRecovered && kEtcdRecovered < kEtcdFull,
              "neither buffers nor an untrimmed heap may keep NOSPACE raised, and the alarm must not flap");
static_assert(kClientsBesideEtcd <= kClients && kClients < kFull,
              "one client must not stop the writes of the others");
static_assert(kEtcdFull < kFull, "etcd's keyspace must leave room for ZooKeeper's writes");
static_assert(kFull < kEtcdSmallCalls && kFull < kAllWatches,
              "a full server must still serve reads, watches and deletions");
static_assert(kTrimForHistory < kFull && kFull < kHistoryPause, "a full server must still record deletions");
static_assert(kHistoryPause < kHistoryDrop && kHistoryDrop < kLastResort && kLastResort < 100,
              "the history must give up its memory before it causes a refusal");

// A level in bytes.
constexpr int64_t bytes_at(int64_t level, int64_t limit_bytes) {
  return limit_bytes / 100 * level;
}

// Whether watches of this size count as a cause of a shortage. `limit_bytes` 0: there is no limit.
constexpr bool is_large_share(int64_t watch_bytes, int64_t limit_bytes) {
  return limit_bytes > 0 && watch_bytes > limit_bytes / 16;
}

constexpr int64_t clients_level(bool has_keyspace) {
  return has_keyspace ? kClientsBesideEtcd : kClients;
}

}  // namespace paddock::memory_levels
