// Requests whose work grows with the keyspace: they are sliced, paced or refused.
#include <fmt/format.h>

#include <algorithm>

#include "cluster.h"

namespace paddock::etcd::testing {
namespace {

constexpr Compare kAllKeysExist{.result = CompareResult::greater, .key = "k", .range_end = "l"};

ClusterOptions with_small_slices(int voters) {
  ClusterOptions options{.voters = voters};
  options.service.slice_units = 32;
  return options;
}

// Puts "k0000", "k0001" and so on.
std::vector<std::string> fill_keys(Cluster& cluster, Node& node, int count, int64_t lease = 0) {
  std::vector<std::string> keys;
  keys.reserve(static_cast<size_t>(count));
  for (int i = 0; i < count; ++i) {
    node.open(Method::put, encode(PutRequest{keys.emplace_back(fmt::format("k{:04}", i)), "v", lease}));
  }
  cluster.run();
  return keys;
}

// Requires: the node is lazy.
int slices_until_over(Cluster& cluster, Node& node, const Exchange& exchange) {
  int slices = 0;
  for (cluster.run(); !exchange.is_over && slices < 10'000; cluster.run(), ++slices) node.work();
  return slices;
}

}  // namespace

TEST_CASE("the range comparisons of a read are evaluated in slices, at one revision") {
  Cluster cluster(with_small_slices(1));
  Node& node = cluster.leader();
  fill_keys(cluster, node, 200);
  const int64_t revision = node.store().revision();
  const RequestOp get_last{RangeRequest{"k0199"}};
  const Compare all_are_old{.result = CompareResult::less,
                            .target = CompareTarget::mod,
                            .key = "k",
                            .mod_revision = revision,
                            .range_end = "l"};
  const TxnRequest request{{kAllKeysExist}, {{TxnRequest{{kAllKeysExist, all_are_old}, {}, {get_last}}}}, {}};
  node.is_lazy = true;
  const Exchange& read = node.call(Method::txn, request);
  REQUIRE_FALSE(read.is_over);
  node.call(Method::delete_range, DeleteRangeRequest{"k0199"}).response<DeleteRangeResponse>();
  CHECK(slices_until_over(cluster, node, read) > 30);

  const auto response = read.response<TxnResponse>();
  CHECK(response.header.revision == revision);
  CHECK(response.succeeded);
  const auto& nested = std::get<TxnResponse>(response.responses.at(0).response);
  CHECK_FALSE(nested.succeeded);
  CHECK(std::get<RangeResponse>(nested.responses.at(0).response).count == 1);
}

TEST_CASE("a write is refused if its comparisons together visit too many keys") {
  ClusterOptions options;
  options.service.max_compared_keys = 100;
  Cluster cluster(options);
  Node& node = cluster.follower();
  fill_keys(cluster, node, 50);
  const RequestOp put{PutRequest{"a", "v"}};
  const RequestOp nested{TxnRequest{{kAllKeysExist}, {}, {}}};
  CHECK(node.call(Method::txn, TxnRequest{{kAllKeysExist}, {put, nested, nested}, {}})
            .failed_with(Error::request_too_large));
  CHECK_FALSE(node.get("a"));
  CHECK(node.call(Method::txn, TxnRequest{{kAllKeysExist}, {put, nested}, {nested}})
            .response<TxnResponse>()
            .succeeded);
}

TEST_CASE("nesting does not multiply the limit on operations without bound") {
  Cluster cluster({.voters = 1});
  const auto repeated = [](const RequestOp& op) {
    return TxnRequest{{}, std::vector<RequestOp>(24, op), {}};
  };
  const TxnRequest two_levels = repeated({repeated({RangeRequest{"a"}})});
  CHECK(cluster.leader().call(Method::txn, two_levels).response<TxnResponse>().succeeded);
  CHECK(cluster.leader().call(Method::txn, repeated({two_levels})).failed_with(Error::too_many_ops));
}

TEST_CASE("the leader spreads writes that scan many keys over time, and serves other writes meanwhile") {
  Cluster cluster(with_small_slices(3));
  Node& node = cluster.follower();
  fill_keys(cluster, node, 500);
  const std::string request = encode(TxnRequest{{kAllKeysExist}, {{PutRequest{"a", "v"}}}, {}});
  std::vector<const Exchange*> scans;
  while (scans.size() < 20) scans.push_back(&node.open(Method::txn, request));
  cluster.run();
  CHECK(std::ranges::count(scans, true, &Exchange::is_over) == 2);
  node.put("b", "v");
  cluster.pass(2000);
  for (const Exchange* scan : scans) CHECK(scan->response<TxnResponse>().succeeded);
  CHECK(node.call(Method::range, RangeRequest{"a"}).response<RangeResponse>().kvs.at(0).version == 20);
}

TEST_CASE("large leases that end together all expire") {
  ClusterOptions options = with_small_slices(1);
  options.service.slice_units = 4;
  Cluster cluster(options);
  Node& node = cluster.leader();
  for (int i = 0; i < 20; ++i) {
    const int64_t lease = node.grant(2);
    for (int k = 0; k < 20; ++k)
      node.open(Method::put, encode(PutRequest{fmt::format("{}/{}", i, k), "", lease}));
  }
  cluster.pass(10'000);
  CHECK(node.store().index().keys().live() == 0);
}

TEST_CASE("the keys of a large lease are listed in slices, as they were at the request") {
  Cluster cluster(with_small_slices(1));
  Node& node = cluster.leader();
  const int64_t lease = node.grant(100);
  std::vector<std::string> keys = fill_keys(cluster, node, 300, lease);
  for (const char letter : {'x', 'y', 'z'}) node.put(keys.emplace_back(200'000, letter), "", lease);
  node.put("k0000", "no lease");
  node.call(Method::delete_range, DeleteRangeRequest{"k0001"});
  keys.erase(keys.begin(), keys.begin() + 2);

  node.is_lazy = true;
  const Exchange& listing = node.call(Method::lease_time_to_live, LeaseTimeToLiveRequest{lease, true});
  node.put("k0299", "no lease");
  node.put("later", "", lease);
  CHECK(slices_until_over(cluster, node, listing) > 10);
  const auto response = listing.response<LeaseTimeToLiveResponse>();
  CHECK(response.granted_ttl == 100);
  CHECK(std::ranges::equal(response.keys, keys));
}

TEST_CASE("many leases are listed in slices, in the order of their deadlines") {
  Cluster cluster(with_small_slices(1));
  Node& node = cluster.leader();
  for (int id = 1; id <= 200; ++id) node.open(Method::lease_grant, encode(LeaseGrantRequest{1000 - id, id}));
  cluster.run();
  node.is_lazy = true;
  const Exchange& listing = node.open(Method::lease_leases);
  CHECK(slices_until_over(cluster, node, listing) > 10);
  const auto leases = listing.response<LeaseLeasesResponse>().leases;
  CHECK(leases.size() == 200);
  CHECK(std::ranges::is_sorted(leases, std::greater<>(), &LeaseStatus::id));
}

TEST_CASE("an election among many keys finds its leader in slices") {
  Cluster cluster(with_small_slices(1));
  Node& node = cluster.leader();
  for (int i = 300; i > 0; --i) node.open(Method::put, encode(PutRequest{fmt::format("e/{}", i), "v"}));
  cluster.run();
  node.is_lazy = true;
  const Exchange& leader = node.open(Method::leader, encode(LeaderRequest{"e"}));
  CHECK(slices_until_over(cluster, node, leader) > 10);
  const std::string& response = leader.messages.at(0);
  CHECK(response.find("e/300") != std::string::npos);
}

TEST_CASE("a deletion of many keys wakes the lock and the observer that wait for one of them") {
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  fill_keys(cluster, node, 20);
  node.put("k0005/first", "holder");
  const Exchange& lock = node.open(Method::lock, encode(LockRequest{"k0005", node.grant(100)}));
  const Exchange& observer = node.call(Method::observe, LeaderRequest{"k0005"});
  CHECK_FALSE(lock.is_over);
  CHECK(observer.messages.size() == 1);
  node.put("k0005/z", "last");
  node.call(Method::delete_range, DeleteRangeRequest{"k0005/z", "l"});
  CHECK_FALSE(lock.is_over);
  const int64_t lease = node.grant(100);
  for (const char* key : {"a", "b", "c", "k0005/first", "z"}) node.put(key, "", lease);
  const size_t seen = observer.messages.size();
  node.call(Method::lease_revoke, LeaseRevokeRequest{lease});
  CHECK((lock.is_over && lock.code == GrpcCode::ok));
  CHECK(observer.messages.size() == seen + 1);
}

}  // namespace paddock::etcd::testing
