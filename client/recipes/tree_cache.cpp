#include "client/recipes/tree_cache.h"

#include <algorithm>
#include <set>
#include <utility>

#include "client/pipelined_reads.h"
#include "client/recipes/watch_end.h"
#include "protocol/base/paths.h"

namespace paddock::recipes {
namespace {

using client::Async;
using client::Children;
using client::ClientPtr;
using client::Deadline;
using client::Limits;
using client::NodeData;
using client::Outcome;
using client::use_awaitable;

// The paths that have had an event since they were read, in the order of the events. A later
// creation or deletion moves a path to the end, so parents are created before their children and deleted
// after.
class ChangedPaths {
 public:
  void add(const client::Event& event) {
    const auto entry = ranks_.try_emplace(event.path, ++events_).first;
    if (event.type != client::EventType::data_changed) entry->second = events_;
  }
  bool empty() const { return ranks_.empty(); }
  bool contains(const std::string& path) const { return ranks_.contains(path); }
  std::vector<std::string> take() {
    std::vector<std::pair<uint64_t, std::string>> ranked;
    for (const auto& [path, rank] : std::exchange(ranks_, {})) ranked.emplace_back(rank, path);
    std::sort(ranked.begin(), ranked.end());
    std::vector<std::string> paths;
    for (auto& entry : ranked) paths.push_back(std::move(entry.second));
    return paths;
  }

 private:
  std::map<std::string, uint64_t> ranks_;
  uint64_t events_ = 0;
};

bool is_same_node(const client::Stat& a, const client::Stat& b) {
  return a.czxid == b.czxid && a.ctime == b.ctime;
}

bool has_same_data(const client::Stat& a, const client::Stat& b) {
  return a.mzxid == b.mzxid && a.mtime == b.mtime;
}

}  // namespace

// Finds the changes that had no event (CheckSchedule). Each step checks the root and the next few nodes.
struct TreeCache::Audit {
  using Paths = std::vector<std::string>;

  Audit(ClientPtr client, Place root, std::shared_ptr<State> cache, const ChangedPaths& pending)
      : zk(std::move(client)), place(std::move(root)), state(std::move(cache)), touched(pending) {}

  size_t reads_per_step() const {
    return 1 + std::min(state->nodes.size() + unreadable.size(), client::kReadWindow);
  }

  Paths next_paths() {
    std::set<std::string> next;
    auto cached = state->nodes.upper_bound(last);
    auto hidden = unreadable.upper_bound(last);
    for (size_t i = 0; i < client::kReadWindow; ++i) {
      if (cached != state->nodes.end()) next.insert((cached++)->first);
      if (hidden != unreadable.end()) next.insert(*hidden++);
    }
    while (next.size() > client::kReadWindow) next.erase(std::prev(next.end()));
    last = next.size() == client::kReadWindow ? *next.rbegin() : std::string();
    if (last.empty())
      std::erase_if(listed, [&](const auto& entry) { return !state->nodes.contains(entry.first); });
    next.insert(place.path);
    return {next.begin(), next.end()};
  }

  // Sorts the nodes into those that must be read and those whose children must be listed, and removes the
  // deleted ones. Events arrive before responses, so a change that has an event is in `touched` by now.
  void compare(const Paths& paths, const std::vector<Outcome<client::Stat>>& stats, Paths& stale,
               Paths& parents) {
    for (size_t i = paths.size(); i-- > 0;) {
      if (stats[i].err != ErrorCode::no_node || touched.contains(paths[i])) continue;
      unreadable.erase(paths[i]);
      state->erase(paths[i]);
    }
    for (size_t i = 0; i < paths.size(); ++i) {
      if (stats[i].err == ErrorCode::no_node || touched.contains(paths[i])) continue;
      const client::Stat& now = stats[i].value;
      const auto cached = state->nodes.find(paths[i]);
      const bool is_current = cached != state->nodes.end() && is_same_node(cached->second.stat, now) &&
                              has_same_data(cached->second.stat, now) &&
                              cached->second.stat.aversion == now.aversion;
      if (!is_current) stale.push_back(paths[i]);
      if (now.num_children > 0 && place.holds(child_path(paths[i], "_")) && listed[paths[i]] != now.pzxid)
        parents.push_back(paths[i]);
    }
  }

  Async<ErrorCode> step(Limits limits) {
    for (Paths level = next_paths(); !level.empty();) {
      const client::ReadResults<client::Stat> stats = co_await client::stat_each(zk, level, limits);
      if (limits.reached()) co_return ErrorCode::operation_timeout;
      if (!stats) co_return stats.err;
      Paths stale;
      Paths parents;
      compare(level, stats.value, stale, parents);
      const ErrorCode err = co_await look_at(zk, stale, state, limits);
      if (err != ErrorCode::ok) co_return err;
      for (const std::string& path : stale) {
        unreadable.erase(path);
        if (!state->nodes.contains(path)) unreadable.insert(path);
      }
      const client::ReadResults<Children> lists = co_await client::list_each(zk, parents, limits);
      if (!lists) co_return lists.err;
      level.clear();
      for (size_t i = 0; i < parents.size(); ++i) {
        listed[parents[i]] = lists.value[i].value.stat.pzxid;
        for (const std::string& name : lists.value[i].value.names) {
          std::string child = child_path(parents[i], name);
          if (!state->nodes.contains(child) && unreadable.insert(child).second)
            level.push_back(std::move(child));
        }
      }
    }
    co_return ErrorCode::ok;
  }

  const ClientPtr zk;
  const Place place;
  const std::shared_ptr<State> state;
  const ChangedPaths& touched;
  std::string last;                       // the previous step ended here
  std::set<std::string> unreadable;       // were listed, but are not in the cache
  std::map<std::string, int64_t> listed;  // the pzxid of each parent when its children were listed
};

bool TreeCache::Place::holds(std::string_view node) const {
  if (!is_at_or_below(node, path)) return false;
  if (node.size() == path.size()) return true;
  const std::string_view below = node.substr(path == "/" ? 0 : path.size());
  return static_cast<size_t>(std::count(below.begin(), below.end(), '/')) <= depth;
}

// What goes while we look, or is not for our eyes, is not in it.
Async<Outcome<TreeCache::Nodes>> TreeCache::scan(ClientPtr zk, Place place, Limits limits) {
  Outcome<Nodes> found;
  for (std::vector<std::string> level(1, place.path); !level.empty();) {
    client::ReadResults<NodeData> nodes = co_await client::get_each(zk, level, limits);
    if (!nodes) co_return Outcome<Nodes>{nodes.err, {}, nodes.cause};
    std::vector<std::string> parents;
    for (size_t i = 0; i < level.size(); ++i) {
      if (!nodes.value[i]) continue;
      NodeData& node = nodes.value[i].value;
      if (node.stat.num_children > 0 && place.holds(child_path(level[i], "_"))) parents.push_back(level[i]);
      found.value.emplace(std::move(level[i]), std::move(node));
    }
    const client::ReadResults<Children> lists = co_await client::list_each(zk, parents, limits);
    if (!lists) co_return Outcome<Nodes>{lists.err, {}, lists.cause};
    level.clear();
    for (size_t i = 0; i < parents.size(); ++i) {
      for (const std::string& name : lists.value[i].value.names)
        level.push_back(child_path(parents[i], name));
    }
  }
  co_return found;
}

void TreeCache::State::put(const std::string& path, const NodeData& node) {
  const auto found = nodes.find(path);
  const bool fresh = found == nodes.end() || (!is_same_node(found->second.stat, node.stat) &&
                                              replacement == Replacement::deleted_and_created);
  const bool same = !fresh && has_same_data(found->second.stat, node.stat);
  if (fresh && found != nodes.end()) erase(path);
  nodes[path] = node;
  if (!same && tell) tell(fresh ? Change::created : Change::changed, path, node);
}

void TreeCache::State::erase(const std::string& path) {
  const auto found = nodes.find(path);
  if (found == nodes.end()) return;
  const NodeData last = std::move(found->second);
  nodes.erase(found);
  if (tell) tell(Change::deleted, path, last);
}

// Children go before their parents.
void TreeCache::State::put_all(const Nodes& found) {
  std::vector<std::string> deleted;
  for (auto node = nodes.rbegin(); node != nodes.rend(); ++node) {
    if (!found.contains(node->first)) deleted.push_back(node->first);
  }
  for (const std::string& path : deleted) erase(path);
  for (const auto& [at, node] : found) put(at, node);
}

TreeCache::TreeCache(ClientPtr zk, std::string path, Tell tell, std::function<void()> complete, size_t depth,
                     Replacement replacement)
    : state_(std::make_shared<State>(zk->executor(), std::move(tell), std::move(complete))),
      background_(zk, [zk, place = Place{std::move(path), depth}, state = state_](std::stop_token stop) {
        return keep(zk, place, state, stop);
      }) {
  state_->replacement = replacement;
}

Async<Outcome<client::Nothing>> TreeCache::until_ready(Limits limits) {
  background_.thread().require("TreeCache::until_ready");
  const auto state = state_;
  const auto is_settled = [state] { return state->complete || state->over; };
  const bool settled = co_await state->settled.until(is_settled, limits);
  if (!settled) co_return Outcome<client::Nothing>{ErrorCode::operation_timeout, {}, limits.cause()};
  if (state->complete) co_return Outcome<client::Nothing>{};
  co_return Outcome<client::Nothing>{
      state->err == ErrorCode::ok ? ErrorCode::session_expired : state->err, {}, limits.cause()};
}

Async<ErrorCode> TreeCache::look_at_all(ClientPtr zk, Place place, std::shared_ptr<State> state,
                                        Limits limits) {
  const Outcome<Nodes> found = co_await scan(zk, place, limits);
  if (limits.reached()) co_return ErrorCode::operation_timeout;
  if (found.err != ErrorCode::session_expired) state->err = found.err;
  if (!found) co_return found.err;
  state->put_all(found.value);
  const bool first = !std::exchange(state->complete, true);
  if (first) state->settled.ring();
  if (first && state->tell_complete) state->tell_complete();
  co_return ErrorCode::ok;
}

Async<ErrorCode> TreeCache::look_at(ClientPtr zk, std::vector<std::string> paths,
                                    std::shared_ptr<State> state, Limits limits) {
  const client::ReadResults<NodeData> nodes = co_await client::get_each(zk, paths, limits);
  for (size_t i = 0; i < nodes.value.size() && !limits.reached(); ++i) {
    if (nodes.value[i]) {
      state->put(paths[i], nodes.value[i].value);
    } else {
      state->erase(paths[i]);
    }
  }
  co_return nodes.err;
}

Async<void> TreeCache::keep(ClientPtr zk, Place place, std::shared_ptr<State> state, std::stop_token stop) {
  client::Wakeup wake(zk->executor());
  ChangedPaths touched;
  bool all = true;
  auto events = zk->listen_events_below(place.path, [&](const client::Event& event) {
    if (!place.holds(event.path)) return;
    touched.add(event);
    wake.notify();
  });
  const auto states = zk->listen_state([&](const client::ConnectionState& now) {
    all |= now == client::ConnectionState::connected || now == client::ConnectionState::read_only;
    wake.notify();
  });
  const Limits limits(Deadline::never(), stop);
  const auto watch = [zk, path = place.path, limits] {
    return zk->under(limits).async_add_watch(path, client::AddWatchMode::persistent_recursive, use_awaitable);
  };
  const auto outages = listen_outages(zk, [&] { state->err = ErrorCode::connection_loss; });
  Audit audit(zk, place, state, touched);
  CheckSchedule checks(zk);
  Deadline next_check = checks.next(1);
  while (!stop.stop_requested() && !zk->ended() && state->err != ErrorCode::bad_arguments) {
    ErrorCode err = ErrorCode::ok;
    if (std::exchange(all, false)) {
      const Outcome<client::Nothing> watching = co_await client::retried(watch);
      // The scan covers a connection that was made meanwhile, such as the client's first.
      if (watching) all = false;
      err = co_await look_at_all(zk, place, state, limits);
      audit.listed.clear();
      // Without its watch the cache would miss every later change.
      if (err == ErrorCode::ok) err = watching.err;
    } else if (next_check.passed()) {
      err = co_await audit.step(limits);
      next_check = checks.next(audit.reads_per_step());
    } else if (!touched.empty()) {
      const std::vector<std::string> paths = touched.take();
      err = co_await look_at(zk, paths, state, limits);
    } else {
      const Limits until_check(next_check, stop);
      co_await wake.wait(until_check);
    }
    all |= err != ErrorCode::ok;
    // The next session can be asked at once.
    const bool refused = err != ErrorCode::ok && err != ErrorCode::session_expired;
    if (refused) state->err = err;
    if (refused) co_await client::pause_ms(zk->executor(), kLookAgainMs, stop);
  }
  if (zk->ended()) state->err = ErrorCode::session_expired;
  state->over = true;
  state->settled.ring();
  events.cancel();
  zk->forget_watches(place.path);
}

}  // namespace paddock::recipes
