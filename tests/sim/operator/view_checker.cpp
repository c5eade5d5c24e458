#include "tests/sim/operator/view_checker.h"

#include <algorithm>

#include "tests/sim/violation.h"

namespace paddock::sim {

Item ViewChecker::begin_write() {
  const Start now = start();
  writes_[now.time] = {now};
  return now.time;
}

void ViewChecker::acknowledged(Item item, int64_t position) {
  Write& write = writes_.at(item);
  require(position > write.start.position, "H7", "a write gets {} {:#x}, but clients have seen {:#x}", unit_,
          position, write.start.position);
  write.done = std::min(write.done, ++time_);
  position_ = std::max(position_, position);
}

Item ViewChecker::find_mismatch(const Era& era, const Start& start, const Items& items) const {
  for (const Item item : era.contents) {
    if (!items.contains(item)) return item;
  }
  for (auto write = writes_.upper_bound(era.confirmed); write != writes_.end(); ++write) {
    if (write->second.done < start.time && !items.contains(write->first)) return write->first;
  }
  for (const Item item : items) {
    if (era.contents.contains(item)) continue;
    const auto write = writes_.find(item);
    if (write == writes_.end() || write->second.done < era.began) return item;
  }
  return 0;
}

void ViewChecker::read(const Start& start, const Items& items, int64_t position) {
  require(position >= start.position, "H7", "a read returns {} {:#x}, but clients have seen {:#x}", unit_,
          position, start.position);
  require(position != latest_read_position_ || items == latest_read_, "H7", "two reads at {} {:#x} differ",
          unit_, position);
  for (auto era = eras_.rbegin();; ++era) {
    const Item wrong = find_mismatch(*era, start, items);
    if (wrong == 0) break;
    require(era->confirmed > start.time, "H6", "a read of {} items at {} {:#x} {} item {}", items.size(),
            unit_, position, items.contains(wrong) ? "must not have" : "lacks", wrong);
  }
  ++time_;
  for (auto& [item, write] : writes_) {
    if (write.done == kNever && items.contains(item)) write.done = time_;
  }
  position_ = std::max(position_, position);
  if (position <= latest_read_position_) return;
  latest_read_position_ = position;
  latest_read_ = items;
}

}  // namespace paddock::sim
