// Watcher: a cursor into the index's log. It has no queue, so a slow one takes no memory; it is cancelled
// when the sweep passes it. WatcherSet finds the watchers of a key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/etcd/messages.h"
#include "server/etcd/budget.h"
#include "server/etcd/hash_map.h"
#include "server/etcd/index.h"

namespace paddock::etcd {

struct WatchStream;

// The options that decide the content of a watcher's events.
struct EventFilter {
  std::string key;
  std::string range_end;
  bool no_put = false;
  bool no_delete = false;
  Position prev_kv_from = kNever;  // events from this position on have prev_kv, if it is not swept

  KeyRange range() const { return {key, range_end}; }
  friend bool operator==(const EventFilter&, const EventFilter&) = default;
};

// The changes from a watcher's first event in one revision to its last.
struct Span {
  Position from = 0;
  Position until = 0;
};

struct Watcher {
  WatchStream* stream = nullptr;
  int64_t id = 0;
  EventFilter filter;
  int64_t start_revision = 0;  // as requested
  bool fragment = false;
  bool progress_notify = false;
  bool had_events = false;  // in the current interval of progress notifications

  // If it is behind, its undelivered events lie in [next, until). Otherwise it has got all applied events,
  // and wants those from `next` on.
  bool is_behind = false;
  Position next = 0;
  Position until = 0;

  size_t slot = 0;  // in its bucket of the WatcherSet

  // These belong to WatchScan. The watcher's events in [next, scanned) lie in `found`.
  enum class Parking : uint8_t { none, waiting, scanning };
  Parking parking = Parking::none;
  std::multimap<Position, Watcher*>::iterator entry;
  size_t scan_slot = 0;
  std::vector<Span> found;
  Position scanned = 0;
};

// The next event: the change, and the number of the key if the change is a deletion.
struct EventCursor {
  Position position = 0;
  size_t key = 0;
};

// Calls visit(const Event&) for the events from `cursor` up to `until`, and advances the cursor. Stops before
// an event for which `visit` returns false, and between two revisions when the budget is spent. The views of
// an event are valid until the index changes. Of a put's KeyValue only `key`, `mod_revision` and `encoded`
// are set. Requires: the sweep has not passed the cursor.
void for_each_event(const Index& index, const EventFilter& filter, EventCursor& cursor, Position until,
                    Budget& budget, const std::function<bool(const Event&)>& visit);
// The number of bytes that append_event() appends for an event of for_each_event().
size_t event_size(const Event& event);

// A watcher of a range is filed under the common prefix of the range's bounds, which all of its keys have.
// A lookup costs one probe for each prefix length that is in use.
class WatcherSet {
 public:
  // `slot`: where a watcher keeps its place in this set.
  explicit WatcherSet(size_t Watcher::*slot) : slot_(slot) {}

  // The watcher must not move or change its range until it is removed.
  void add(Watcher& watcher);
  void remove(Watcher& watcher);
  size_t size() const { return size_; }

  // Returns the number of buckets and watchers that it has examined.
  template <class Visit>
  size_t for_each_of(std::string_view key, const Visit& visit) const {
    size_t examined = 0;
    if (const Bucket* found = singles_.find(key)) {
      for (Watcher* watcher : found->watchers) visit(*watcher);
      examined += found->watchers.size();
    }
    for (const auto& [length, count] : prefix_lengths_) {
      if (length > key.size()) break;
      ++examined;
      const Bucket* found = ranges_.find(key.substr(0, length));
      if (found == nullptr || !KeyRange{found->key, found->range_end}.contains(key)) continue;
      for (Watcher* watcher : found->watchers) {
        if (watcher->filter.range().contains(key)) visit(*watcher);
      }
      examined += found->watchers.size();
    }
    return examined;
  }

  template <class Visit>
  void for_each(const Visit& visit) const {
    for (const Buckets* buckets : {&singles_, &ranges_}) {
      for (const auto& [prefix, bucket] : *buckets) {
        for (Watcher* watcher : bucket.watchers) visit(*watcher);
      }
    }
  }

 private:
  struct Bucket {
    std::vector<Watcher*> watchers;
    // Of ranges: one that includes them all. It does not shrink.
    std::string key;
    std::string range_end;
  };
  using Buckets = HashMap<std::string, Bucket>;

  size_t Watcher::*slot_;
  Buckets singles_;
  Buckets ranges_;
  std::map<size_t, size_t> prefix_lengths_;  // and the number of buckets of each
  size_t size_ = 0;
};

}  // namespace paddock::etcd
