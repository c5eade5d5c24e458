#include "znode/watches/watches.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <deque>
#include <span>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/jute/codec.h"
#include "znode/acls/acl.h"
#include "znode/watches/watch_index.h"

namespace paddock::znode {
namespace {

// They take about 10 ms and 1 ms.
constexpr Watches::Slices kWatchSlices{.events = 20'000, .freed_watches = 2'000};
// The bounds of the backlog, for each event of a slice. A connection may get an event for each change at
// once, so the bytes stay below the default of paddock.maxEventBytes, at which it would be closed.
constexpr size_t kBacklogEventSlices = 128;
constexpr size_t kBacklogBytesPerEvent = 400;
// A change has a crowd of watchers if so many such changes fill a slice.
constexpr size_t kCrowdsPerSlice = 100;
// Searching the backlog for a connection pays if it finds an event in so many changes.
constexpr size_t kChangesPerEvent = 4;

// The modes of each table that a client means by a WatcherType.
struct Meaning {
  WatchModes data = 0;
  WatchModes child = 0;
};

Meaning meaning_of(client::WatcherType type) {
  switch (type) {
    case client::WatcherType::children:
      return {0, kStandardWatch};
    case client::WatcherType::data:
      return {kStandardWatch, 0};
    case client::WatcherType::any:
      return {kAnyWatch, kAnyWatch};
    case client::WatcherType::persistent:
      return {kPersistentWatch, kPersistentWatch};
    case client::WatcherType::persistent_recursive:
      return {kRecursiveWatch, 0};
  }
  return {};
}

// Collects the connections of several lists of watches, each once. No list has a connection twice.
class Recipients {
 public:
  explicit Recipients(std::vector<ConnectionId>& all) : all_(all) { all.clear(); }

  void begin_list() { earlier_ = all_.size(); }
  void add(ConnectionId connection) {
    if (!is_in_earlier_list(connection)) all_.push_back(connection);
  }

 private:
  static constexpr size_t kMaxCompared = 16;

  bool is_in_earlier_list(ConnectionId connection) {
    const auto earlier = std::span(all_).first(earlier_);
    if (earlier_ <= kMaxCompared)
      return std::find(earlier.begin(), earlier.end(), connection) != earlier.end();
    for (const ConnectionId known : earlier.subspan(set_.size())) set_.insert(known.value);
    return set_.contains(connection.value);
  }

  std::vector<ConnectionId>& all_;
  size_t earlier_ = 0;
  boost::unordered_flat_set<uint64_t> set_;  // a prefix of all_
};

// A change in the backlog. It must not move, because `acl` refers to `acl_bytes`.
struct DelayedChange {
  const AclView* readable_by() const { return acl_bytes.empty() ? nullptr : &acl; }
  size_t bytes() const {
    return sizeof(DelayedChange) + path.size() + acl_bytes.size() + acl.items.size() * sizeof(client::Acl);
  }

  client::EventType event = client::EventType::none;
  std::string path;
  Zxid zxid;
  WatchSink* sink = nullptr;
  size_t watches = 0;     // an upper bound of those that it triggers
  std::string acl_bytes;  // empty for the open list
  AclView acl;
};

}  // namespace

struct Watches::Impl {
  explicit Impl(Slices given) : slices(given) {}

  // Calls visit(table, modes, path) for each list of watches that the event triggers, in ZooKeeper's order.
  template <class Visit>
  void for_each_list(client::EventType event, std::string_view path, Visit visit) {
    if (event != client::EventType::children_changed) {
      visit(data, kAnyWatch, path);
      for (std::string_view ancestor = path; data.has_recursive() && ancestor.size() > 1;) {
        const size_t slash = ancestor.rfind('/');
        if (slash == std::string_view::npos) break;
        ancestor = ancestor.substr(0, std::max<size_t>(slash, 1));
        if (data.may_have_recursive(ancestor)) visit(data, kRecursiveWatch, ancestor);
      }
    }
    if (event == client::EventType::children_changed || event == client::EventType::deleted)
      visit(child, kStandardWatch | kPersistentWatch, path);
  }

  void fire(client::EventType event, std::string_view path, Zxid zxid, const AclView* acl, WatchSink& sink);
  void delay(client::EventType event, std::string_view path, Zxid zxid, const AclView& acl, WatchSink& sink);
  void fire_oldest();
  // Returns the number of events.
  size_t deliver_backlog(ConnectionId connection);
  void catch_up(ConnectionId connection);
  void serve_crowd();
  size_t unseen_changes(ConnectionId connection) const;

  const Slices slices;
  WatchIndex data;
  WatchIndex child;
  std::vector<ConnectionId> recipients;  // kept for its capacity

  // Changes are numbered in the order in which they enter the backlog.
  std::deque<DelayedChange> backlog;
  uint64_t oldest = 0;
  size_t backlog_watches = 0;
  size_t backlog_bytes = 0;
  // The first change that a connection has not seen, if it has caught up since the backlog was last empty.
  boost::unordered_flat_map<uint64_t, uint64_t> next_change;

  bool has_turns = false;
  // In this turn
  size_t visited = 0;    // watches, by fire() and serve_crowd()
  size_t looked_up = 0;  // changes, by catch_up()
};

size_t Watches::Impl::unseen_changes(ConnectionId connection) const {
  const auto found = next_change.find(connection.value);
  return oldest + backlog.size() - (found == next_change.end() ? oldest : std::max(found->second, oldest));
}

void Watches::Impl::fire(client::EventType event, std::string_view path, Zxid zxid, const AclView* acl,
                         WatchSink& sink) {
  if (data.paths() == 0 && child.paths() == 0) return;
  Recipients collected(recipients);
  for_each_list(event, path, [&](WatchIndex& table, WatchModes modes, std::string_view watched) {
    collected.begin_list();
    visited += table.take(modes, watched, [&](ConnectionId connection) {
      // A connection that has seen the change may since have set a new watch, which must stay.
      if (!next_change.empty() && unseen_changes(connection) < backlog.size()) return false;
      collected.add(connection);
      return true;
    });
  });
  for (const ConnectionId connection : recipients) sink.deliver(connection, event, path, zxid.value, acl);
}

void Watches::Impl::delay(client::EventType event, std::string_view path, Zxid zxid, const AclView& acl,
                          WatchSink& sink) {
  size_t watches = 0;
  for_each_list(event, path, [&](const WatchIndex& table, WatchModes modes, std::string_view watched) {
    watches += table.count_on(modes, watched);
  });
  if (watches == 0) return;
  sink.count_change(event);
  DelayedChange& change = backlog.emplace_back();
  change.event = event;
  change.path = path;
  change.zxid = zxid;
  change.sink = &sink;
  change.watches = watches;
  if (!is_open_acl(acl)) {
    change.acl_bytes = jute::encoded(acl);
    jute::Reader reader(change.acl_bytes);
    const bool is_valid = jute::decode(reader, change.acl);
    PADDOCK_CHECK(is_valid, "the ACL of '{}' cannot be copied", path);
  }
  backlog_watches += watches;
  backlog_bytes += change.bytes();
  while (backlog_watches > kBacklogEventSlices * slices.events ||
         backlog_bytes > kBacklogBytesPerEvent * slices.events)
    fire_oldest();
}

void Watches::Impl::fire_oldest() {
  const DelayedChange& change = backlog.front();
  fire(change.event, change.path, change.zxid, change.readable_by(), *change.sink);
  ++visited;  // its watches may be gone
  backlog_watches -= change.watches;
  backlog_bytes -= change.bytes();
  backlog.pop_front();
  ++oldest;
  if (backlog.empty()) next_change.clear();
}

size_t Watches::Impl::deliver_backlog(ConnectionId connection) {
  size_t events = 0;
  for (size_t at = backlog.size() - unseen_changes(connection); at < backlog.size(); ++at) {
    const DelayedChange& change = backlog[at];
    bool is_watched = false;
    const auto take = [&](WatchIndex& table, WatchModes modes, std::string_view watched) {
      if (table.take_one(modes, watched, connection)) is_watched = true;
    };
    for_each_list(change.event, change.path, take);
    if (!is_watched) continue;
    change.sink->deliver(connection, change.event, change.path, change.zxid.value, change.readable_by());
    ++events;
  }
  next_change[connection.value] = oldest + backlog.size();
  return events;
}

void Watches::Impl::catch_up(ConnectionId connection) {
  if (data.count_of(connection) + child.count_of(connection) == 0) {
    next_change[connection.value] = oldest + backlog.size();
    return;
  }
  // If each change has few watchers, a search for every connection would cost more than the whole backlog.
  looked_up += unseen_changes(connection);
  if (looked_up <= backlog_watches) {
    deliver_backlog(connection);
  } else {
    while (!backlog.empty()) fire_oldest();
  }
}

// If many connections watch the same nodes, it serves one connection after the other. Going change by change
// would write to all of their sockets in every turn, which takes longer than the events.
void Watches::Impl::serve_crowd() {
  const DelayedChange& change = backlog.front();
  if (change.watches * kCrowdsPerSlice < slices.events || backlog.size() > slices.events) return;
  recipients.clear();
  for_each_list(change.event, change.path,
                [&](WatchIndex& table, WatchModes modes, std::string_view watched) {
                  table.take(modes, watched, [&](ConnectionId connection) {
                    if (unseen_changes(connection) == backlog.size()) recipients.push_back(connection);
                    return false;
                  });
                });
  for (const ConnectionId connection : recipients) {
    const size_t changes = unseen_changes(connection);
    visited += changes;
    if (deliver_backlog(connection) * kChangesPerEvent < changes || visited >= slices.events) return;
  }
}

Watches::Watches() : Watches(kWatchSlices) {}
Watches::Watches(Slices slices) : impl_(std::make_unique<Impl>(slices)) {}
Watches::~Watches() = default;

void Watches::add(WatchTable table, WatchMode mode, std::string_view path, ConnectionId connection) {
  PADDOCK_CHECK(mode != WatchMode::recursive || table == WatchTable::data, "a recursive child watch on '{}'",
                path);
  (table == WatchTable::data ? impl_->data : impl_->child).add(mode, path, connection);
}

bool Watches::contains(client::WatcherType type, std::string_view path, ConnectionId connection) const {
  const Meaning meaning = meaning_of(type);
  return impl_->data.contains(meaning.data, path, connection) ||
         impl_->child.contains(meaning.child, path, connection);
}

bool Watches::remove(client::WatcherType type, std::string_view path, ConnectionId connection) {
  const Meaning meaning = meaning_of(type);
  const bool had_data = impl_->data.remove(meaning.data, path, connection);
  const bool had_child = impl_->child.remove(meaning.child, path, connection);
  return had_data || had_child;
}

void Watches::drop_connection(ConnectionId connection) {
  impl_->data.drop_connection(connection);
  impl_->child.drop_connection(connection);
  impl_->next_change.erase(connection.value);
}

void Watches::notify(client::EventType event, std::string_view path, Zxid zxid, const AclView& readable_by,
                     WatchSink& sink) {
  if (impl_->backlog.empty() && (impl_->visited < impl_->slices.events || !impl_->has_turns)) {
    impl_->recipients.clear();
    impl_->fire(event, path, zxid, &readable_by, sink);
    if (!impl_->recipients.empty()) sink.count_change(event);
  } else {
    impl_->delay(event, path, zxid, readable_by, sink);
  }
}

void Watches::catch_up(ConnectionId connection) {
  if (!impl_->backlog.empty()) impl_->catch_up(connection);
}

void Watches::flush() {
  while (!impl_->backlog.empty()) impl_->fire_oldest();
}

void Watches::work() {
  if (!impl_->backlog.empty() && impl_->visited < impl_->slices.events) impl_->serve_crowd();
  while (!impl_->backlog.empty() && impl_->visited < impl_->slices.events) impl_->fire_oldest();
  impl_->has_turns = true;
  impl_->visited = impl_->looked_up = 0;
  impl_->data.sweep(impl_->slices.freed_watches);
  impl_->child.sweep(impl_->slices.freed_watches);
}

bool Watches::has_work() const {
  return !impl_->backlog.empty() || impl_->data.dropped_watches() > 0 || impl_->child.dropped_watches() > 0;
}

size_t Watches::for_each_data(size_t first, size_t paths,
                              const std::function<void(std::string_view path, ConnectionId)>& visit) const {
  return impl_->data.for_each(first, paths, visit);
}

Watches::Counts Watches::data_counts() const {
  return {impl_->data.connections(), impl_->data.paths(), impl_->data.size()};
}

size_t Watches::count() const {
  return impl_->data.size() + impl_->child.size();
}

size_t Watches::count_of(ConnectionId connection) const {
  return impl_->data.count_of(connection) + impl_->child.count_of(connection);
}

size_t Watches::bytes() const {
  return impl_->data.bytes() + impl_->child.bytes();
}

size_t Watches::path_bytes_of(ConnectionId connection) const {
  return impl_->data.path_bytes_of(connection) + impl_->child.path_bytes_of(connection);
}

}  // namespace paddock::znode
