#include "server/etcd/watcher.h"

#include <algorithm>

#include "protocol/etcd/codec.h"
#include "server/etcd/fields.h"

namespace paddock::etcd {
namespace {

std::string_view filing_prefix(const KeyRange& range) {
  if (range.is_single()) return range.key;
  if (range.is_open()) return {};
  const auto common = std::mismatch(range.key.begin(), range.key.end(), range.end.begin(), range.end.end());
  auto length = static_cast<size_t>(common.first - range.key.begin());
  // In a prefix range such as ["a/", "a0") the keys also share the byte in which the bounds differ.
  if (length < range.key.size() && length + 1 == range.end.size() &&
      static_cast<uint8_t>(range.key[length]) + 1 == static_cast<uint8_t>(range.end[length])) {
    ++length;
  }
  return range.key.substr(0, length);
}

// Returns false if `visit` did.
bool visit_change(const Index& index, const EventFilter& filter, const Change& change, size_t& next_key,
                  const std::function<bool(const Event&)>& visit) {
  const KeyRange range = filter.range();
  const int64_t revision = revision_of(change.position);
  const bool has_prev_kv = change.position >= filter.prev_kv_from && index.is_intact(position_of(revision));
  const auto visit_key = [&](const Key& key, Event event) {
    const Version* previous = has_prev_kv ? key.at(change.position) : nullptr;
    if (previous != nullptr) event.prev_kv = KeyValue{.encoded = previous->encoded()};
    return visit(event);
  };
  if (!change.deletion) {
    if (filter.no_put || !range.contains(change.key->name())) return true;
    const std::string_view encoded = change.key->put_at(change.position)->encoded();
    const KeyValue kv{.key = change.key->name(), .mod_revision = revision, .encoded = encoded};
    return visit_key(*change.key, {EventType::put, kv});
  }
  if (filter.no_delete) return true;
  const std::vector<Key*>& keys = change.deletion->keys;
  if (next_key == 0) {
    const auto is_below = [&](const Key* key) { return key->name() < range.key; };
    next_key = static_cast<size_t>(std::partition_point(keys.begin(), keys.end(), is_below) - keys.begin());
  }
  for (; next_key < keys.size() && !range.ends_before(keys[next_key]->name()); ++next_key) {
    const Key& key = *keys[next_key];
    if (!visit_key(key, {EventType::del, {.key = key.name(), .mod_revision = revision}})) return false;
  }
  return true;
}

}  // namespace

void for_each_event(const Index& index, const EventFilter& filter, EventCursor& cursor, Position until,
                    Budget& budget, const std::function<bool(const Event&)>& visit) {
  int64_t revision = 0;
  auto change = index.log_from(cursor.position);
  for (; change != index.log().end() && change->position < until; ++change, budget.spend()) {
    if (change->position != cursor.position) cursor = {change->position};
    if (revision != 0 && revision != revision_of(change->position) && budget.is_spent()) return;
    revision = revision_of(change->position);
    if (!visit_change(index, filter, *change, cursor.key, visit)) return;
  }
  cursor = {until};
}

size_t event_size(const Event& event) {
  const size_t type_size = event.type == EventType::put ? 0 : 2;
  const size_t kv_size = event.kv.encoded.empty() ? encoded_size(event.kv) : event.kv.encoded.size();
  return field_size(type_size + field_size(kv_size) +
                    (event.prev_kv ? field_size(event.prev_kv->encoded.size()) : 0));
}

void WatcherSet::add(Watcher& watcher) {
  const KeyRange range = watcher.filter.range();
  const std::string_view prefix = filing_prefix(range);
  Bucket& bucket = (range.is_single() ? singles_ : ranges_)[prefix];
  if (!range.is_single()) {
    const bool is_first = bucket.watchers.empty();
    if (is_first) ++prefix_lengths_[prefix.size()];
    if (is_first || range.key < bucket.key) bucket.key = range.key;
    if (is_first || range.is_open() || (bucket.range_end != kZeroByte && range.end > bucket.range_end))
      bucket.range_end = range.end;
  }
  watcher.*slot_ = bucket.watchers.size();
  bucket.watchers.push_back(&watcher);
  ++size_;
}

void WatcherSet::remove(Watcher& watcher) {
  const KeyRange range = watcher.filter.range();
  const std::string_view prefix = filing_prefix(range);
  Buckets& buckets = range.is_single() ? singles_ : ranges_;
  std::vector<Watcher*>& bucket = buckets.find(prefix)->watchers;
  bucket[watcher.*slot_] = bucket.back();
  bucket.back()->*slot_ = watcher.*slot_;
  bucket.pop_back();
  --size_;
  if (!bucket.empty()) return;
  buckets.erase(prefix);
  if (!range.is_single() && --prefix_lengths_[prefix.size()] == 0) prefix_lengths_.erase(prefix.size());
}

}  // namespace paddock::etcd
