#include <fmt/format.h>

#include "cluster.h"

namespace paddock::etcd::testing {

TEST_CASE("watchers are created, refused and cancelled as in etcd") {
  Cluster cluster;
  Node& node = cluster.follower();
  node.put("a", "1");
  node.call(Method::compact, CompactionRequest{node.put("a", "2")});
  Exchange& stream = node.open(Method::watch);
  const auto answers = [&](const WatchRequest& request) {
    node.send(stream, encode(request));
    cluster.run();
    std::string text;
    for (const std::string& message : std::exchange(stream.messages, {})) {
      const auto response = parsed<WatchResponse>(message);
      text += fmt::format("[{}{}{} {}{}]", response.watch_id, response.created ? " created" : "",
                          response.canceled ? " canceled" : "", response.compact_revision,
                          response.cancel_reason);
    }
    return text;
  };
  CHECK(answers({WatchProgressRequest{}}).empty());
  CHECK(answers({WatchCreateRequest{.key = "a", .watch_id = 1}}) == "[1 created 0]");
  CHECK(answers({WatchCreateRequest{"a"}}) == "[0 created 0]");
  CHECK(answers({WatchCreateRequest{"a", "", 2}}) == "[2 created 0][2 canceled 3]");
  CHECK(answers({WatchCreateRequest{.key = "a", .watch_id = 1}}) ==
        "[-1 created canceled 0mvcc: duplicate watch ID provided on the WatchStream]");
  CHECK(answers({WatchCreateRequest{"b", "a"}}) == "[-1 created canceled 0mvcc: watcher range is empty]");
  CHECK(answers({WatchProgressRequest{}}) == "[-1 0]");
  CHECK(answers({WatchCreateRequest{"a", "", INT64_MAX}}) == "[3 created 0]");
  CHECK(answers({WatchProgressRequest{}}).empty());
  CHECK(answers({WatchCancelRequest{1}}) == "[1 canceled 0]");
  CHECK(answers({WatchCancelRequest{1}}).empty());
  node.half_close(stream);
  node.put("a", "3");
  CHECK(events_of(stream) == std::vector<std::string>{"PUT a=3@4"});
  node.cancel(stream);
  CHECK(node.service().stats().watchers == 0);
}

TEST_CASE("the watchers of a closed stream are freed in slices, or when new ones need their memory") {
  ClusterOptions options{.voters = 1};
  options.service.slice_units = 50;
  options.service.max_pending_bytes = 100'000;
  Cluster cluster(options);
  Node& node = cluster.leader();
  Exchange& stream = node.open(Method::watch);
  for (int i = 0; i < 400; ++i) node.send(stream, encode(WatchRequest{WatchCreateRequest{"a"}}));
  cluster.run();
  REQUIRE(parsed<WatchResponse>(stream.messages.back()).canceled);
  const int64_t watchers = node.service().stats().watchers;
  node.is_lazy = true;
  node.cancel(stream);
  cluster.run();
  CHECK(node.service().stats().watchers == 0);

  SECTION("by turns") {
    int64_t turns = 0;
    for (; node.service().front_end().has_work(); ++turns) node.work();
    CHECK(turns == (watchers + 9) / 10);
  }
  SECTION("by a client that reconnects") {
    const Exchange& again = node.watch({"a"});
    CHECK(node.service().stats().watchers == 1);
    node.is_lazy = false;
    node.put("a", "1");
    CHECK(events_of(again).size() == 1);
    CHECK(events_of(stream).empty());
  }
}

TEST_CASE("a slow watcher takes bounded memory and delays no other") {
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  Exchange& slow = node.watch({"a"});
  const Exchange& fast = node.watch({"a"});
  slow.is_stalled = true;
  const std::string value(100'000, 'x');
  for (int i = 0; i < 30; ++i) node.put("a", value);
  CHECK(events_of(fast).size() == 30);
  CHECK(slow.unread < Outbox::kCallWindow + 2 * value.size());
  CHECK(node.service().stats().slow_watchers == 1);

  SECTION("and catches up") {
    node.send(slow, encode(WatchRequest{WatchProgressRequest{}}));
    slow.is_stalled = false;
    cluster.run();
    CHECK((events_of(slow) == events_of(fast)));
    const auto progress = parsed<WatchResponse>(slow.messages.back());
    CHECK((progress.watch_id == -1 && progress.header.revision == 31));
  }
  SECTION("and is cancelled when its events are swept") {
    node.call(Method::compact, CompactionRequest{30});
    slow.is_stalled = false;
    cluster.run();
    CHECK(parsed<WatchResponse>(slow.messages.back()).compact_revision == 30);
  }
}

TEST_CASE("the events of a huge deletion are one response, or fragments, in bounded memory") {
  const bool fragment = GENERATE(false, true);
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  const std::string value(100'000, 'x');
  for (int i = 0; i < 60; ++i) node.put(fmt::format("k{:02}", i), value);
  Exchange& watch = node.watch({.key = "k", .range_end = "l", .prev_kv = true, .fragment = fragment});
  watch.is_stalled = true;
  node.call(Method::delete_range, DeleteRangeRequest{"k", "l"});
  node.put("k", "after");
  CHECK(watch.unread < (size_t{2} << 20));
  watch.is_stalled = false;
  cluster.run();
  CHECK(events_of(watch).size() == 61);
  REQUIRE(watch.messages.size() == (fragment ? 5 : 2));
  for (size_t i = 0; i < watch.messages.size(); ++i) {
    CHECK(parsed<WatchResponse>(watch.messages[i]).fragment == (fragment && i < 3));
  }
}

TEST_CASE("progress notifications go to idle watchers that asked for them") {
  ClusterOptions options;
  options.service.progress_interval_ms = 1000;
  Cluster cluster(options);
  Node& node = cluster.follower();
  const Exchange& idle = node.watch({.key = "a", .progress_notify = true});
  const Exchange& busy = node.watch({.key = "b", .progress_notify = true});
  const Exchange& silent = node.watch({"a"});
  node.put("b", "1");
  cluster.pass(1100);
  REQUIRE(idle.messages.size() == 1);
  CHECK(parsed<WatchResponse>(idle.messages.front()).header.revision == 2);
  CHECK(busy.messages.size() == 1);
  CHECK(silent.messages.empty());
}

namespace {

// 4,000 changes of the keys busy/0 to busy/19 in 200 revisions. Every tenth revision changes rare/N too.
void write_busy_history(Node& node) {
  for (int revision = 0; revision < 200; ++revision) {
    std::deque<std::string> keys;
    TxnRequest txn;
    for (int i = 0; i < 20; ++i)
      txn.success.push_back({PutRequest{keys.emplace_back(fmt::format("busy/{}", i)), "v"}});
    if (revision % 10 == 0)
      txn.success.push_back({PutRequest{keys.emplace_back(fmt::format("rare/{}", revision % 30)), "v"}});
    node.call(Method::txn, txn);
  }
}

Exchange& open_watch(Node& node, const WatchCreateRequest& request) {
  Exchange& stream = node.open(Method::watch);
  node.send(stream, encode(WatchRequest{request}));
  return stream;
}

}  // namespace

TEST_CASE("watchers that resume together share one reading of the history") {
  ClusterOptions options{.voters = 1};
  options.service.slice_units = 256;
  Cluster cluster(options);
  Node& node = cluster.leader();
  write_busy_history(node);
  constexpr int kWatchers = 300;
  for (int i = 0; i < kWatchers; ++i) node.put(fmt::format("quiet/{:03}", i), "");

  node.is_lazy = true;
  std::vector<const Exchange*> streams;
  for (int i = 0; i < kWatchers; ++i) {
    const std::string key = fmt::format("quiet/{:03}", i);
    const std::string ends[] = {"", key + "x", fmt::format("quiet/{:03}", i + 1)};
    streams.push_back(&open_watch(node, {key, ends[i % 3], 2 + i * 7 % 100}));
  }
  int slices = 0;
  for (; node.service().front_end().has_work(); ++slices) node.work();
  // Alone, each watcher would take six.
  CHECK(slices < kWatchers);
  cluster.run();
  for (int i = 0; i < kWatchers; ++i) {
    CHECK(events_of(*streams[static_cast<size_t>(i)]) ==
          std::vector<std::string>{fmt::format("PUT quiet/{:03}=@{}", i, 202 + i)});
  }
}

TEST_CASE("a watcher that shares a reading gets the events that a live watcher got") {
  ClusterOptions options{.voters = 1};
  options.service.slice_units = GENERATE(4, 256);
  Cluster cluster(options);
  Node& node = cluster.leader();
  std::vector<WatchCreateRequest> requests = {
      {.key = "rare/10", .prev_kv = true},
      {.key = "busy/7"},
      {.key = "busy/", .range_end = "busy0"},
      {.key = "rare/", .range_end = "rare0", .filters = {WatchFilter::no_put}},
      {.key = "rare/1", .range_end = std::string(kZeroByte), .filters = {WatchFilter::no_delete}},
      {.key = "busy/9", .range_end = "rare/1"}};
  std::vector<const Exchange*> live;
  live.reserve(requests.size());
  for (const WatchCreateRequest& request : requests) live.push_back(&node.watch(request));
  write_busy_history(node);
  node.call(Method::delete_range, DeleteRangeRequest{"a", "z"});

  std::vector<const Exchange*> resumed;
  for (WatchCreateRequest& request : requests) {
    request.start_revision = 2;
    resumed.push_back(&open_watch(node, request));
    node.send(*resumed.back(), encode(WatchRequest{WatchProgressRequest{}}));
  }
  node.put("rare/10", "meanwhile");
  cluster.pass(1000);
  for (size_t i = 0; i < requests.size(); ++i) {
    CHECK((events_of(*resumed[i]) == events_of(*live[i])));
    CHECK(std::ranges::count_if(resumed[i]->messages, [](const std::string& message) {
            return parsed<WatchResponse>(message).watch_id == -1;
          }) == 1);
  }
  CHECK(node.service().stats().slow_watchers == 0);
}

TEST_CASE("a watcher that waits for a shared reading can be cancelled, closed or compacted") {
  ClusterOptions options{.voters = 1};
  options.service.slice_units = 64;
  Cluster cluster(options);
  Node& node = cluster.leader();
  // Changes that leave no garbage are dropped from the log faster than they are read.
  for (int i = 0; i < 1000; ++i) node.open(Method::put, encode(PutRequest{std::to_string(i)}));
  cluster.run();
  node.is_lazy = true;
  Exchange& stream = open_watch(node, {"quiet", "", 3});
  node.send(stream, encode(WatchRequest{WatchProgressRequest{}}));
  for (int slices = GENERATE(1, 3); slices > 0; --slices) node.work();
  cluster.run();
  REQUIRE(stream.messages.size() == 1);

  SECTION("cancelled") {
    node.send(stream, encode(WatchRequest{WatchCancelRequest{0}}));
  }
  SECTION("closed") {
    node.cancel(stream);
  }
  SECTION("compacted") {
    node.call(Method::compact, CompactionRequest{1000});
  }
  node.is_lazy = false;
  cluster.pass(1000);
  CHECK((stream.is_over || parsed<WatchResponse>(stream.messages.back()).canceled));
  CHECK(node.service().stats().watchers == 0);
  CHECK(node.service().stats().slow_watchers == 0);
}

}  // namespace paddock::etcd::testing
