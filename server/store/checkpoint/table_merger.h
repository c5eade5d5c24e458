// TableMerger: a thread that bounds the size and the number of the checkpoint's tables. Nothing looks up a
// key in them, so they may overlap, and a table is rewritten for only two reasons:
//
// * Garbage. When obsolete entries take more space than the state, or less on a small volume, one scan finds
//   the entries that are still needed. The tables with the largest share of garbage are then rewritten, or
//   just removed.
//   On a nearly full volume, garbage must also stay below the free space, and new tables wait for that.
// * Number. Neighbouring tables are merged if they are tiny, or if there are too many tables.
//
// For example, with table 1 = {a, b}, table 2 = {b deleted, c} and table 3 = {a}, the scan finds that table 1
// is not needed. The deletion of b stays in table 2 until a later scan finds no older value that it hides.
//
// Owner: the checkpoint, on its thread. A failed write stays in the TableSet, and the next write returns it.
// Nothing is merged while the tables are corrupt.
//
// Invariants
// 1. A merge does not change the newest value of any key, or revive a deleted key.
// 2. The table with the newest mark is never merged, and merges drop all other marks.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <thread>
#include <vector>

#include "server/store/checkpoint/checkpoint.h"
#include "server/store/checkpoint/table_set.h"

namespace paddock::store {

class TableMerger {
 public:
  TableMerger(Env& env, TableSet& tables, const CheckpointOptions& options)
      : env_(env), tables_(tables), options_(options) {}
  // Abandons the current merge.
  ~TableMerger();
  TableMerger(const TableMerger&) = delete;
  TableMerger& operator=(const TableMerger&) = delete;

  // A table with `bytes` of entries was added. The first call starts the thread. Waits while the tables grow
  // much faster than they are merged.
  void added(uint64_t bytes);
  // The bytes of obsolete entries, estimated. Any thread may call it.
  uint64_t garbage_bytes() const { return garbage_of(tables_.version()); }
  // Collects garbage once, however little there is.
  void collect_now();
  void await_idle();

 private:
  // What the scan for garbage has found in one table.
  struct Usage {
    std::shared_ptr<Table> table;
    std::vector<bool> is_needed;  // for each entry
    uint64_t needed_bytes = 0;
    bool is_chosen = false;
  };

  void run();
  bool is_interrupted() const { return stopping_ || tables_.is_corrupt(); }
  Status note_unreadable(const TableScan& scan) const;
  Result<bool> merge_once();
  void set_collecting(bool is_collecting);
  uint64_t garbage_of(const TableSet::Version& version) const;
  uint64_t room_for_garbage() const { return garbage_limit(options_.free_bytes(), options_.delta_bytes); }
  bool has_too_much_garbage(const TableSet::Version& version) const;
  Result<bool> collect_garbage(TableSet::Version version);
  Result<uint64_t> survey(const Tables& tables, std::vector<Usage>& usage) const;
  Status rewrite(const std::vector<Usage>& group);
  Tables neighbours_to_merge(TableSet::Version version) const;
  template <class Keep>
  Status merge(const Tables& sources, const Tables& replaced, Keep keep);

  Env& env_;
  TableSet& tables_;
  const CheckpointOptions options_;
  // By how much Delta::state_bytes was too low at the last scan. Only the thread changes it.
  std::atomic<uint64_t> uncounted_bytes_ = 0;
  std::atomic<bool> must_collect_ = false;
  std::atomic<bool> stopping_ = false;  // changed under mutex_

  std::mutex mutex_;  // protects the fields below
  std::condition_variable changed_;
  bool has_work_ = false;
  bool is_busy_ = false;
  bool is_collecting_ = false;
  uint64_t added_bytes_ = 0;  // since the thread last looked at the tables
  size_t added_tables_ = 0;

  std::thread thread_;
};

}  // namespace paddock::store
