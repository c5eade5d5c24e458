// HistoryReader: reads the keyspace as etcd stores it, in slices: one record for each put and for each key of
// a deletion, in the order of their revisions.
//
// The log has this order, but only from the compaction revision on. Older versions are found by a scan of the
// keys, and sorted. Each scan takes the next `window` of them, at 16 bytes each.
//
// Every call requires the same index, with a RevisionHold on the revision of `first` or an earlier one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "protocol/etcd_snapshot/import_messages.h"
#include "server/etcd/budget.h"
#include "server/etcd/index.h"
#include "server/etcd/watcher.h"

namespace paddock::etcd {

class HistoryReader {
 public:
  // The record is valid during the call. Returns false to make read() return.
  using Visit = std::function<bool(const etcd_snapshot::Record&)>;

  // Reads the versions below `first` that a read at `base` sees, and then the changes in [first, until).
  // Requires: first <= base, `first` begins a revision, and window > 0.
  HistoryReader(Position base, Position first, Position until, size_t window);

  // Returns true when all records have been visited.
  bool read(const Index& index, Budget& budget, const Visit& visit);
  // Starts again. Requires: read() has returned true.
  void rewind();

 private:
  enum class Phase : uint8_t { select, sort, old_versions, changes };
  struct Entry {
    Position position;
    const Key* key;
    bool operator<(const Entry& other) const { return position < other.position; }
  };

  void begin_window(Position after);
  void select(const Index& index, Budget& budget);
  void sort(Budget& budget);
  bool read_changes(const Index& index, Budget& budget, const Visit& visit);

  const Position base_;
  const Position first_;
  const Position until_;
  const size_t window_;
  Phase phase_ = Phase::select;

  Position after_ = 0;          // the window has the first versions above it
  bool is_last_window_ = true;  // no version was left out
  std::string resume_;          // the key at which the scan goes on
  std::vector<Entry> entries_;  // a heap with the last entry on top; in order from `next_` on
  size_t next_ = 0;

  EventCursor cursor_;
  etcd_snapshot::Record change_;  // the last one
  std::string deletion_;          // its bytes
};

}  // namespace paddock::etcd
