// Which watches recipes leave behind, and what becomes of them.
#include "client/recipes/barrier.h"

#include <catch2/catch.hpp>
#include <set>

#include "client/recipes/election.h"
#include "client/recipes/persistent_node.h"
#include "client/recipes/tree_cache.h"
#include "client/recipes/watch.h"
#include "scene.h"

namespace paddock::recipes {

// Nobody ever makes a node of that name again, so the watch stayed for as long as the session.
TEST_CASE("who leaves a double barrier leaves no watch on a member who has gone before him") {
  int looks = 0;
  std::vector<std::string> awaited;
  Scene scene([&](OpCode type, std::string_view body) -> Answer {
    if (type == OpCode::get_children2) return ++looks == 1 ? children({"0", "ready"}) : children({});
    if (type == OpCode::exists || type == OpCode::get_data) {
      const auto request = jute::decoded<client::PathWatchRequest>(body);
      if (type == OpCode::exists && request->watch) awaited.push_back(request->path.str());
      return {.err = ErrorCode::no_node};
    }
    return {};
  });
  DoubleBarrier barrier(scene.zk, "/barrier", 2);
  const auto left = scene.run([&] { return barrier.leave(); });
  CHECK(left.err == ErrorCode::ok);
  CHECK(looks == 2);
  CHECK(awaited == std::vector<std::string>{});
}

// Each path that was ever looked at was watched for as long as the session.
TEST_CASE("the last of those who watch a node takes the watch off it") {
  Scene scene(
      [](OpCode type, std::string_view) { return type == OpCode::get_data ? node_of(0, "here") : Answer{}; });
  int told = 0;
  const auto tell = [&](const std::optional<client::NodeData>&) { ++told; };
  auto first = std::make_unique<DataWatch>(scene.zk, "/config", tell);
  auto last = std::make_unique<DataWatch>(scene.zk, "/config", tell);
  client::run_until(scene.io, [&] { return told == 2; });
  first.reset();
  scene.run([&] { return scene.zk->async_sync("/", use_awaitable); });
  CHECK(scene.count(OpCode::remove_watches) == 0);
  last.reset();
  client::run_until(scene.io, [&] { return scene.count(OpCode::remove_watches) == 1; });
}

TEST_CASE("a watch and a cache report new data from a wiped server that repeats its zxids") {
  client::Stat stat;
  stat.czxid = stat.mzxid = 2;
  std::string data = "before";
  Scene scene([&](OpCode type, std::string_view) {
    return type == OpCode::get_data ? Answer{.body = jute::encoded(client::GetDataResponse{data, stat})}
                                    : Answer{};
  });
  std::string watched, cached;
  std::vector<ErrorCode> errors;
  const DataWatch plain(scene.zk, "/config", [&](const auto& node) { watched = node->data; });
  const DataWatch reporting(
      scene.zk, "/config", [](const auto&) {}, [&](ErrorCode err) { errors.push_back(err); });
  const TreeCache cache(scene.zk, "/config",
                        [&](auto, const auto&, const auto& node) { cached = node.data; });
  client::run_until(scene.io, [&] { return watched == data && cached == data; });
  stat.ctime = stat.mtime = 1000;
  data = "after";
  scene.server.forget_sessions(0x88);
  scene.server.drop_connections();
  client::run_until(scene.io, [&] { return watched == data && cached == data; });
  CHECK(errors == std::vector{ErrorCode::connection_loss});
  CHECK(cache.error() == ErrorCode::ok);
}

TEST_CASE("a cache whose watch is rejected reports it and tries again") {
  int attempts = 0;
  Scene scene([&](OpCode type, std::string_view) -> Answer {
    if (type == OpCode::add_watch && ++attempts == 1) return {.err = ErrorCode::throttled_op};
    return type == OpCode::get_data ? node_of(0, "here") : Answer{};
  });
  const TreeCache cache(scene.zk, "/config");
  client::run_until(scene.io, [&] { return cache.error() == ErrorCode::throttled_op; });
  client::run_until(scene.io, [&] { return cache.error() == ErrorCode::ok; });
  CHECK(attempts == 2);
}

TEST_CASE("an observer and a persistent node try again after an error that no event ends") {
  std::set<std::string> rejected;
  Scene scene([&](OpCode type, std::string_view body) -> Answer {
    if (type == OpCode::get_children2) return children({"0123__lock__0000000001"});
    if (type != OpCode::get_data) return {};
    const bool is_first = rejected.insert(jute::decoded<client::PathWatchRequest>(body)->path.str()).second;
    return is_first ? Answer{.err = ErrorCode::no_auth} : node_of(kSession, "ann");
  });
  const PersistentNode node(scene.zk, "/member", "ann");
  std::vector<std::string> seen;
  const auto observer = Election(scene.zk, "/election")
                            .observe([&](const auto& leader) { seen.push_back(leader->identifier); },
                                     [&](ErrorCode err) { seen.emplace_back(name_of(err)); });
  client::run_until(scene.io, [&] { return node.is_present() && seen.size() == 2; });
  CHECK(seen == std::vector<std::string>{"NoAuth", "ann"});
}

TEST_CASE("a cache takes its watch with it") {
  Scene scene(
      [](OpCode type, std::string_view) { return type == OpCode::get_data ? node_of(0, "here") : Answer{}; });
  auto cache = std::make_unique<TreeCache>(scene.zk, "/config");
  client::run_until(scene.io, [&] { return cache->is_complete(); });
  cache.reset();
  client::run_until(scene.io, [&] { return scene.count(OpCode::remove_watches) == 1; });
}

}  // namespace paddock::recipes
