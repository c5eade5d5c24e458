// The streams, their requests and their turns. watch_delivery.cpp sends the events.
#include "server/etcd/watches.h"

#include <algorithm>
#include <span>
#include <utility>

#include "protocol/etcd/codec.h"

namespace paddock::etcd {
namespace {

constexpr size_t kMaxQueuedWatchBytes = size_t{64} << 10;  // of a stream's requests, before it is paused
constexpr size_t kWatchRequestOverhead = 64;
constexpr int64_t kUnitsPerWatchResponse = 10;
constexpr int64_t kUnitsPerFreedWatcher = 10;
constexpr int kResponsesPerTurn = 16;
constexpr size_t kWatcherLookahead = 8;
constexpr int64_t kWholeStream = -1;  // as a watch id

size_t memory_of(const Watcher& watcher) {
  return sizeof(Watcher) + 3 * watcher.filter.key.size() + 2 * watcher.filter.range_end.size() + 192;
}

// In key order.
std::span<Key* const> keys_of(const Change& change) {
  if (change.deletion) return change.deletion->keys;
  return {&change.key, 1};
}

// The keys that the changes in [from, until) have put or deleted lie between `first` and `last`.
struct ChangedKeys {
  std::string_view first;
  std::string_view last;
  Position from = 0;
  Position until = 0;
};

// In key order, and disjoint.
std::vector<ChangedKeys> changed_keys(const Index& index, Position from, Position until) {
  std::vector<ChangedKeys> all;
  for (auto change = index.log_from(from); change != index.log().end() && change->position < until;
       ++change) {
    const std::span<Key* const> keys = keys_of(*change);
    if (keys.empty()) continue;
    all.push_back({keys.front()->name(), keys.back()->name(), change->position, change->position + 1});
  }
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<ChangedKeys> merged;
  for (const ChangedKeys& next : all) {
    if (merged.empty() || merged.back().last < next.first) {
      merged.push_back(next);
      continue;
    }
    ChangedKeys& joined = merged.back();
    joined.last = std::max(joined.last, next.last);
    joined.from = std::min(joined.from, next.from);
    joined.until = std::max(joined.until, next.until);
  }
  return merged;
}

}  // namespace

Watches::Watches(StreamHost& host)
    : host_(host),
      scan_(
          host, [this](Position position) { return is_swept(position); },
          [this](Watcher& watcher, Position next) {
            --watcher.stream->parked;
            catch_up(watcher, next);
            enqueue(*watcher.stream);
          }) {}

// --- Streams

void Watches::open(CallId call) {
  WatchStream& stream = streams_[call];
  stream.call = call;
  stream.next_progress = host_.now().monotonic.plus_ms(host_.options().progress_interval_ms);
  next_progress_ = std::min(next_progress_, stream.next_progress);
}

void Watches::message(CallId call, std::string bytes) {
  const auto found = streams_.find(call);
  if (found == streams_.end()) return;
  WatchStream& stream = found->second;
  stream.request_bytes += bytes.size() + kWatchRequestOverhead;
  stream.requests.push_back(std::move(bytes));
  if (stream.request_bytes > kMaxQueuedWatchBytes && !std::exchange(stream.is_paused, true)) {
    host_.outbox().pause(call);
  }
  // At once if possible, so that a watcher gets the writes that arrive after its request.
  if (stream.requests.size() == 1 && !stream.large && host_.can_serve() && host_.outbox().room(call) > 0 &&
      !take_request(stream)) {
    return;
  }
  enqueue(stream);
}

void Watches::forget(Watcher& watcher) {
  if (watcher.parking != Watcher::Parking::none) --watcher.stream->parked;
  scan_.forget(watcher);
  watchers_.remove(watcher);
  watcher_bytes_ -= memory_of(watcher);
}

void Watches::close(CallId call) {
  const auto found = streams_.find(call);
  if (found == streams_.end()) return;
  WatchStream& stream = found->second;
  if (stream.state == WatchStream::State::blocked) {
    std::vector<CallId>& blocked = blocked_[call.connection];
    std::erase(blocked, call);
    if (blocked.empty()) blocked_.erase(call.connection);
  }
  stream.state = WatchStream::State::closed;
  stream.large.reset();
  stream.requests.clear();
  Streams::node_type closed = streams_.extract(found);
  if (!stream.watchers.empty()) closed_.push_back(std::move(closed));
}

void Watches::free_closed_watcher() {
  std::map<int64_t, Watcher>& watchers = closed_.back().mapped().watchers;
  forget(watchers.begin()->second);
  watchers.erase(watchers.begin());
  if (watchers.empty()) closed_.pop_back();
}

void Watches::end(WatchStream& stream, Outcome outcome) {
  const CallId call = stream.call;
  close(call);
  host_.finish(call, std::move(outcome));
}

void Watches::drained(uint64_t connection) {
  const auto blocked = blocked_.extract(connection);
  if (!blocked) return;
  for (const CallId call : blocked.mapped()) {
    streams_.at(call).state = WatchStream::State::queued;
    queue_.push_back(call);
  }
}

void Watches::enqueue(WatchStream& stream) {
  if (stream.state != WatchStream::State::idle) return;
  stream.state = WatchStream::State::queued;
  queue_.push_back(stream.call);
}

void Watches::work(Budget& budget) {
  for (Budget freeing = budget; !closed_.empty() && !freeing.is_spent(); freeing.spend(kUnitsPerFreedWatcher))
    free_closed_watcher();
  if (!has_work() || !host_.can_serve()) return;
  if (scan_.has_work()) {
    Budget scan_budget = budget;
    scan_.work(scan_budget);
  }
  while (!queue_.empty() && !budget.is_spent()) {
    const auto found = streams_.find(queue_.front());
    queue_.pop_front();
    if (found == streams_.end()) continue;
    WatchStream& stream = found->second;
    if (!serve(stream, budget) || stream.state == WatchStream::State::blocked) continue;
    stream.state = WatchStream::State::idle;
    if (stream.has_work()) enqueue(stream);
  }
  batch_.reset();
}

bool Watches::serve(WatchStream& stream, Budget& budget) {
  for (int turn = 0; turn < kResponsesPerTurn && !budget.is_spent() && stream.has_work(); ++turn) {
    if (host_.outbox().room(stream.call) == 0) {
      stream.state = WatchStream::State::blocked;
      blocked_[stream.call.connection].push_back(stream.call);
      break;
    }
    if (stream.large) {
      if (!continue_large(stream, budget)) return false;
    } else if (!stream.requests.empty()) {
      if (!take_request(stream)) return false;
    } else if (!stream.behind.empty()) {
      Watcher& watcher = stream.watchers.at(stream.behind.front());
      stream.behind.pop_front();
      deliver(watcher, budget);
    }
    // Under a steady load this is the only moment at which no watcher is behind.
    if (stream.wants_progress && stream.is_caught_up()) answer_progress(stream);
    budget.spend(kUnitsPerWatchResponse);
  }
  return true;
}

// --- Requests

void Watches::respond(const WatchStream& stream, WatchResponse response) {
  response.header = host_.response_header();
  host_.outbox().send(stream.call, encode(response));
}

bool Watches::take_request(WatchStream& stream) {
  WatchRequest request;
  const Error error = decode(stream.requests.front(), request);
  stream.request_bytes -= stream.requests.front().size() + kWatchRequestOverhead;
  stream.requests.pop_front();
  if (error != Error::ok) {
    end(stream, {error});
    return false;
  }
  if (stream.requests.empty() && std::exchange(stream.is_paused, false)) host_.outbox().resume(stream.call);

  if (auto* creation = std::get_if<WatchCreateRequest>(&request.request))
    create(stream, std::move(*creation));
  if (const auto* cancellation = std::get_if<WatchCancelRequest>(&request.request)) {
    const auto found = stream.watchers.find(cancellation->watch_id);
    if (found == stream.watchers.end()) return true;
    if (found->second.is_behind) std::erase(stream.behind, found->first);
    cancel(found->second, 0);
  }
  if (std::holds_alternative<WatchProgressRequest>(request.request)) {
    stream.wants_progress = true;
    if (stream.is_caught_up()) answer_progress(stream);
  }
  return true;
}

bool Watches::is_full() const {
  const MemoryUse memory = host_.memory();
  if (memory.limit_bytes == 0) return watcher_bytes_ > host_.options().max_pending_bytes;
  return memory.refuses(watcher_bytes_, memory_levels::kEtcdWatchers);
}

// Empty if the watcher may be created.
std::string Watches::why_refused(const WatchStream& stream, const WatchCreateRequest& request) {
  if (request.start_revision < 0) return std::string(text_of(Error::compacted));
  const Error error = host_.authorize(stream.call, RangeRequest{request.key, request.range_end});
  if (error != Error::ok) return rpc_text_of(error);
  if (KeyRange{request.key, request.range_end}.is_empty()) return "mvcc: watcher range is empty";
  if (request.watch_id != 0 && stream.watchers.contains(request.watch_id)) {
    return "mvcc: duplicate watch ID provided on the WatchStream";
  }
  if (!is_full()) return "";
  host_.note_refusal(stream.call);
  return rpc_text_of(Error::too_many_requests);
}

void Watches::create(WatchStream& stream, WatchCreateRequest request) {
  if (request.key.empty()) request.key = kZeroByte;
  host_.observe(stream.call, request.key, insight::Kind::read, request.key.size() + request.range_end.size());
  // A client that reconnects must not be refused because of its own former watchers.
  while (!closed_.empty() && is_full()) free_closed_watcher();
  if (std::string reason = why_refused(stream, request); !reason.empty()) {
    return respond(
        stream,
        {.watch_id = kWholeStream, .created = true, .canceled = true, .cancel_reason = std::move(reason)});
  }
  int64_t id = request.watch_id;
  if (id == 0) {
    while (stream.watchers.contains(stream.next_id)) ++stream.next_id;
    id = stream.next_id++;
  }
  const Store& store = host_.store();
  const int64_t compact_revision = store.header().compact_revision;
  const auto has_filter = [&](WatchFilter filter) {
    return std::find(request.filters.begin(), request.filters.end(), filter) != request.filters.end();
  };
  Watcher& watcher = stream.watchers[id];
  watcher.stream = &stream;
  watcher.id = id;
  watcher.filter = {std::move(request.key), std::move(request.range_end), has_filter(WatchFilter::no_put),
                    has_filter(WatchFilter::no_delete), request.prev_kv ? 0 : kNever};
  if (request.prev_kv && request.start_revision == compact_revision) {
    watcher.filter.prev_kv_from = end_of(compact_revision);
  }
  watcher.start_revision = request.start_revision;
  watcher.fragment = request.fragment;
  watcher.progress_notify = request.progress_notify;
  watcher.next = request.start_revision == 0
                     ? store.position()
                     : position_of(std::min(request.start_revision, kMaxRevision + 1));
  watchers_.add(watcher);
  watcher_bytes_ += memory_of(watcher);
  respond(stream, {.watch_id = id, .created = true});

  if (watcher.next < position_of(compact_revision)) return cancel(watcher, compact_revision);
  fall_behind(watcher, watcher.next, store.position());
}

// Requires: the watcher is not in its stream's queue.
void Watches::cancel(Watcher& watcher, int64_t compact_revision, std::string reason) {
  WatchStream& stream = *watcher.stream;
  const int64_t id = watcher.id;
  if (compact_revision != 0) ++watchers_compacted_;
  respond(stream, {.watch_id = id,
                   .canceled = true,
                   .compact_revision = compact_revision,
                   .cancel_reason = std::move(reason)});
  forget(watcher);
  stream.watchers.erase(id);
}

// --- Progress

// A client resumes after the revision of a notification, so it must not be below a watcher's start.
void Watches::answer_progress(WatchStream& stream) {
  stream.wants_progress = false;
  const auto starts_later = [&](const auto& entry) {
    return entry.second.start_revision > host_.store().revision();
  };
  if (stream.watchers.empty() || std::any_of(stream.watchers.begin(), stream.watchers.end(), starts_later))
    return;
  respond(stream, {.watch_id = kWholeStream});
}

void Watches::notify_progress(WatchStream& stream) {
  for (auto& [id, watcher] : stream.watchers) {
    if (std::exchange(watcher.had_events, false) || !watcher.progress_notify || watcher.is_behind) continue;
    if (watcher.next > host_.store().position() || stream.large || host_.outbox().room(stream.call) == 0)
      continue;
    respond(stream, {.watch_id = id});
  }
}

void Watches::tick() {
  const Instant now = host_.now().monotonic;
  if (!host_.can_serve()) {
    std::erase_if(queue_, [this](CallId call) { return !streams_.contains(call); });
    return;
  }
  if (now < next_progress_) return;
  next_progress_ = Instant{INT64_MAX};
  for (auto& [call, stream] : streams_) {
    if (stream.next_progress <= now) {
      stream.next_progress = now.plus_ms(host_.options().progress_interval_ms);
      notify_progress(stream);
    }
    next_progress_ = std::min(next_progress_, stream.next_progress);
  }
}

// --- The store

// The watcher may have events in [from, until).
void Watches::fall_behind(Watcher& watcher, Position from, Position until) {
  if (until <= watcher.next) return;
  watcher.until = until;
  if (std::exchange(watcher.is_behind, true)) return;
  watcher.next = std::max(watcher.next, from);
  watcher.stream->behind.push_back(watcher.id);
  enqueue(*watcher.stream);
}

// It handles the whole revision at its first change. Looking up each key could take as long as keys
// multiplied by watchers, so that ends when one pass over all watchers is cheaper.
void Watches::key_changed(const Change& change) {
  if (watchers_.size() == 0 || change.position < notified_) return;
  notified_ = host_.store().position();
  int64_t allowance = host_.options().slice_units / 4 + static_cast<int64_t>(watchers_.size() / 16);
  const Index& index = host_.store().index();
  for (auto next = index.log_from(change.position); next != index.log().end() && next->position < notified_;
       ++next) {
    if (!notify_by_key(*next, allowance)) return notify_by_overlap(next->position, notified_);
  }
}

// Returns false if the allowance, in keys and watchers, does not suffice.
bool Watches::notify_by_key(const Change& change, int64_t& allowance) {
  const auto notify = [&](Watcher& watcher) {
    if (change.deletion ? watcher.filter.no_delete : watcher.filter.no_put) return;
    fall_behind(watcher, change.position, change.position + 1);
  };
  const std::span<Key* const> keys = keys_of(change);
  allowance -= static_cast<int64_t>(keys.size());
  for (const Key* key : keys) {
    if (allowance < 0) return false;
    allowance -= static_cast<int64_t>(watchers_.for_each_of(key->name(), notify));
  }
  return true;
}

// A watcher between two deleted keys falls behind too. It then finds no event, in a slice of its own.
void Watches::notify_by_overlap(Position from, Position until) {
  const std::vector<ChangedKeys> changed = changed_keys(host_.store().index(), from, until);
  std::vector<Watcher*> all;
  all.reserve(watchers_.size());
  watchers_.for_each([&](Watcher& watcher) { all.push_back(&watcher); });
  for (size_t i = 0; i < all.size(); ++i) {
    // A watcher and its key are cache misses, one after the other.
    if (i + 2 * kWatcherLookahead < all.size()) {
      __builtin_prefetch(&all[i + 2 * kWatcherLookahead]->filter);
      __builtin_prefetch(&all[i + 2 * kWatcherLookahead]->is_behind);
      __builtin_prefetch(all[i + kWatcherLookahead]->filter.key.data());
    }
    const KeyRange range = all[i]->filter.range();
    const auto overlaps = [&](auto keys) { return keys != changed.end() && !range.ends_before(keys->first); };
    const auto first = std::partition_point(changed.begin(), changed.end(),
                                            [&](const ChangedKeys& keys) { return keys.last < range.key; });
    if (!overlaps(first)) continue;
    const bool is_only = !overlaps(first + 1);
    fall_behind(*all[i], is_only ? first->from : from, is_only ? first->until : until);
  }
}

void Watches::unloading() {
  unloaded_revision_ = host_.store().revision();
  unloaded_generation_ = host_.store().header().generation;
  notified_ = 0;
  scan_.stop();
  std::vector<WatchStream*> interrupted;
  for (auto& [call, stream] : streams_) {
    if (stream.large && stream.large->has_begun) interrupted.push_back(&stream);
    if (stream.large) stream.behind.push_back(stream.large->watcher);
    stream.large.reset();
  }
  for (WatchStream* stream : interrupted) end(*stream, {Error::leader_changed});
  watchers_.for_each([&](Watcher& watcher) {
    scan_.forget(watcher);
    if (!watcher.is_behind) watcher.next = std::max(watcher.next, end_of(unloaded_revision_));
  });
}

// An import can bring keys together with the permissions that protect them.
void Watches::authorize_again(WatchStream& stream) {
  for (auto next = stream.watchers.begin(); next != stream.watchers.end();) {
    Watcher& watcher = (next++)->second;
    const Error error =
        host_.authorize(stream.call, RangeRequest{watcher.filter.key, watcher.filter.range_end});
    if (error == Error::ok) continue;
    std::erase(stream.behind, watcher.id);
    cancel(watcher, 0, rpc_text_of(error));
  }
}

void Watches::loaded() {
  const Store& store = host_.store();
  for (auto& [call, stream] : streams_) {
    if (store.header().generation != unloaded_generation_) authorize_again(stream);
    // Only a restore that has not raised the revision moves it back. The watchers' history is then gone.
    if (store.revision() < unloaded_revision_) {
      stream.behind.clear();
      while (!stream.watchers.empty()) cancel(stream.watchers.begin()->second, store.revision());
    }
    for (auto& [id, watcher] : stream.watchers) fall_behind(watcher, watcher.next, store.position());
  }
}

void Watches::add_to(ServiceStats& stats) const {
  stats.events_sent = events_sent_;
  stats.watchers_compacted = watchers_compacted_;
  stats.watch_streams = static_cast<int64_t>(streams_.size());
  stats.watchers = static_cast<int64_t>(watchers_.size());
  for (const Streams::node_type& closed : closed_) stats.watchers -= std::ssize(closed.mapped().watchers);
  for (const auto& [call, stream] : streams_) {
    stats.slow_watchers +=
        static_cast<int64_t>(stream.behind.size() + stream.parked) + (stream.large ? 1 : 0);
  }
}

}  // namespace paddock::etcd
