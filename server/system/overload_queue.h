// OverloadQueue: work that waits for a scarce resource, and whose requesters give up after a while.
//
// If such a queue is longer than their patience, the order of arrival serves nobody: the oldest requester
// leaves while it is served, and its retry joins the end. A long queue therefore serves the newest first.
// The owner removes the work of requesters that have left. Pure. Threads: the owner's.
//
// Invariants
// 1. The order is that of arrival until the oldest item has waited for kLongWaitMs.
// 2. From then on, the oldest item gets one of kTurnsPerCycle turns, so a patient requester never starves.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "protocol/base/time.h"

namespace paddock {

template <class Item>
class OverloadQueue {
 public:
  // Well below the usual timeouts of clients, because the oldest item never waits for longer than those.
  static constexpr int64_t kLongWaitMs = 250;
  static constexpr int kTurnsPerCycle = 8;

  bool empty() const { return entries_.empty(); }
  size_t size() const { return entries_.size(); }
  bool is_long(Instant now) const { return !empty() && now >= entries_.front().since.plus_ms(kLongWaitMs); }

  void push(Item item, Instant now) { entries_.push_back({std::move(item), now}); }

  // Requires: !empty().
  Item pop(Instant now) {
    turn_ = is_long(now) ? (turn_ + 1) % kTurnsPerCycle : 0;
    const bool takes_oldest = turn_ == 0;
    Item item = std::move(takes_oldest ? entries_.front().item : entries_.back().item);
    takes_oldest ? entries_.pop_front() : entries_.pop_back();
    return item;
  }

  // `has_left` must not use the queue.
  template <class Predicate>
  void erase_if(Predicate has_left) {
    std::erase_if(entries_, [&](const Entry& entry) { return has_left(entry.item); });
  }

  void clear() { entries_.clear(); }

 private:
  struct Entry {
    Item item;
    Instant since;
  };

  std::deque<Entry> entries_;
  int turn_ = 0;  // within the cycle
};

}  // namespace paddock
