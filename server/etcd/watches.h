// Watches: the Watch streams of this server. Streams take turns, and so do the watchers of a stream. A stream
// produces output only while the outbox has room for it.
//
// Owner: Service.
//
// Invariants
// 1. A watcher gets each of its events once and in order, or is cancelled as compacted.
// 2. A response holds whole revisions, unless the watcher has asked for fragments. Nothing comes between the
//    pieces of a large revision.
// 3. A progress notification is sent only when its watchers have got all applied events.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "protocol/base/bytes.h"
#include "server/etcd/stats.h"
#include "server/etcd/stream_host.h"
#include "server/etcd/watch_scan.h"
#include "server/etcd/watcher.h"

namespace paddock::etcd {

// A revision whose events are too many for one slice. It is sent as fragments, or as one message that is
// measured first and then written in parts.
struct LargeRevision {
  int64_t watcher = 0;
  int64_t revision = 0;
  EventCursor cursor{};
  bool was_intact = false;  // so its events have prev_kv
  bool is_measured = false;
  bool has_begun = false;  // something was sent
  size_t size = 0;
  std::string events{};  // of the fragment that is being filled
  std::unique_ptr<RevisionHold> hold{};
  size_t event_offset = 0;  // in the event at the cursor, if it was cut
};

struct WatchStream {
  enum class State : uint8_t { idle, queued, blocked, closed };

  CallId call;
  State state = State::idle;
  bool is_paused = false;
  bool wants_progress = false;
  int64_t next_id = 0;
  Instant next_progress;
  std::map<int64_t, Watcher> watchers;
  std::deque<std::string> requests;
  size_t request_bytes = 0;
  std::deque<int64_t> behind;  // the watchers that are behind, apart from that of `large` and the parked ones
  std::optional<LargeRevision> large;
  size_t parked = 0;  // watchers that wait for the WatchScan

  bool is_caught_up() const { return !large && behind.empty() && parked == 0; }
  bool has_work() const {
    return large || !requests.empty() || !behind.empty() || (wants_progress && parked == 0);
  }
};

class Watches {
 public:
  // `host` must outlive it.
  explicit Watches(StreamHost& host);

  // The methods that take a call ignore those of others.
  void open(CallId call);
  void message(CallId call, std::string bytes);
  void close(CallId call);
  void drained(uint64_t connection);

  // For each change of an applied revision, in order.
  void key_changed(const Change& change);
  void unloading();
  void loaded();

  void tick();
  void work(Budget& budget);
  bool has_work() const {
    return !closed_.empty() || ((!queue_.empty() || scan_.has_work()) && host_.can_serve());
  }
  size_t bytes() const { return watcher_bytes_; }
  void add_to(ServiceStats& stats) const;

 private:
  // The events of some revisions. Watchers with the same filter and cursor share them.
  struct Batch {
    EventFilter filter;
    Position from = 0;
    Position until = 0;
    Position next = 0;
    Bytes events;
    int64_t count = 0;
    int64_t revision = 0;          // of the last event
    bool is_before_large = false;  // `next` is in a revision that does not fit
    bool is_sparse = false;        // it ends in a stretch with few events, far from `until`
  };

  void enqueue(WatchStream& stream);
  void fall_behind(Watcher& watcher, Position from, Position until);
  bool notify_by_key(const Change& change, int64_t& allowance);
  void notify_by_overlap(Position from, Position until);
  void catch_up(Watcher& watcher, Position next);
  void forget(Watcher& watcher);
  // Frees one watcher of a closed stream. Requires: there is such a stream.
  void free_closed_watcher();
  // These return false if the stream has ended.
  bool serve(WatchStream& stream, Budget& budget);
  bool take_request(WatchStream& stream);
  bool continue_large(WatchStream& stream, Budget& budget);
  void end(WatchStream& stream, Outcome outcome);

  void create(WatchStream& stream, WatchCreateRequest request);
  bool is_full() const;
  std::string why_refused(const WatchStream& stream, const WatchCreateRequest& request);
  void cancel(Watcher& watcher, int64_t compact_revision, std::string reason = {});
  void authorize_again(WatchStream& stream);
  bool is_swept(Position position) const;
  void deliver(Watcher& watcher, Budget& budget);
  void read_batch(const Watcher& watcher, Budget& budget);
  using EventVisitor = std::function<bool(const Event&)>;
  void read_found(const Watcher& watcher, EventCursor& cursor, Budget& budget,
                  const EventVisitor& visit) const;
  bool is_tight() const;
  bool is_far_behind(Position next, Position until) const;
  void continue_fragments(Watcher& watcher, LargeRevision& large, Budget& budget);
  void continue_message(Watcher& watcher, LargeRevision& large, Budget& budget);
  std::string head_of(const Watcher& watcher, int64_t revision, bool is_fragment) const;
  void respond(const WatchStream& stream, WatchResponse response);
  void answer_progress(WatchStream& stream);
  void notify_progress(WatchStream& stream);

  StreamHost& host_;
  using Streams = std::unordered_map<CallId, WatchStream>;
  Streams streams_;
  // Closed streams whose watchers are yet to be freed. These are still in `watchers_`, but get no turn.
  std::vector<Streams::node_type> closed_;
  WatcherSet watchers_{&Watcher::slot};
  WatchScan scan_;
  size_t watcher_bytes_ = 0;
  std::deque<CallId> queue_;
  std::unordered_map<uint64_t, std::vector<CallId>> blocked_;  // by connection
  std::optional<Batch> batch_;                                 // the last one of this slice
  Instant next_progress_{INT64_MAX};                           // the earliest of any stream
  Position notified_ = 0;  // the watchers of all earlier changes know of them
  int64_t unloaded_revision_ = 0;
  int64_t unloaded_generation_ = 0;
  int64_t events_sent_ = 0;
  int64_t watchers_compacted_ = 0;
};

}  // namespace paddock::etcd
