#include "server/etcd/watch_scan.h"

#include <algorithm>
#include <string>

namespace paddock::etcd {
namespace {

constexpr int64_t kUnitsPerMembership = 8;
// With the default slice: 16,384 revisions for a watcher, and 32 MiB for all. Above that each still gets a
// few, so that stalled streams do not stop the others.
constexpr size_t kSpansPerSliceUnit = 4;
constexpr size_t kAllSpansPerSliceUnit = 512;
constexpr size_t kAssuredSpans = 16;

// Rounds take a fifth of the time at most, apart from a first burst, unless that made a pause too long.
constexpr int64_t kPaidNsPerUnit = 250;
constexpr int64_t kScanBurstMs = 250;
constexpr int64_t kMaxScanPauseMs = 500;

}  // namespace

void WatchScan::park(Watcher& watcher) {
  forget(watcher);
  watcher.parking = Watcher::Parking::waiting;
  watcher.entry = waiting_.emplace(watcher.next, &watcher);
}

void WatchScan::admit(Queue::iterator entry) {
  Watcher& watcher = *entry->second;
  watcher.parking = Watcher::Parking::scanning;
  watcher.entry = members_.insert(members_.end(), waiting_.extract(entry));
  members_by_key_.add(watcher);
}

void WatchScan::unpark(Watcher& watcher) {
  if (watcher.parking == Watcher::Parking::waiting) waiting_.erase(watcher.entry);
  if (watcher.parking == Watcher::Parking::scanning) {
    members_.erase(watcher.entry);
    members_by_key_.remove(watcher);
  }
  watcher.parking = Watcher::Parking::none;
}

void WatchScan::forget(Watcher& watcher) {
  unpark(watcher);
  spans_ -= watcher.found.size();
  watcher.found = std::vector<Span>();
  watcher.scanned = 0;
}

void WatchScan::release(Watcher& watcher, Position scanned) {
  unpark(watcher);
  watcher.scanned = scanned;
  released_(watcher, watcher.found.empty() ? scanned : watcher.found.front().from);
}

void WatchScan::stop() {
  for (Queue* queue : {&members_, &waiting_}) {
    while (!queue->empty()) {
      Watcher& watcher = *queue->begin()->second;
      forget(watcher);
      released_(watcher, watcher.next);
    }
  }
  end_ = 0;
}

bool WatchScan::has_work() const {
  return !members_.empty() ||
         (!waiting_.empty() && paid_until_ <= host_.now().monotonic.plus_ms(kScanBurstMs));
}

// The first one whose changes the round has not begun to read.
WatchScan::Queue::iterator WatchScan::next_waiting() {
  return waiting_.lower_bound(cursor_.position + (cursor_.key > 0 ? 1 : 0));
}

// Goes on with the last round if a watcher waits ahead of it, so that none waits for more than two.
void WatchScan::begin_round() {
  auto first = next_waiting();
  if (first == waiting_.end() || first->first >= end_) {
    first = waiting_.begin();
    end_ = host_.store().position();
  }
  cursor_ = {first->first};
  admit(first);
}

void WatchScan::work(Budget& budget) {
  const int64_t before = budget.left();
  for (; has_work() && !budget.is_spent(); budget.spend(kUnitsPerMembership)) {
    if (members_.empty()) {
      begin_round();
    } else if (cursor_.position >= end_) {
      release(*members_.begin()->second, end_);
    } else if (is_swept_(cursor_.position)) {
      // Its own position is swept too, so it will be cancelled.
      Watcher& watcher = *members_.begin()->second;
      forget(watcher);
      released_(watcher, watcher.next);
    } else if (const auto next = next_waiting(); next != waiting_.end() && next->first == cursor_.position) {
      admit(next);
    } else {
      scan(next == waiting_.end() ? end_ : std::min(next->first, end_), budget);
    }
  }
  pay(before - budget.left());
}

void WatchScan::scan(Position until, Budget& budget) {
  const EventFilter everything{std::string(kZeroByte), std::string(kZeroByte)};
  for_each_event(host_.store().index(), everything, cursor_, until, budget, [&](const Event& event) {
    if (budget.is_spent() || !full_.empty()) return false;
    const size_t examined =
        members_by_key_.for_each_of(event.kv.key, [&](Watcher& watcher) { note_event(watcher, event); });
    budget.spend(1 + static_cast<int64_t>(examined));
    return true;
  });
  for (Watcher* watcher : std::exchange(full_, {})) release(*watcher, watcher->scanned);
}

void WatchScan::note_event(Watcher& watcher, const Event& event) {
  if (event.type == EventType::put ? watcher.filter.no_put : watcher.filter.no_delete) return;
  std::vector<Span>& found = watcher.found;
  if (!found.empty() && revision_of(found.back().from) == event.kv.mod_revision) {
    found.back().until = cursor_.position + 1;
    return;
  }
  const auto units = static_cast<size_t>(host_.options().slice_units);
  if (found.size() >= (spans_ < kAllSpansPerSliceUnit * units ? kSpansPerSliceUnit * units : kAssuredSpans)) {
    watcher.scanned = position_of(event.kv.mod_revision);
    full_.push_back(&watcher);
    return;
  }
  found.push_back({cursor_.position, cursor_.position + 1});
  ++spans_;
}

void WatchScan::pay(int64_t units) {
  const Instant now = host_.now().monotonic;
  paid_until_ = std::min(Instant{std::max(paid_until_, now).ns + units * kPaidNsPerUnit},
                         now.plus_ms(kScanBurstMs + kMaxScanPauseMs));
}

}  // namespace paddock::etcd
