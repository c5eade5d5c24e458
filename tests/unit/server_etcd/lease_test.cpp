#include "cluster.h"

namespace paddock::etcd::testing {

TEST_CASE("a lease expires after its TTL and deletes its keys in one revision") {
  Cluster cluster;
  Node& node = cluster.follower();
  const int64_t lease = node.grant(0);
  node.put("b", "1", lease);
  node.put("a", "1", lease);
  node.put("c", "1", lease);
  node.put("c", "2");
  const auto listed = node.call(Method::lease_time_to_live, LeaseTimeToLiveRequest{lease, true})
                          .response<LeaseTimeToLiveResponse>();
  CHECK((listed.ttl == 1 && listed.granted_ttl == 2));
  CHECK(listed.keys == std::vector<std::string_view>{"a", "b"});
  const Exchange& watch = node.watch({"a", "z"});
  cluster.pass(2000);
  CHECK(watch.messages.empty());
  cluster.pass(100);
  CHECK(events_of(watch) == std::vector<std::string>{"DELETE a@6", "DELETE b@6"});
  CHECK(node.time_to_live(lease) == -1);
}

TEST_CASE("keep-alives are answered in order, and only long leases are logged") {
  Cluster cluster;
  Node& node = cluster.follower();
  const int64_t short_lease = node.grant(10);
  const int64_t long_lease = node.grant(60);
  cluster.pass(3000);
  const Zxid before = node.state().last_applied();
  Exchange& stream = node.open(Method::lease_keep_alive);
  for (const int64_t id : {long_lease, int64_t{7}, short_lease, long_lease}) {
    node.send(stream, encode(LeaseKeepAliveRequest{id}));
  }
  node.half_close(stream);
  cluster.run();
  std::vector<int64_t> ttls;
  ttls.reserve(stream.messages.size());
  for (const std::string& message : stream.messages)
    ttls.push_back(parsed<LeaseKeepAliveResponse>(message).ttl);
  CHECK(ttls == std::vector<int64_t>{60, 0, 10, 60});
  CHECK((stream.is_over && stream.code == GrpcCode::ok));
  CHECK(node.state().last_applied() == before.next());
  CHECK(node.time_to_live(short_lease) == 9);
  CHECK(node.time_to_live(long_lease) == 59);
}

TEST_CASE("a flood of keep-alives is paused until it is answered") {
  Cluster cluster;
  Node& node = cluster.follower();
  node.is_lazy = true;
  Exchange& stream = node.open(Method::lease_keep_alive);
  for (int i = 0; i < 1100; ++i) node.send(stream, encode(LeaseKeepAliveRequest{7}));
  cluster.run();
  CHECK(stream.is_paused);
  node.is_lazy = false;
  cluster.run();
  CHECK((!stream.is_paused && stream.messages.size() == 1100));
}

TEST_CASE("a new leader restarts short leases and continues long ones") {
  Cluster cluster;
  const int64_t long_lease = cluster.leader().grant(60);
  cluster.pass(22'000);
  const int64_t short_lease = cluster.leader().grant(10);
  cluster.pass(5'000);

  SECTION("after an election") {
    cluster.stop(cluster.leader());
    cluster.serve();
    CHECK(cluster.follower().time_to_live(long_lease) == 32);
  }
  SECTION("after a restart of all servers") {
    for (const auto& node : cluster.nodes()) cluster.stop(*node);
    cluster.pass(100'000);
    for (const auto& node : cluster.nodes()) cluster.start(*node);
    cluster.serve();
    const int64_t ttl = cluster.follower().time_to_live(long_lease);
    CHECK((ttl >= 32 && ttl <= 38));
  }
  CHECK(cluster.follower().time_to_live(short_lease) == 9);
}

TEST_CASE("a lease does not age while its leader is paused") {
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  const int64_t lease = node.grant(3);
  cluster.ensemble().pause(node.member());
  cluster.pass(10'000);
  cluster.ensemble().resume(node.member());
  cluster.pass(1000);
  CHECK(node.time_to_live(lease) == 1);
}

}  // namespace paddock::etcd::testing
