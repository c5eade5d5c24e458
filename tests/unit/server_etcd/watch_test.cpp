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

}  // namespace paddock::etcd::testing
