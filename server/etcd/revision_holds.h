// RevisionHolds: lets a long read finish although a compaction passes its revision.
//
// While a read holds a revision, this server's index is swept only up to that revision. The leader proposes
// no more than that. A follower must apply whatever the leader's sweep deletes, so it copies the data of
// those log nodes, and delays their removal from its index. No server needs to know another's readers.
//
// Owner: Store. Threads: the loop thread.
//
// Invariants
// 1. For a held revision the index has all that it would have if that were the compaction revision.
// 2. The delayed steps of the sweep reach the index in their original order.
// 3. A hold below the compaction revision is released when it exceeds a limit of time or memory.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/time.h"
#include "server/etcd/budget.h"
#include "server/etcd/index.h"
#include "server/etcd/options.h"

namespace paddock::etcd {

class RevisionHolds;

// One read's hold, for as long as it exists. It may outlive the RevisionHolds.
class RevisionHold {
 public:
  // Requires: the store is ready, and `revision` is at least its sweep_revision().
  RevisionHold(RevisionHolds& holds, int64_t revision);
  ~RevisionHold() { release(); }
  RevisionHold(const RevisionHold&) = delete;
  RevisionHold& operator=(const RevisionHold&) = delete;

  // False: it has exceeded a limit, or the store has dropped its index.
  bool is_held() const { return holds_ != nullptr; }
  // The read has advanced, so its client is not stalled.
  void note_progress() { has_progressed_ = true; }

 private:
  friend class RevisionHolds;
  void release();

  RevisionHolds* holds_;
  std::multimap<int64_t, RevisionHold*>::iterator entry_;
  bool has_progressed_ = true;  // since the last expire()
  Instant progressed_;
  std::optional<Instant> compacted_;
};

class RevisionHolds {
 public:
  // The present data of a log node, or nothing if it is deleted.
  using DataOf = std::function<std::optional<std::string_view>(Position)>;

  RevisionHolds() = default;
  ~RevisionHolds() { clear(); }
  RevisionHolds(const RevisionHolds&) = delete;
  RevisionHolds& operator=(const RevisionHolds&) = delete;

  // The revision up to which the index may be swept.
  int64_t sweep_revision(int64_t compact_revision) const {
    return holds_.empty() ? compact_revision : std::min(compact_revision, holds_.begin()->first);
  }
  // The size of the compacted history that is kept for reads. The quota does not count it.
  int64_t held_bytes(const Index& index, int64_t compact_revision) const;
  // Releases the holds that exceed a limit. Call it on every tick.
  void expire(const Index& index, int64_t compact_revision, const ServiceOptions& options, Instant now);
  // Releases all holds and frees the copies. The index must not be read afterwards.
  void clear();

  // The sweep is about to delete the log node with `data`, or to strip its value. Returns true if this step
  // is delayed, and false if the caller is to pass it to the index.
  bool delay(Index& index, int64_t compact_revision, Position position, std::string_view data,
             bool is_removal);
  // Whether the index points to a copy of the node.
  bool has_copy(Position position) const { return copies_.contains(position); }
  // If so, the index lags behind the tree, and no sweep can be planned from it.
  bool has_delayed() const { return !steps_.empty(); }
  bool has_work() const { return !steps_.empty() && is_due(steps_.front()); }
  // Passes the steps that no read holds back to the index. False: the index must be rebuilt.
  [[nodiscard]] bool work(Index& index, const DataOf& data_of, Budget& budget);

 private:
  friend class RevisionHold;
  struct Step {
    Position position = 0;
    int64_t revision = 0;  // the lowest compaction revision that permits it
    bool is_removal = false;
  };

  bool is_due(const Step& step) const { return sweep_revision(step.revision) == step.revision; }

  std::multimap<int64_t, RevisionHold*> holds_;  // by revision
  std::deque<Step> steps_;
  std::map<Position, std::string> copies_;
  size_t arrived_ = 0;  // steps since the last work()
};

}  // namespace paddock::etcd
