#include "client/program/shell/commands/event_feed.h"

#include <algorithm>
#include <set>
#include <vector>

#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/standard_output.h"
#include "client/program/shell/trees/sequence_counter.h"
#include "client/program/shell/trees/server_past.h"
#include "client/program/shell/trees/zk_past.h"

namespace paddock::client::shell {
namespace {

// Otherwise the position in a quiet subtree would become older than the history.
constexpr auto kPositionRefreshInterval = std::chrono::seconds(10);

bool lacks_reply(ErrorCode err) {
  return err != ErrorCode::ok && exit_code_of(err) == ExitCode::unreachable;
}

// A later ACL or a purge hides a change that a connected client would have seen. That does not matter for a
// node which the client may not read now.
bool hides_an_event(Shell& shell, const std::vector<NodeChange>& changes) {
  std::set<std::string_view> checked;
  return std::ranges::any_of(changes, [&](const NodeChange& change) {
    return change.after.presence == Presence::hidden && checked.insert(change.path).second &&
           shell.zk().get(change.path).err != ErrorCode::no_auth;
  });
}

}  // namespace

// The history has no events of child lists, which only the other mode reports.
EventFeed::EventFeed(Shell& shell, std::string path, AddWatchMode mode)
    : shell_(shell), path_(std::move(path)), can_replay_(mode == AddWatchMode::persistent_recursive) {
  shell_.redirect_events([this](const Event& event) { add(event); }, [this] { add(std::nullopt); });
  refresh_position();
}

EventFeed::~EventFeed() {
  shell_.redirect_events(nullptr);
}

std::optional<Event> EventFeed::next(bool is_printed) {
  const auto has_work = [&] {
    if (is_printed && nobody_reads_output()) interrupt::request();
    return has_arrivals() || Clock::now() >= next_refresh_;
  };
  while (ready_.empty()) {
    if (!is_behind_ && has_arrivals()) {
      take_arrival();
    } else if (interrupt::requested() || shell_.zk().ended()) {
      return std::nullopt;
    } else if (is_behind_) {
      catch_up();
    } else if (shell_.zk().wait_until(has_work) && !has_arrivals()) {
      refresh_position();
    }
  }
  return deliver();
}

void EventFeed::add(Arrival arrival) {
  const std::scoped_lock guard(lock_);
  if (!arrival) ++losses_;
  arrivals_.push_back(std::move(arrival));
  shell_.zk().notify();
}

bool EventFeed::has_arrivals() {
  const std::scoped_lock guard(lock_);
  return !arrivals_.empty();
}

void EventFeed::take_arrival() {
  const std::scoped_lock guard(lock_);
  Arrival arrival = std::move(arrivals_.front());
  arrivals_.pop_front();
  if (!arrival) {
    is_behind_ = ++taken_losses_ > resynced_losses_;
    return;
  }
  // Before 3.9, Apache ZooKeeper's events have no zxid, so the position is lost.
  const int64_t zxid = arrival->zxid.value;
  if (zxid <= 0) can_replay_ = false;
  if (zxid <= 0 || zxid > replayed_zxid_) ready_.push_back(std::move(*arrival));
}

// A server sends the events of a transaction before any reply with its zxid.
void EventFeed::refresh_position() {
  next_refresh_ = Clock::now() + kPositionRefreshInterval;
  if (!can_replay_) return;
  const Outcome<int64_t> zxid = current_zxid(shell_.zk(), path_);
  if (!lacks_reply(zxid.err) && !has_arrivals()) position_ = std::max(position_, zxid.value);
}

void EventFeed::catch_up() {
  const ErrorCode err = can_replay_ && position_ > 0 ? replay_page() : ErrorCode::unimplemented;
  if (err != ErrorCode::ok && !lacks_reply(err)) resync();
}

ErrorCode EventFeed::replay_page() {
  // Only ZooKeeper is known to keep a session after a request that it does not know.
  const Outcome<ServerTraits> traits = probe_server(shell_.zk());
  if (!traits) return traits.err;
  if (traits.value.rule != CounterRule::zookeeper) return ErrorCode::unimplemented;
  PastQuery query;
  query.task = PastTask::onward;
  query.at.zxid = position_;
  query.paths = {path_};
  query.data_bytes = 0;
  query.skip_changes = partial_changes_;
  Outcome<PastView> view = try_past(shell_, query);
  // This server may lag behind the one that sent the last event.
  if (view && view.value.reach == PastReach::ahead) {
    shell_.zk().call<Nothing>(
        [path = path_](Client& client, Callback<Nothing> done) { client.sync(path, std::move(done)); });
    view = try_past(shell_, query);
  }
  if (view.err == ErrorCode::unimplemented) {
    // Apache ZooKeeper closes the connection. This read takes that loss, so that one resync covers it.
    can_replay_ = false;
    shell_.zk().exists(path_);
  }
  if (!view) return view.err;
  if (view.value.reach != PastReach::reached) return ErrorCode::unimplemented;
  for (const NodeChange& change : view.value.changes) replay(change);
  if (hides_an_event(shell_, view.value.changes))
    ready_.push_back({kResyncEvent, path_, Zxid{view.value.zxid}});
  position_ = replayed_zxid_ = view.value.zxid;
  partial_changes_ = view.value.details.partial_changes;
  is_behind_ = view.value.more || partial_changes_ > 0;
  return ErrorCode::ok;
}

// A change of an ACL causes no event, even if it hides or reveals the node.
void EventFeed::replay(const NodeChange& change) {
  const auto report = [&](EventType type) {
    if (change.zxid != latest_zxid_ || !latest_events_.contains({type, change.path}))
      ready_.push_back({type, change.path, Zxid{change.zxid}});
  };
  if (change.after.presence == Presence::absent) report(EventType::deleted);
  if (change.after.presence != Presence::present) return;
  if (change.after.stat.czxid == change.zxid) {
    if (change.before.presence != Presence::absent) report(EventType::deleted);
    report(EventType::created);
  } else if (change.after.stat.mzxid == change.zxid) {
    report(EventType::data_changed);
  }
}

void EventFeed::resync() {
  const size_t losses = [this] {
    const std::scoped_lock guard(lock_);
    return losses_;
  }();
  // The client sets its watches again before it sends a request.
  const Outcome<int64_t> zxid = current_zxid(shell_.zk(), path_);
  if (lacks_reply(zxid.err)) return;
  resynced_losses_ = losses;
  is_behind_ = false;
  partial_changes_ = 0;
  position_ = zxid.value;
  ready_.push_back({kResyncEvent, path_, Zxid{zxid.value}});
}

Event EventFeed::deliver() {
  Event event = std::move(ready_.front());
  ready_.pop_front();
  if (event.zxid.value != latest_zxid_) latest_events_.clear();
  latest_zxid_ = event.zxid.value;
  if (can_replay_) latest_events_.emplace(event.type, event.path);
  position_ = std::max(position_, latest_zxid_ - 1);
  return event;
}

}  // namespace paddock::client::shell
