// MemoryLog: the part of this server's log that is in memory. The commit cache is followed by the tail, whose
// entries are logged or being logged, and are not known to be committed.
//
// Owner: LocalLog. A role inherits the tail of the previous one.
//
// Invariants
// 1. Each committed entry is passed to the replica once, in zxid order.
// 2. Every entry of the tail is above last_committed(), unless a snapshot is pending.
// 3. known_committed() and last_known_txn() never decrease, and the log is not truncated below the latter.
#pragma once

#include <deque>
#include <optional>

#include "server/zab/log/commit_cache.h"
#include "server/zab/outgoing.h"

namespace paddock::zab {

class MemoryLog {
 public:
  // The whole recovered tail starts as uncommitted. The host itself passes its unloaded beginning to the
  // replica.
  MemoryLog(const store::Recovered& recovered, size_t cache_limit);

  Zxid last_committed() const { return last_committed_; }
  // The same, except after a snapshot whose leader was lost before UPTODATE. That snapshot may be older than
  // what was committed here, or contain transactions that an Apache leader had only logged.
  Zxid known_committed() const { return known_committed_; }
  // The last value of known_committed() that was a transaction, and not the start of an epoch.
  Zxid last_known_txn() const { return last_known_txn_; }
  const std::deque<LogEntry>& tail() const { return tail_; }
  // New entries must be above it. The log on disk can end lower, because the start of an epoch is no entry.
  Zxid end() const { return tail_.empty() ? snapshot_.value_or(last_committed_) : tail_.back().zxid; }

  // Returns the cache for sending. A corrupt one is emptied first, so that the log on disk is read instead.
  const CommitCache& verified_cache();
  uint64_t cache_faults() const { return cache_faults_; }

  void append(Zxid zxid, Bytes txn);
  // Commits the entries up to `zxid`, after applying a pending snapshot.
  void commit_to(Zxid zxid, Outgoing& out);
  // Whether the log would end exactly at `last`. That holds for (e,0) if an entry of epoch e follows.
  bool can_truncate_at(Zxid last) const;
  // Requires: can_truncate_at(last).
  void truncate(Zxid last);

  // A snapshot at `base`, followed by `tail`, replaces the log. It is pending until it replaces the tree.
  void install_snapshot(Zxid base, std::deque<LogEntry> tail);
  bool has_pending_snapshot() const { return snapshot_.has_value(); }
  void apply_snapshot(Outgoing& out);

 private:
  const size_t cache_limit_;
  Zxid last_committed_;
  Zxid known_committed_;
  Zxid last_known_txn_;
  CommitCache cache_;
  uint64_t cache_faults_ = 0;
  std::deque<LogEntry> tail_;
  std::optional<Zxid> snapshot_;  // that is pending
};

}  // namespace paddock::zab
