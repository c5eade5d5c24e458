// The part of Watches that turns the log into responses.
#include <algorithm>
#include <utility>

#include "protocol/etcd/codec.h"
#include "server/etcd/fields.h"
#include "server/etcd/watches.h"

namespace paddock::etcd {
namespace {

// A response ends with the revision that reaches this size. A larger revision is a LargeRevision. It is below
// the 256 KiB from which each allocation maps new pages (server/system/process.cpp).
constexpr size_t kEventBatchBytes = size_t{224} << 10;
// Smaller events are cheaper to copy than to count in advance.
constexpr size_t kMinReservedEventBytes = 1024;
constexpr int64_t kUnitsPerEvent = 2;
// A watcher reads the log by itself while at least one in so many changes is an event for it.
constexpr int64_t kChangesPerEvent = 16;
constexpr int64_t kUnitsPerSpan = 4;
// The size of a fragment without its events.
constexpr size_t kFragmentHeadBytes = 64;

// Appends up to `count` bytes from `offset` of what append_event() would, and copies no more than that.
void append_event_part(std::string& out, const Event& event, size_t offset, size_t count) {
  constexpr uint32_t kResponseEvents = 11;
  constexpr uint32_t kEventType = 1;
  constexpr uint32_t kEventKv = 2;
  constexpr uint32_t kEventPrevKv = 3;
  const std::string deleted = event.kv.encoded.empty() ? encode(event.kv) : std::string();
  const std::string_view kv = event.kv.encoded.empty() ? std::string_view(deleted) : event.kv.encoded;
  const std::string_view prev = event.prev_kv ? event.prev_kv->encoded : std::string_view();
  std::string kv_head;
  append_number_field(kv_head, kEventType, static_cast<int64_t>(event.type));
  append_field_head(kv_head, kEventKv, kv.size());
  std::string prev_head;
  if (event.prev_kv) append_field_head(prev_head, kEventPrevKv, prev.size());
  std::string head;
  append_field_head(head, kResponseEvents, kv_head.size() + kv.size() + prev_head.size() + prev.size());
  head += kv_head;
  for (const std::string_view whole : {std::string_view(head), kv, std::string_view(prev_head), prev}) {
    const size_t skipped = std::min(offset, whole.size());
    const std::string_view part = whole.substr(skipped, count);
    out += part;
    offset -= skipped;
    count -= part.size();
  }
}

void spend_on_event(Budget& budget, size_t bytes) {
  budget.spend(kUnitsPerEvent);
  budget.spend_bytes(bytes);
}

}  // namespace

// A watcher goes on below the compaction revision until the sweep reaches it. At that revision the sweep
// leaves the events, but not their prev_kv.
bool Watches::is_swept(Position position) const {
  const Store& store = host_.store();
  if (revision_of(position) >= store.header().compact_revision) return false;
  return position < store.index().log_floor() || !store.index().is_intact(position_of(revision_of(position)));
}

std::string Watches::head_of(const Watcher& watcher, int64_t revision, bool is_fragment) const {
  WatchResponse response{.header = host_.response_header(), .watch_id = watcher.id, .fragment = is_fragment};
  response.header.revision = revision;
  return encode(response);
}

void Watches::catch_up(Watcher& watcher, Position next) {
  watcher.next = next;
  watcher.is_behind = next < watcher.until;
  if (watcher.is_behind) watcher.stream->behind.push_back(watcher.id);
  if (watcher.scanned != 0 && (next >= watcher.scanned || !watcher.is_behind)) scan_.forget(watcher);
}

void Watches::deliver(Watcher& watcher, Budget& budget) {
  if (is_swept(watcher.next)) return cancel(watcher, host_.store().header().compact_revision);
  if (!batch_ || batch_->from != watcher.next || batch_->until != watcher.until ||
      batch_->filter != watcher.filter || (watcher.fragment && batch_->is_before_large && is_tight())) {
    read_batch(watcher, budget);
  }
  WatchStream& stream = *watcher.stream;
  if (batch_->count > 0) {
    host_.outbox().send(stream.call, head_of(watcher, batch_->revision, false), batch_->events);
    host_.observe(stream.call, watcher.filter.key, insight::Kind::event, batch_->events.size());
    events_sent_ += batch_->count;
    watcher.had_events = true;
  }
  if (!batch_->is_before_large && !batch_->is_sparse) return catch_up(watcher, batch_->next);
  watcher.next = batch_->next;
  if (batch_->is_sparse) {
    ++stream.parked;
    return scan_.park(watcher);
  }
  const int64_t revision = revision_of(watcher.next);
  stream.large = LargeRevision{
      watcher.id, revision, {watcher.next}, host_.store().index().is_intact(position_of(revision))};
  // A message that has begun cannot be taken back.
  if (revision > host_.store().sweep_revision())
    stream.large->hold = std::make_unique<RevisionHold>(host_.holds(), revision - 1);
}

// A full outbox alone proves nothing, because it counts shared events once for each watcher.
bool Watches::is_tight() const {
  return host_.outbox().is_full() && host_.memory().reaches(memory_levels::kEtcdSmallBatches);
}

// A shorter distance is not worth waiting for the WatchScan.
bool Watches::is_far_behind(Position next, Position until) const {
  const Index& index = host_.store().index();
  return index.log_from(until) - index.log_from(next) > host_.options().slice_units;
}

// Like for_each_event() up to `watcher.scanned`.
void Watches::read_found(const Watcher& watcher, EventCursor& cursor, Budget& budget,
                         const EventVisitor& visit) const {
  const auto first = std::partition_point(watcher.found.begin(), watcher.found.end(),
                                          [&](const Span& span) { return span.until <= watcher.next; });
  for (auto span = first; span != watcher.found.end(); ++span, budget.spend(kUnitsPerSpan)) {
    cursor = {std::max(span->from, watcher.next)};
    if (span != first && budget.is_spent()) return;
    for_each_event(host_.store().index(), watcher.filter, cursor, span->until, budget, visit);
    if (cursor.position < span->until) return;
  }
  cursor = {watcher.scanned};
}

void Watches::read_batch(const Watcher& watcher, Budget& budget) {
  Batch& batch = batch_.emplace(Batch{});
  batch.filter = watcher.filter;
  batch.from = watcher.next;
  batch.until = watcher.until;
  // A fragment may be smaller than a batch.
  const size_t limit = std::min(kEventBatchBytes, host_.options().max_request_bytes / 2);
  const size_t wanted = is_tight() ? std::min(limit, Outbox::kSmallCallWindow) : limit;
  std::string events;
  EventCursor cursor{watcher.next};
  // Where the current revision began.
  size_t size_before = 0;
  int64_t count_before = 0;
  int64_t revision_before = 0;
  bool is_full = false;
  const EventVisitor add = [&](const Event& event) {
    const size_t size = event_size(event);
    if (event.kv.mod_revision != batch.revision) {
      is_full = batch.count > 0 && events.size() + size > wanted;
      if (is_full) return false;
      size_before = events.size();
      count_before = batch.count;
      revision_before = std::exchange(batch.revision, event.kv.mod_revision);
      batch.next = cursor.position;
    } else if (events.size() - size_before + size > limit) {
      is_full = batch.is_before_large = true;
      return false;
    }
    // Fragments are not cut, so their watchers do better to share the event.
    if (wanted < limit && size > 2 * wanted && !watcher.fragment) {
      is_full = batch.is_before_large = true;
      return false;
    }
    if (events.empty() && size >= kMinReservedEventBytes) {
      const Index& index = host_.store().index();
      const auto changes =
          static_cast<size_t>(index.log_from(watcher.until) - index.log_from(cursor.position));
      events.reserve(std::min(wanted, changes * (size + size / 16)));
    }
    append_event(events, event);
    ++batch.count;
    spend_on_event(budget, size);
    return true;
  };
  if (watcher.next < watcher.scanned) {
    read_found(watcher, cursor, budget, add);
  } else {
    const int64_t stretch = std::max<int64_t>(host_.options().slice_units / 16, 1);
    do {
      const int64_t earlier_events = batch.count;
      Budget changes(stretch);
      for_each_event(host_.store().index(), watcher.filter, cursor, watcher.until, changes, add);
      const int64_t passed = stretch - changes.left();
      budget.spend(passed);
      if (is_full || cursor.position >= watcher.until) break;
      batch.is_sparse = (batch.count - earlier_events) * kChangesPerEvent < passed &&
                        is_far_behind(cursor.position, watcher.until);
    } while (!batch.is_sparse && !budget.is_spent());
  }
  if (batch.is_before_large) {
    events.resize(size_before);
    batch.count = count_before;
    batch.revision = revision_before;
  } else {
    batch.next = cursor.position;
  }
  if (events.capacity() > 2 * events.size()) events.shrink_to_fit();  // the outbox counts only the size
  batch.events = Bytes(std::move(events));
}

bool Watches::continue_large(WatchStream& stream, Budget& budget) {
  LargeRevision& large = *stream.large;
  Watcher& watcher = stream.watchers.at(large.watcher);
  if (large.hold) large.hold->note_progress();
  const bool lost_prev_kv = watcher.filter.prev_kv_from <= watcher.next && large.was_intact &&
                            !host_.store().index().is_intact(position_of(large.revision));
  if (lost_prev_kv || is_swept(watcher.next)) {
    // The client opens a new stream after this status, and asks for the revision again.
    if (large.has_begun) {
      end(stream, {Error::timeout, "etcdserver: a revision was compacted while its events were being sent"});
      return false;
    }
    stream.large.reset();
    catch_up(watcher, watcher.next);
    return true;
  }
  if (watcher.fragment) {
    continue_fragments(watcher, large, budget);
  } else {
    continue_message(watcher, large, budget);
  }
  if (large.cursor.position < end_of(large.revision)) return true;
  host_.observe(stream.call, watcher.filter.key, insight::Kind::event, large.size);
  watcher.had_events = true;
  catch_up(watcher, end_of(large.revision));
  stream.large.reset();
  return true;
}

void Watches::continue_fragments(Watcher& watcher, LargeRevision& large, Budget& budget) {
  const Position until = end_of(large.revision);
  bool is_full = false;
  for_each_event(host_.store().index(), watcher.filter, large.cursor, until, budget, [&](const Event& event) {
    const size_t size = event_size(event);
    is_full = !large.events.empty() &&
              large.events.size() + size + kFragmentHeadBytes > host_.options().max_request_bytes;
    if (is_full || budget.is_spent()) return false;
    append_event(large.events, event);
    ++events_sent_;
    spend_on_event(budget, size);
    return true;
  });
  if (!is_full && large.cursor.position < until) return;
  large.has_begun = true;
  large.size += large.events.size();
  host_.outbox().send(watcher.stream->call, head_of(watcher, large.revision, is_full),
                      Bytes(std::exchange(large.events, {})));
}

void Watches::continue_message(Watcher& watcher, LargeRevision& large, Budget& budget) {
  const Index& index = host_.store().index();
  const Position until = end_of(large.revision);
  if (!large.is_measured) {
    for_each_event(index, watcher.filter, large.cursor, until, budget, [&](const Event& event) {
      if (budget.is_spent()) return false;
      large.size += event_size(event);
      budget.spend(kUnitsPerEvent);
      return true;
    });
    large.is_measured = large.cursor.position == until;
    if (large.is_measured) large.cursor = {watcher.next};
    return;
  }
  std::string part = large.has_begun ? std::string() : head_of(watcher, large.revision, false);
  const size_t message_size = part.size() + large.size;
  const bool cuts = is_tight();
  const size_t limit = cuts ? Outbox::kSmallCallWindow : kEventBatchBytes;
  for_each_event(index, watcher.filter, large.cursor, until, budget, [&](const Event& event) {
    if (budget.is_spent() || part.size() >= limit) return false;
    const size_t before = part.size();
    if (cuts || large.event_offset > 0) {
      append_event_part(part, event, large.event_offset, limit - before);
      large.event_offset = (large.event_offset + part.size() - before) % event_size(event);
    } else {
      append_event(part, event);
    }
    spend_on_event(budget, part.size() - before);
    if (large.event_offset > 0) return false;
    ++events_sent_;
    return true;
  });
  if (!std::exchange(large.has_begun, true)) {
    host_.outbox().begin_message(watcher.stream->call, message_size, std::move(part));
  } else if (!part.empty()) {
    host_.outbox().continue_message(watcher.stream->call, std::move(part));
  }
}

}  // namespace paddock::etcd
