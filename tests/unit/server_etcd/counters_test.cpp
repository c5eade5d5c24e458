// The figures behind the metrics.
#include "cluster.h"
#include "server/etcd/call_counters.h"

namespace paddock::etcd::testing {

TEST_CASE("a call is counted once, with the status that ends it first") {
  CallCounters counters;
  const auto at = [](int64_t ms) { return Instant{}.plus_ms(ms); };
  for (const uint32_t stream : {1U, 2U})
    counters.observe(CallEvent{.call = {1, stream}, .message = "abc", .method = Method::put}, at(1));
  counters.observe(CallEvent{.call = {1, 3}, .message = "abc", .method = Method::probe}, at(1));
  counters.observe(
      CallEvent{.kind = CallEvent::Kind::cancel, .call = {1, 2}, .code = GrpcCode::deadline_exceeded}, at(3));
  for (const uint32_t stream : {1U, 2U, 3U})
    counters.observe(CallOutput{.call = {1, stream}, .last = true, .head = "de"}, at(6));
  counters.observe(CallEvent{.kind = CallEvent::Kind::cancel, .call = {1, 1}}, at(7));

  const CallTotals::OfMethod& puts = counters.totals().methods[static_cast<size_t>(Method::put)];
  CHECK(puts.started == 2);
  CHECK(puts.handled[static_cast<size_t>(GrpcCode::ok)] == 1);
  CHECK(puts.handled[static_cast<size_t>(GrpcCode::deadline_exceeded)] == 1);
  CHECK(puts.handling_us.count() == 2);
  CHECK(puts.handling_us.sum() == 7000);
  CHECK(counters.totals().received_bytes == 6);
  CHECK(counters.totals().sent_bytes == 2);
}

TEST_CASE("a write without a quorum is pending, and then counts as failed") {
  Cluster cluster;
  Node& node = cluster.follower();
  for (const auto& other : cluster.nodes()) {
    if (other.get() != &node) cluster.stop(*other);
  }
  node.open(Method::put, encode(PutRequest{"a", "1"}));
  cluster.pass(1000);
  CHECK(node.service().stats().pending_writes == 1);
  cluster.pass(7000);
  CHECK(node.service().stats().pending_writes == 0);
  CHECK(node.service().stats().failed_writes == 1);
}

TEST_CASE("etcd's calls count as requests of the server, and its versions do not count as znodes") {
  Cluster cluster;
  Node& node = cluster.follower();
  const auto status = [&] { return node.member().replica().status(cluster.ensemble().now()); };
  const replica::ServerStatus before = status();
  for (int i = 0; i < 3; ++i) node.put("a", "1");
  node.get("a");
  const replica::ServerStatus after = status();
  CHECK(after.stats.update_latency_us.count() == before.stats.update_latency_us.count() + 3);
  CHECK(after.stats.read_latency_us.count() == before.stats.read_latency_us.count() + 1);
  CHECK(after.node_count == 5);
  CHECK(after.node_count + after.reserved_nodes ==
        static_cast<int64_t>(node.state().tree().node_count()) + 1);
}

}  // namespace paddock::etcd::testing
