// Snapshot and HashKV. tests/etcd/snapshots.py gives the files to a real etcd.
#include <fmt/format.h>

#include "cluster.h"
#include "server/etcd/transfer/history_reader.h"
#include "tests/support/etcd/saved_snapshot.h"

namespace paddock::etcd::testing {
namespace {

Exchange& open_stalled_snapshot(Cluster& cluster, Node& node) {
  Exchange& exchange = node.open(Method::snapshot);
  exchange.is_stalled = true;
  cluster.run();
  return exchange;
}

HashKvResponse hash_at(Node& node, int64_t revision) {
  return node.call(Method::hash_kv, HashKvRequest{revision}).response<HashKvResponse>();
}

}  // namespace

TEST_CASE("a snapshot has the history from the compaction revision, the older live keys and the leases") {
  Cluster cluster;
  Node& node = cluster.follower();
  const SavedSnapshot empty = saved_snapshot(node.call(Method::snapshot, Empty{}));
  CHECK((empty.manifest.revision == 1 && empty.manifest.records == 0));

  node.call(Method::lease_grant, LeaseGrantRequest{600, -5});
  node.call(Method::lease_grant, LeaseGrantRequest{700, 9});
  for (const char* key : {"z", "b", "c", "a", "z"}) node.put(key, "old");
  node.call(Method::delete_range, DeleteRangeRequest{"b", "d"});
  node.put("leased", "1", 9);
  node.put("a", "new");
  node.call(Method::compact, CompactionRequest{7});
  const Exchange& exchange = node.call(Method::snapshot, Empty{});
  const SavedSnapshot saved = saved_snapshot(exchange);
  CHECK(saved.changes == std::vector<std::string>{"PUT a=old@5", "PUT z=old@6", "DELETE b@7", "DELETE c@7",
                                                  "PUT leased=1@8", "PUT a=new@9"});
  CHECK((saved.manifest.revision == 9 && saved.manifest.compacted == 7));
  CHECK(saved.leases == std::map<int64_t, int64_t>{{-5, 600}, {9, 700}});

  size_t left = saved.file.size() - 32;
  for (const std::string& message : exchange.messages) {
    const auto response = parsed<SnapshotResponse>(message);
    left -= std::min(left, response.blob.size());
    CHECK(response.remaining_bytes == left);
  }
  CHECK(parsed<SnapshotResponse>(exchange.messages.back()).blob.size() == 32);
}

TEST_CASE("a snapshot is sent as its client reads, and later writes and compactions do not change it") {
  Cluster cluster;
  Node& node = GENERATE(false, true) ? cluster.leader() : cluster.follower();
  const int64_t lease = node.grant(600);
  const std::string value(40'000, 'x');
  for (int i = 0; i < 60; ++i) node.put(fmt::format("k{:02}", i % 45), value, lease);
  node.call(Method::compact, CompactionRequest{30});
  const std::string expected = saved_snapshot(node.call(Method::snapshot, Empty{})).file;

  Exchange& slow = open_stalled_snapshot(cluster, node);
  CHECK(slow.unread < Outbox::kCallWindow + value.size());
  node.call(Method::lease_revoke, LeaseRevokeRequest{lease});
  node.call(Method::compact, CompactionRequest{node.store().revision(), true}).response<CompactionResponse>();
  node.call(Method::compact, CompactionRequest{node.put("k00", "later"), true})
      .response<CompactionResponse>();

  SECTION("to the end") {
    slow.is_stalled = false;
    cluster.run();
    CHECK((saved_snapshot(slow).file == expected));
  }
  SECTION("unless the client stalls") {
    cluster.pass(ServiceOptions{}.hold_stall_ms + 1000);
    CHECK(slow.code == GrpcCode::unavailable);
    CHECK_THAT(slow.error, Catch::Contains("compacted"));
  }
  SECTION("or cancels") {
    node.cancel(slow);
    cluster.run();
  }
  CHECK(node.service().stats().held_bytes == 0);
  CHECK(node.state().tree().data_bytes() < 1000);
  check_rebuild(node);
}

TEST_CASE("a snapshot that is requested during an election has every acknowledged write") {
  Cluster cluster;
  replica::testing::Ensemble& ensemble = cluster.ensemble();
  Node& leader = cluster.leader();
  auto& lagging = ensemble.follower();
  auto& other = ensemble.other_follower();
  Node& node = cluster.node(lagging.id().value);
  leader.put("a", "1");
  ensemble.pause(lagging);
  leader.put("b", "2");
  ensemble.pause(other);
  cluster.stop(leader);
  ensemble.resume(lagging);
  cluster.run();
  REQUIRE(node.store().revision() == 2);
  const Exchange& exchange = node.open(Method::snapshot);
  cluster.run();
  ensemble.resume(other);
  cluster.serve();
  cluster.run();
  CHECK(saved_snapshot(exchange).changes == std::vector<std::string>{"PUT a=1@2", "PUT b=2@3"});
}

TEST_CASE("a server that has lost its quorum still saves a snapshot") {
  Cluster cluster;
  Node& node = cluster.follower();
  node.put("a", "1");
  for (const auto& other : cluster.nodes()) {
    if (other.get() != &node) cluster.stop(*other);
  }
  const Exchange& exchange = node.open(Method::snapshot);
  cluster.pass(ServiceOptions{}.request_timeout_ms + 1000);
  CHECK(saved_snapshot(exchange).changes == std::vector<std::string>{"PUT a=1@2"});
}

TEST_CASE("stalled snapshots are limited in number, and make way for a new one") {
  ClusterOptions options{.voters = 1};
  options.service.hold_stall_ms = 1000;
  Cluster cluster(options);
  Node& node = cluster.leader();
  node.put("a", std::string(600'000, 'x'));
  const Exchange& first = open_stalled_snapshot(cluster, node);
  for (int i = 1; i < 16; ++i) open_stalled_snapshot(cluster, node);
  CHECK(node.call(Method::snapshot, Empty{}).failed_with(Error::too_many_requests));
  cluster.pass(1100);
  CHECK(saved_snapshot(node.call(Method::snapshot, Empty{})).keys.size() == 1);
  CHECK(first.code == GrpcCode::unavailable);
}

TEST_CASE("old versions come in the order of their revisions, however few are sorted at once") {
  const size_t window = GENERATE(1, 7, 40, 41);
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  for (int i = 0; i < 41; ++i) node.put(fmt::format("k{:02}", i * 17 % 41), "");
  HistoryReader reader(end_of(42), position_of(42), end_of(42), window);
  for (int pass = 0; pass < 2; ++pass) {
    int64_t revision = 1;
    const auto visit = [&](const etcd_snapshot::Record& record) {
      CHECK(record.revision == ++revision);
      return revision % 3 != 0;
    };
    for (Budget budget(5); !reader.read(node.store().index(), budget, visit);) budget = Budget(5);
    CHECK(revision == 42);
    reader.rewind();
  }
}

TEST_CASE("servers that agree at a revision have the same hash, wherever their sweep is") {
  Cluster cluster;
  Node& node = cluster.follower();
  CHECK(hash_at(node, 0).compact_revision == -1);
  const std::string value(100'000, 'x');
  for (int i = 0; i < 12; ++i) node.put(fmt::format("k{}", i % 8), value);
  open_stalled_snapshot(cluster, node);
  const int64_t deleted = node.call(Method::delete_range, DeleteRangeRequest{"k1", "k4"})
                              .response<DeleteRangeResponse>()
                              .header.revision;
  const int64_t last = node.put("k0", "new");
  node.call(Method::compact, CompactionRequest{deleted});
  REQUIRE(node.service().stats().held_bytes > 0);

  const HashKvResponse current = hash_at(node, 0);
  CHECK((current.hash_revision == last && current.compact_revision == deleted));
  const uint32_t earlier = hash_at(node, deleted).hash;
  CHECK(earlier != current.hash);
  node.put("k0", "newer");
  for (const auto& other : cluster.nodes()) {
    CHECK(hash_at(*other, last).hash == current.hash);
    CHECK(hash_at(*other, deleted).hash == earlier);
  }
  CHECK(node.call(Method::hash_kv, HashKvRequest{deleted - 1}).failed_with(Error::compacted));
  CHECK(node.call(Method::hash_kv, HashKvRequest{INT64_MAX}).failed_with(Error::future_revision));
}

}  // namespace paddock::etcd::testing
