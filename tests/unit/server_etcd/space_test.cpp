// The quota, the memory limit, and the return of space after a compaction.
#include <fmt/format.h>

#include <algorithm>

#include "cluster.h"
#include "server/etcd/request.h"

namespace paddock::etcd::testing {
namespace {

constexpr int64_t kTestMemoryLimit = 100'000'000;

void use_memory(Cluster& cluster, Node& node, int64_t percent) {
  node.service().note_memory({kTestMemoryLimit / 100 * percent, kTestMemoryLimit});
  cluster.pass(100);
}

bool refuses_puts(Node& node) {
  return node.call(Method::put, PutRequest{"probe", "v"}).failed_with(Error::no_space);
}

std::vector<AlarmMember> alarms_of(Node& node) {
  return node.call(Method::alarm, AlarmRequest{}).response<AlarmResponse>().alarms;
}

int64_t put_and_delete(Cluster& cluster, Node& node, int count) {
  for (int i = 0; i < count; ++i) node.open(Method::put, encode(PutRequest{fmt::format("k{}", i), "v"}));
  cluster.run();
  return node.call(Method::delete_range, DeleteRangeRequest{"k", "l"})
      .response<DeleteRangeResponse>()
      .header.revision;
}

}  // namespace

TEST_CASE("current and old versions stay readable when the tree moves them in memory") {
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  const auto key_of = [](int i) { return fmt::format("{}{}", i % 2 == 0 ? "k" : "stays", i); };
  for (int i = 0; i < 200; ++i) node.put(key_of(i), std::string(1000, 'a'));
  node.call(Method::delete_range, DeleteRangeRequest{"k", "l"});
  node.call(Method::compact, CompactionRequest{node.put("other", ""), true});
  RangeRequest old{.key = "stays1", .revision = node.store().revision()};
  node.put("stays1", "new");
  const size_t before = node.state().tree().heap_bytes();
  while (node.member().replica().compact_tree()) continue;
  CHECK(node.state().tree().heap_bytes() < before);

  // These overwrite the memory that the versions have left.
  for (int i = 0; i < 300; ++i) node.put("other", std::string(1000, 'b'));
  CHECK(node.get("stays1") == "new");
  CHECK(node.call(Method::range, old).response<RangeResponse>().kvs.at(0).value == std::string(1000, 'a'));
  for (int i = 3; i < 200; i += 2) REQUIRE(node.get(key_of(i)) == std::string(1000, 'a'));
}

TEST_CASE("a compaction at a large deletion frees its keys after watchers have had time to read them") {
  ClusterOptions options;
  options.service.max_kept_deletion_bytes = 10'000;
  Cluster cluster(options);
  Node& node = cluster.follower();
  node.put("stays", "v");
  const int64_t deleted = put_and_delete(cluster, node, 100);
  node.call(Method::compact, CompactionRequest{deleted});
  cluster.pass(1000);
  CHECK(events_of(node.watch({.key = "k", .range_end = "l", .start_revision = deleted})).size() == 100);
  cluster.pass(2000);
  for (const auto& server : cluster.nodes()) CHECK(server->store().index().stored_bytes() < 1000);
  CHECK(node.store().header().compact_revision == deleted + 1);

  const Exchange& watch = node.watch({.key = "stays", .start_revision = deleted + 1});
  node.put("stays", "w");
  CHECK(events_of(watch) == std::vector<std::string>{fmt::format("PUT stays=w@{}", deleted + 2)});
}

TEST_CASE(
    "the compaction revision stays readable after later writes, unless its deletion outweighs the rest") {
  const bool outweighs = GENERATE(false, true);
  ClusterOptions options{.voters = 1};
  options.service.max_kept_deletion_bytes = 10'000;
  Cluster cluster(options);
  Node& node = cluster.leader();
  const int64_t deleted = put_and_delete(cluster, node, 100);
  node.put("later", std::string(outweighs ? 1 : 100'000, 'x'));
  node.call(Method::compact, CompactionRequest{deleted});
  cluster.pass(3000);
  CHECK(node.store().header().compact_revision == deleted + (outweighs ? 1 : 0));
  CHECK(node.store().revision() == deleted + 1);
}

TEST_CASE("writers wait while the sweep is behind, and go on when it has caught up") {
  ClusterOptions options;
  options.service.quota_bytes = 100'000;
  Cluster cluster(options);
  Node& leader = cluster.leader();
  Node& node = cluster.follower();
  const std::string value(5000, 'x');
  leader.is_lazy = true;
  const Exchange* put = nullptr;
  for (int i = 0; i < 100; ++i) {
    put = &node.call(Method::put, PutRequest{"a", value});
    if (!put->is_over) break;
    node.call(Method::compact, CompactionRequest{node.store().revision()});
  }
  CHECK_FALSE(put->is_over);
  CHECK(node.store().index().stored_bytes() < 40'000);
  node.call(Method::delete_range, DeleteRangeRequest{"a"}).response<DeleteRangeResponse>();
  leader.is_lazy = false;
  cluster.pass(300);
  put->response<PutResponse>();
}

TEST_CASE("the quota counts the bounds of a deletion") {
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  node.put("a", "v");
  node.call(Method::delete_range, DeleteRangeRequest{"a", std::string(50'000, 'z')});
  CHECK(node.store().size_bytes() > 50'000);
}

TEST_CASE("the quota charges small values about what etcd does, and estimates of memory keep their cost") {
  // etcd 3.7 has a file of 89 bytes for each of these versions.
  constexpr int64_t kVersions = 1000;
  ClusterOptions options;
  options.service.quota_bytes = 89 * kVersions;
  Cluster cluster(options);
  Node& node = cluster.follower();
  for (int i = 0; i < kVersions; ++i) node.put(fmt::format("/heartbeats/worker-{}", i % 125), "1700000000");
  CHECK(alarms_of(node).empty());
  CHECK(node.store().size_bytes() > 70 * kVersions);
  CHECK(node.store().memory_bytes() > 270 * kVersions);

  // The memory exceeds the quota, which must not make writers wait for every sweep.
  cluster.leader().is_lazy = true;
  node.call(Method::compact, CompactionRequest{200});
  CHECK(node.call(Method::put, PutRequest{"a", "v"}).is_over);
}

TEST_CASE("a voter near its memory limit stops growth on all servers until it has room again") {
  Cluster cluster;
  Node& full = cluster.follower();
  Node& leader = cluster.leader();
  leader.put("a", "v");
  use_memory(cluster, full, 74);
  CHECK_FALSE(refuses_puts(leader));
  use_memory(cluster, full, 75);
  CHECK(refuses_puts(leader));
  CHECK(leader.call(Method::lease_grant, LeaseGrantRequest{5}).failed_with(Error::no_space));
  CHECK(leader.call(Method::role_add, AuthRoleAddRequest{"role"}).failed_with(Error::no_space));
  CHECK(leader.call(Method::delete_range, DeleteRangeRequest{"a"}).response<DeleteRangeResponse>().deleted ==
        1);
  CHECK(leader.service().stats().servers_near_memory_limit == std::vector<int64_t>{full.id()});

  SECTION("a client cannot disarm it") {
    const auto member = static_cast<uint64_t>(full.id());
    leader.call(Method::alarm, AlarmRequest{AlarmAction::deactivate, member, AlarmType::no_space});
    use_memory(cluster, full, 71);
    CHECK(refuses_puts(leader));
    use_memory(cluster, full, 69);
  }
  SECTION("a restart with more memory clears it") {
    cluster.stop(full);
    cluster.pass(500);
    CHECK(refuses_puts(leader));
    cluster.start(full);
    cluster.serve();
  }
  CHECK_FALSE(refuses_puts(cluster.leader()));
  CHECK(alarms_of(cluster.leader()).empty());
}

TEST_CASE("an observer near its memory limit refuses only the growth that it receives") {
  Cluster cluster({.observers = 1});
  use_memory(cluster, cluster.node(4), 80);
  CHECK(refuses_puts(cluster.node(4)));
  CHECK_FALSE(refuses_puts(cluster.leader()));
}

TEST_CASE("Kubernetes compacts a full keyspace, and the alarm ends below 80 % of the quota") {
  ClusterOptions options;
  options.service.quota_bytes = 100'000;
  Cluster cluster(options);
  Node& node = cluster.follower();
  const std::string value(9200, 'x');
  for (int i = 0; i < 10; ++i) node.put("a", value);
  REQUIRE(node.call(Method::put, PutRequest{"a", value}).failed_with(Error::no_space));
  const auto compactor = [&](int64_t version, std::string_view number) -> Exchange& {
    return node.call(Method::txn, TxnRequest{{{.key = kCompactorKey, .version = version}},
                                             {{PutRequest{kCompactorKey, number}}},
                                             {{RangeRequest{kCompactorKey}}}});
  };
  CHECK(compactor(0, value).failed_with(Error::no_space));
  CHECK(compactor(0, "3").response<TxnResponse>().succeeded);
  CHECK_FALSE(compactor(0, "3").response<TxnResponse>().succeeded);
  node.call(Method::compact, CompactionRequest{3});
  cluster.pass(2000);
  CHECK(refuses_puts(node));

  CHECK(compactor(1, "4").response<TxnResponse>().succeeded);
  node.call(Method::compact, CompactionRequest{4});
  cluster.pass(200);
  CHECK(alarms_of(node).empty());
  CHECK_FALSE(refuses_puts(node));
}

TEST_CASE("the compactor's put cannot grow a full keyspace without bound") {
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  node.call(Method::alarm, AlarmRequest{AlarmAction::activate, 1, AlarmType::no_space});
  for (int i = 0; i < 1000; ++i) node.open(Method::put, encode(PutRequest{kCompactorKey, "1"}));
  CHECK(node.call(Method::put, PutRequest{kCompactorKey, "1"}).failed_with(Error::no_space));
  node.call(Method::compact, CompactionRequest{node.store().revision()});
  CHECK(node.put(kCompactorKey, "2") == 1002);
}

TEST_CASE("an alarm that a client raised stays, also if the server had raised it first") {
  ClusterOptions options;
  options.service.quota_bytes = 100'000;
  Cluster cluster(options);
  Node& leader = cluster.leader();
  if (GENERATE(false, true))
    REQUIRE(
        leader.call(Method::put, PutRequest{"a", std::string(100'000, 'x')}).failed_with(Error::no_space));
  const auto member = static_cast<uint64_t>(leader.id());
  leader.call(Method::alarm, AlarmRequest{AlarmAction::activate, member, AlarmType::no_space});
  use_memory(cluster, leader, 80);
  use_memory(cluster, leader, 10);
  cluster.pass(3000);
  CHECK(alarms_of(leader).size() == 1);
  CHECK(refuses_puts(leader));
}

}  // namespace paddock::etcd::testing
