#include "znode/watches/watches.h"

#include <fmt/format.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <random>
#include <set>
#include <tuple>

#include "protocol/base/random.h"
#include "znode/acls/acl.h"
#include "znode/watches/watch_index.h"

namespace paddock::znode::test {
namespace {

using client::EventType;
using client::WatcherType;

constexpr ConnectionId kAnn{1};
constexpr ConnectionId kBen{2};
constexpr ConnectionId kCat{3};

using Watchers = std::vector<uint64_t>;

// Records each connection's events.
struct EventLog : WatchSink {
  void deliver(ConnectionId to, EventType event, std::string_view path, int64_t zxid,
               const AclView* readable_by) override {
    const bool is_open = readable_by == nullptr || is_open_acl(*readable_by);
    events[to.value].push_back(fmt::format("{} {} {} {}", static_cast<int>(event), path, zxid,
                                           is_open ? "" : readable_by->items.front().id.id.view()));
    ++count;
  }
  void count_change(EventType /*event*/) override { ++changes; }

  size_t changes = 0;
  std::map<uint64_t, std::vector<std::string>> events;
  size_t count = 0;
};

const AclView kOpenToAll{{client::kPermAll, {"world", "anyone"}}};

Watchers trigger(Watches& watches, EventType event, std::string_view path) {
  EventLog log;
  watches.notify(event, path, Zxid{1}, kOpenToAll, log);
  Watchers values;
  for (const auto& [connection, events] : log.events) values.insert(values.end(), events.size(), connection);
  return values;
}
Watchers data_event(Watches& watches, std::string_view path) {
  return trigger(watches, EventType::data_changed, path);
}
Watchers child_event(Watches& watches, std::string_view path) {
  return trigger(watches, EventType::children_changed, path);
}

}  // namespace

TEST_CASE("a standard watch tells once, of its own table and path") {
  Watches watches;
  watches.add(WatchTable::data, WatchMode::standard, "/a", kAnn);
  watches.add(WatchTable::data, WatchMode::standard, "/a", kAnn);
  watches.add(WatchTable::data, WatchMode::standard, "/a", kBen);
  CHECK(watches.count() == 2);
  CHECK(child_event(watches, "/a").empty());
  CHECK(data_event(watches, "/a/b").empty());
  CHECK(data_event(watches, "/").empty());
  CHECK(data_event(watches, "/a") == Watchers{1, 2});
  CHECK(data_event(watches, "/a").empty());
  CHECK(watches.count() == 0);
}

TEST_CASE("a persistent watch stays, and coexists with the other modes") {
  Watches watches;
  watches.add(WatchTable::data, WatchMode::persistent, "/a", kAnn);
  watches.add(WatchTable::data, WatchMode::standard, "/a", kAnn);
  watches.add(WatchTable::data, WatchMode::recursive, "/a", kAnn);
  CHECK(watches.count() == 1);
  CHECK(data_event(watches, "/a") == Watchers{1});
  CHECK_FALSE(watches.contains(WatcherType::data, "/a", kAnn));
  CHECK(watches.contains(WatcherType::persistent, "/a", kAnn));
  CHECK(watches.contains(WatcherType::persistent_recursive, "/a", kAnn));
  CHECK(data_event(watches, "/a") == Watchers{1});
  CHECK(data_event(watches, "/a/b") == Watchers{1});
}

TEST_CASE("a recursive watch tells of everything below, but not of children changed") {
  Watches watches;
  watches.add(WatchTable::data, WatchMode::recursive, "/a", kAnn);
  watches.add(WatchTable::data, WatchMode::recursive, "/", kBen);
  watches.add(WatchTable::data, WatchMode::standard, "/a", kCat);
  CHECK(data_event(watches, "/a/b/c") == Watchers{1, 2});
  CHECK(data_event(watches, "/ab") == Watchers{2});
  CHECK(data_event(watches, "/") == Watchers{2});
  CHECK(child_event(watches, "/a").empty());
  CHECK(data_event(watches, "/a") == Watchers{1, 2, 3});
  CHECK(watches.contains(WatcherType::persistent_recursive, "/a", kAnn));
}

TEST_CASE("a connection that matches several ways is told once") {
  Watches watches;
  watches.add(WatchTable::data, WatchMode::recursive, "/", kAnn);
  watches.add(WatchTable::data, WatchMode::recursive, "/a", kAnn);
  watches.add(WatchTable::data, WatchMode::persistent, "/a/b", kAnn);
  watches.add(WatchTable::data, WatchMode::standard, "/a/b", kAnn);
  CHECK(data_event(watches, "/a/b") == Watchers{1});
}

TEST_CASE("a deletion ends a connection's data and child watches with one event") {
  Watches watches;
  watches.add(WatchTable::data, WatchMode::standard, "/a", kAnn);
  watches.add(WatchTable::child, WatchMode::standard, "/a", kAnn);
  watches.add(WatchTable::child, WatchMode::standard, "/a", kBen);
  CHECK(trigger(watches, EventType::deleted, "/a") == Watchers{1, 2});
  CHECK(watches.count() == 0);
}

TEST_CASE("a crowd on one path is told completely, each once") {
  Watches watches;
  std::set<uint64_t> expected;
  for (uint64_t i = 1; i <= 1000; ++i) {
    watches.add(WatchTable::data, WatchMode::standard, "/a", ConnectionId{i});
    watches.add(WatchTable::data, WatchMode::recursive, "/", ConnectionId{i / 2 + 1});
    expected.insert(i);
  }
  const Watchers told = data_event(watches, "/a");
  CHECK(told.size() == 1000);
  CHECK(std::set(told.begin(), told.end()) == expected);
  CHECK(data_event(watches, "/a").size() == 501);
}

TEST_CASE("a change is counted once, also if its events wait in the backlog") {
  Watches watches({.events = 100, .freed_watches = 100});
  watches.work();
  for (uint64_t i = 1; i <= 50; ++i) watches.add(WatchTable::data, WatchMode::persistent, "/a", ConnectionId{i});
  EventLog log;
  for (int64_t zxid = 1; zxid <= 20; ++zxid) {
    for (const char* path : {"/a", "/unwatched"}) watches.notify(EventType::data_changed, path, Zxid{zxid}, kOpenToAll, log);
  }
  REQUIRE(watches.has_work());
  while (watches.has_work()) watches.work();
  CHECK(log.count == 20 * 50);
  CHECK(log.changes == 20);
}

TEST_CASE("removal knows the types of ZooKeeper 3.9") {
  Watches watches;
  const auto fill = [&] {
    watches.add(WatchTable::data, WatchMode::standard, "/a", kAnn);
    watches.add(WatchTable::child, WatchMode::standard, "/a", kAnn);
    watches.add(WatchTable::data, WatchMode::persistent, "/a", kAnn);
    watches.add(WatchTable::child, WatchMode::persistent, "/a", kAnn);
    watches.add(WatchTable::data, WatchMode::recursive, "/a", kAnn);
  };
  for (const WatcherType type : {WatcherType::data, WatcherType::children, WatcherType::persistent,
                                 WatcherType::persistent_recursive, WatcherType::any}) {
    fill();
    CAPTURE(static_cast<int>(type));
    CHECK_FALSE(watches.contains(type, "/a", kBen));
    CHECK_FALSE(watches.contains(type, "/b", kAnn));
    CHECK_FALSE(watches.remove(type, "/b", kAnn));
    CHECK(watches.contains(type, "/a", kAnn));
    CHECK(watches.remove(type, "/a", kAnn));
    CHECK_FALSE(watches.contains(type, "/a", kAnn));
    CHECK_FALSE(watches.remove(type, "/a", kAnn));
  }
  CHECK(watches.count() == 0);
  fill();
  watches.remove(WatcherType::data, "/a", kAnn);
  watches.remove(WatcherType::persistent, "/a", kAnn);
  CHECK(watches.contains(WatcherType::children, "/a", kAnn));
  CHECK(watches.contains(WatcherType::persistent_recursive, "/a", kAnn));
}

TEST_CASE("a connection's end takes its watches and nobody else's") {
  Watches watches;
  for (const char* path : {"/a", "/b", "/c"}) {
    watches.add(WatchTable::data, WatchMode::recursive, path, kAnn);
    watches.add(WatchTable::child, WatchMode::standard, path, kAnn);
    watches.add(WatchTable::data, WatchMode::standard, path, kBen);
  }
  watches.drop_connection(kAnn);
  watches.drop_connection(kCat);
  CHECK(watches.count() == 3);
  CHECK(data_event(watches, "/a/x").empty());
  CHECK(data_event(watches, "/a") == Watchers{2});
}

TEST_CASE("the data table is told and counted") {
  Watches watches;
  watches.add(WatchTable::data, WatchMode::standard, "/a", kAnn);
  watches.add(WatchTable::data, WatchMode::recursive, "/a", kBen);
  watches.add(WatchTable::child, WatchMode::standard, "/b", kAnn);
  std::set<std::pair<std::string, uint64_t>> entries;
  const auto note = [&](std::string_view path, ConnectionId watcher) {
    entries.emplace(path, watcher.value);
  };
  CHECK(watches.for_each_data(0, 0, note) == 1);
  CHECK(entries.empty());
  CHECK(watches.for_each_data(0, 5, note) == 0);
  CHECK(watches.for_each_data(7, 5, note) == 0);
  CHECK(entries == std::set<std::pair<std::string, uint64_t>>{{"/a", 1}, {"/a", 2}});
  const Watches::Counts counts = watches.data_counts();
  CHECK(counts.connections == 2);
  CHECK(counts.paths == 1);
  CHECK(counts.watches == 2);
}

namespace {

// Watches as a plain set, each event a walk over all of it.
struct WatchModel {
  struct Watch {
    WatchTable table;
    std::string path;
    uint64_t connection;
    WatchMode mode;
    friend auto operator<=>(const Watch&, const Watch&) = default;
  };
  std::set<Watch> watches;

  Watchers trigger(WatchTable table, const std::string& path) {
    std::set<uint64_t> told;
    for (const Watch& watch : watches) {
      const bool above = watch.path == "/" || path.starts_with(watch.path + "/");
      const bool meant = watch.path == path || (watch.mode == WatchMode::recursive && above);
      if (watch.table == table && meant) told.insert(watch.connection);
    }
    std::erase_if(watches, [&](const Watch& watch) {
      return watch.table == table && watch.path == path && watch.mode == WatchMode::standard;
    });
    return Watchers(told.begin(), told.end());
  }
  size_t count() const {
    std::set<std::tuple<WatchTable, std::string, uint64_t>> keys;
    for (const Watch& watch : watches) keys.emplace(watch.table, watch.path, watch.connection);
    return keys.size();
  }
};

}  // namespace

TEST_CASE("random watching equals a plain set of watches") {
  std::mt19937 random(7);
  const auto pick = [&](unsigned below) { return static_cast<unsigned>(random() % below); };
  const std::vector<std::string> paths{"/", "/a", "/a/b", "/a/b/c", "/longer-than-sixteen-bytes"};
  Watches watches;
  WatchModel model;
  for (int step = 0; step < 20'000; ++step) {
    const std::string& path = paths[pick(5)];
    const ConnectionId connection{1 + pick(6)};
    const WatchTable table = pick(2) == 0 ? WatchTable::data : WatchTable::child;
    const unsigned action = pick(20);
    if (action < 14) {
      const auto mode = static_cast<WatchMode>(pick(table == WatchTable::data ? 3 : 2));
      watches.add(table, mode, path, connection);
      model.watches.insert({table, path, connection.value, mode});
    } else if (action == 14) {
      watches.drop_connection(connection);
      std::erase_if(model.watches, [&](const auto& watch) { return watch.connection == connection.value; });
    } else {
      const EventType event = table == WatchTable::data ? EventType::created : EventType::children_changed;
      REQUIRE(trigger(watches, event, path) == model.trigger(table, path));
    }
    if (pick(10) == 0) watches.work();
    REQUIRE(watches.count() == model.count());
  }
}

TEST_CASE("a change of a descendant visits only the recursive watches of a path") {
  WatchIndex index;
  for (uint64_t i = 1; i <= 5000; ++i) index.add(WatchMode::standard, "/app", ConnectionId{i});
  const auto visited = [&] { return index.take(kRecursiveWatch, "/app", [](ConnectionId) { return true; }); };
  index.add(WatchMode::recursive, "/other", kAnn);
  CHECK_FALSE(index.may_have_recursive("/app"));
  CHECK(visited() == 0);
  index.add(WatchMode::recursive, "/app", kAnn);
  CHECK(index.may_have_recursive("/app"));
  CHECK(visited() == 1);
  index.remove(kRecursiveWatch, "/app", kAnn);
  CHECK(visited() == 0);
  CHECK(index.contains(kStandardWatch, "/app", kAnn));
}

TEST_CASE("the watches of dropped connections end at once, and are freed in slices") {
  Watches watches(Watches::Slices{.events = 100, .freed_watches = 10});
  const uint64_t connections = GENERATE(1U, 20U);
  for (uint64_t i = 0; i < 100; ++i)
    watches.add(WatchTable::data, WatchMode::persistent, fmt::format("/{}", i),
                ConnectionId{i % connections});
  for (uint64_t i = 0; i < connections; ++i) watches.drop_connection(ConnectionId{i});
  CHECK(watches.count() == 0);
  CHECK(watches.data_counts().connections == 0);
  watches.for_each_data(0, 100, [](std::string_view, ConnectionId) { FAIL("a dropped watch is listed"); });

  SECTION("by turns") {
    for (size_t left = 100; left > 0; left -= 10) {
      REQUIRE(watches.data_counts().paths == left);
      REQUIRE(watches.has_work());
      watches.work();
    }
  }
  SECTION("by events, which reach nobody") {
    for (int i = 0; i < 100; ++i) REQUIRE(data_event(watches, fmt::format("/{}", i)).empty());
  }
  SECTION("by new watches, so that the table does not grow") {
    for (int i = 0; i < 100; ++i) {
      watches.add(WatchTable::data, WatchMode::standard, fmt::format("/new{}", i), kAnn);
      REQUIRE(watches.data_counts().paths == 100);
    }
  }
  CHECK_FALSE(watches.has_work());
  CHECK(watches.data_counts().paths == watches.count());
}

TEST_CASE("a turn delivers one slice of events, and the backlog is bounded") {
  constexpr size_t kSlice = 100;
  constexpr uint64_t kWatchers = 50;
  Watches watches(Watches::Slices{.events = kSlice, .freed_watches = 10});
  watches.work();
  for (uint64_t i = 1; i <= kWatchers; ++i)
    watches.add(WatchTable::data, WatchMode::recursive, "/", ConnectionId{i});
  EventLog log;
  const auto change = [&](size_t count) {
    for (size_t i = 0; i < count; ++i) watches.notify(EventType::created, "/a", Zxid{1}, kOpenToAll, log);
  };
  change(100);
  watches.work();
  CHECK(log.count == kSlice);

  SECTION("later turns deliver the rest, each to few connections") {
    watches.work();
    CHECK(std::ranges::count_if(log.events, [](const auto& entry) { return entry.second.size() > 2; }) == 2);
    while (watches.has_work()) {
      const size_t before = log.count;
      watches.work();
      REQUIRE(log.count - before < 2 * kSlice);
    }
    CHECK(log.count == 100 * kWatchers);
  }
  SECTION("a connection can get its own events first") {
    watches.catch_up(kAnn);
    CHECK(log.events[kAnn.value].size() == 100);
    CHECK(log.events[kBen.value].size() == 2);
  }
  SECTION("further changes push older ones out") {
    change(900);
    CHECK(1000 * kWatchers - log.count == 128 * kSlice);
  }
}

TEST_CASE("the backlog holds less than 8 MiB of long paths or ACLs") {
  constexpr size_t kBytes = 100'000;
  const std::string text(kBytes, 'x');
  const bool is_in_path = GENERATE(true, false);
  const std::string path = is_in_path ? "/" + text : "/a";
  const AclView acl = is_in_path ? kOpenToAll : AclView{{client::kPermRead, {"digest", text}}};
  Watches watches;
  watches.work();
  watches.add(WatchTable::data, WatchMode::recursive, "/", kAnn);
  EventLog log;
  while (!watches.has_work()) watches.notify(EventType::created, "/a", Zxid{1}, kOpenToAll, log);
  const size_t expected = log.count + 1 + 200;
  for (int i = 0; i < 200; ++i) watches.notify(EventType::data_changed, path, Zxid{2}, acl, log);
  CHECK((expected - log.count) * kBytes < size_t{8} << 20);
  CHECK(log.count < expected);
  watches.catch_up(kAnn);
  CHECK(log.count == expected);
}

TEST_CASE("a backlog with few watchers for each change is not searched for every connection") {
  Watches watches(Watches::Slices{.events = 100, .freed_watches = 10});
  watches.work();
  EventLog log;
  for (uint64_t i = 1; i <= 250; ++i) {
    watches.add(WatchTable::data, WatchMode::persistent, fmt::format("/{}", i), ConnectionId{i});
    watches.notify(EventType::created, fmt::format("/{}", i), Zxid{1}, kOpenToAll, log);
  }
  CHECK(log.count == 100);
  watches.catch_up(kAnn);
  watches.catch_up(kBen);
  CHECK(log.count == 250);
}

TEST_CASE("each connection gets the same events with a backlog as without") {
  const uint64_t seed = GENERATE(1U, 2U, 3U, 4U);
  Random random(seed);
  const std::vector<std::string> paths{"/", "/a", "/a/b", "/a/b/c", "/d", "/a/longer-than-sixteen-bytes"};
  Watches sliced(Watches::Slices{.events = seed * seed, .freed_watches = 1});
  Watches immediate;  // because it gets no turns
  sliced.work();
  EventLog got;
  EventLog expected;
  size_t late_connections = 0;
  for (int64_t step = 1; step <= 20'000; ++step) {
    const std::string& path = paths[random.below(paths.size())];
    const ConnectionId connection{1 + random.below(8)};
    auto& own = got.events[connection.value];
    auto& all = expected.events[connection.value];
    const uint64_t action = random.below(40);
    if (action < 16) {
      const auto event = static_cast<EventType>(1 + random.below(4));
      const std::string user = fmt::format("user{}", step);
      const AclView acl = random.one_in(2) ? kOpenToAll : AclView{{client::kPermRead, {"digest", user}}};
      sliced.notify(event, path, Zxid{step}, acl, got);
      immediate.notify(event, path, Zxid{step}, acl, expected);
    } else if (action < 18) {
      sliced.work();
    } else if (action == 18) {
      REQUIRE(std::mismatch(own.begin(), own.end(), all.begin(), all.end()).first == own.end());
      sliced.drop_connection(connection);
      immediate.drop_connection(connection);
      own.clear();
      all.clear();
    } else {
      if (own.size() < all.size()) ++late_connections;
      sliced.catch_up(connection);
      REQUIRE(std::exchange(own, {}) == std::exchange(all, {}));
      REQUIRE(sliced.count_of(connection) == immediate.count_of(connection));
      if (action < 24) {
        const auto type = static_cast<WatcherType>(1 + random.below(5));
        REQUIRE(sliced.remove(type, path, connection) == immediate.remove(type, path, connection));
        continue;
      }
      const WatchTable table = random.one_in(2) ? WatchTable::data : WatchTable::child;
      const auto mode = static_cast<WatchMode>(random.below(table == WatchTable::data ? 3 : 2));
      sliced.add(table, mode, path, connection);
      immediate.add(table, mode, path, connection);
    }
  }
  while (sliced.has_work()) sliced.work();
  CHECK(got.events == expected.events);
  CHECK(late_connections > 100);
}

TEST_CASE("the memory of watches counts a shared path once, and returns when they are freed") {
  Watches watches;
  const std::string path = "/" + std::string(9999, 'x');
  watches.add(WatchTable::data, WatchMode::standard, path, kAnn);
  watches.add(WatchTable::data, WatchMode::persistent, path, kAnn);
  watches.add(WatchTable::data, WatchMode::standard, path, kBen);
  CHECK(watches.bytes() / path.size() == 1);
  watches.add(WatchTable::child, WatchMode::standard, path, kBen);
  watches.add(WatchTable::child, WatchMode::standard, "/a", kBen);
  CHECK(watches.bytes() / path.size() == 2);
  CHECK(watches.path_bytes_of(kAnn) == path.size());
  CHECK(watches.path_bytes_of(kBen) == 2 * path.size() + 2);
  trigger(watches, EventType::deleted, path);
  CHECK(watches.path_bytes_of(kBen) == 2);
  watches.drop_connection(kAnn);
  watches.drop_connection(kBen);
  CHECK(watches.bytes() > path.size());
  watches.work();
  CHECK(watches.bytes() == 0);
}

}  // namespace paddock::znode::test
