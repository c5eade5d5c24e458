// WatchScan: reads the log once for all watchers that are far behind and have few events there, as after a
// reconnection. It notes where each watcher's events are, so that the watcher reads only those changes.
//
// A round begins at the oldest waiting watcher, takes up the others as it passes their positions, and ends at
// the revision that was current at its beginning. A watcher that arrives behind it waits for the next round.
// Long rounds are followed by pauses, so watchers that arrive one by one share rounds too.
//
// Owner: Watches.
//
// Invariants
// 1. A parked watcher gets no events, and its `next` does not change.
// 2. Every parked watcher is released, unless it is forgotten first.
// 3. A released watcher's `found` has all its events below `scanned`.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "protocol/base/time.h"
#include "server/etcd/budget.h"
#include "server/etcd/extension.h"
#include "server/etcd/watcher.h"

namespace paddock::etcd {

class WatchScan {
 public:
  // Whether the sweep has passed the position.
  using IsSwept = std::function<bool(Position)>;
  // The watcher is no longer parked, and has no events below `next`.
  using Released = std::function<void(Watcher&, Position next)>;

  // `host` must outlive it.
  WatchScan(ExtensionHost& host, IsSwept is_swept, Released released)
      : host_(host), is_swept_(std::move(is_swept)), released_(std::move(released)) {}

  // Requires: the watcher is behind, and is not parked.
  void park(Watcher& watcher);
  // Drops what was found for the watcher, and removes it if it is parked. It is not released.
  void forget(Watcher& watcher);
  // Releases all watchers with nothing found, because the index is about to be dropped.
  void stop();

  bool has_work() const;
  // Requires: the store is ready.
  void work(Budget& budget);

 private:
  using Queue = std::multimap<Position, Watcher*>;

  Queue::iterator next_waiting();
  void begin_round();
  void admit(Queue::iterator entry);
  void unpark(Watcher& watcher);
  void release(Watcher& watcher, Position scanned);
  void scan(Position until, Budget& budget);
  void note_event(Watcher& watcher, const Event& event);
  void pay(int64_t units);

  ExtensionHost& host_;
  IsSwept is_swept_;
  Released released_;

  // Both by Watcher::next.
  Queue waiting_;
  Queue members_;  // of the round
  WatcherSet members_by_key_{&Watcher::scan_slot};
  std::vector<Watcher*> full_;  // members that can take no further revision

  EventCursor cursor_;
  Position end_ = 0;  // of the round
  size_t spans_ = 0;  // of all watchers
  Instant paid_until_;
};

}  // namespace paddock::etcd
