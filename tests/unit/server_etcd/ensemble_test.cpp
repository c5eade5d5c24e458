// The service in an ensemble: elections, other versions, damage, and what operators see.
#include "cluster.h"
#include "server/etcd/auth/auth_store.h"

namespace paddock::etcd::testing {

TEST_CASE("a write gets its true answer, whenever the leader dies") {
  const size_t packets = GENERATE(range(size_t{1}, size_t{6}));
  Cluster cluster;
  Node& node = cluster.follower();
  Node& leader = cluster.leader();
  const Exchange& watch = node.watch({"a"});
  const Exchange& put = node.open(Method::put, encode(PutRequest{"a", "1"}));
  const Exchange& read = node.open(Method::range, encode(RangeRequest{"b"}));
  cluster.run(packets);
  cluster.stop(leader);
  cluster.serve();
  CHECK(put.response<PutResponse>().header.revision == 2);
  CHECK(read.response<RangeResponse>().count == 0);
  CHECK(events_of(watch) == std::vector<std::string>{"PUT a=1@2"});
}

TEST_CASE("calls that require a leader are accepted during a short election") {
  Cluster cluster;
  Node& node = cluster.follower();
  cluster.stop(cluster.leader());
  node.member().step();
  REQUIRE_FALSE(node.member().replica().serving());
  const Exchange& watch = node.open(Method::watch, {}, true);
  node.send(watch, encode(WatchRequest{WatchCreateRequest{"a"}}));
  const Exchange& put = node.open(Method::put, encode(PutRequest{"a", "1"}), true);
  cluster.serve();
  cluster.pass(4000);
  CHECK(put.response<PutResponse>().header.revision == 2);
  CHECK_FALSE(watch.is_over);
  CHECK(events_of(watch) == std::vector<std::string>{"PUT a=1@2"});
}

TEST_CASE("a watcher is checked again when an import enables authentication") {
  using Kind = znode::ReservedChange::Kind;
  Cluster cluster;
  Node& node = cluster.follower();
  const Exchange& watch = node.watch({"secret"});
  Header header = node.store().header();
  const Paths paths(++header.generation);
  const std::vector<std::pair<std::string, std::string>> imported{
      {paths.generation(), ""},
      {paths.log(), ""},
      {paths.bucket(0), ""},
      {paths.change(position_of(2)), encode(KeyValue{"secret", 2, 2, 1, "hidden"})},
      {paths.auth(), ""},
      {paths.auth() + '/' + std::string(kSettingsNodeName),
       encode_auth_settings({true, 1, std::string(32, 's')})}};
  const std::string data = encode_header(header);
  for (const auto& [path, content] : imported)
    cluster.forged_changes.push_back({Kind::create, path, content});
  cluster.forged_changes.push_back({Kind::set_data, znode::kReservedRoot, data});
  node.call(Method::put, PutRequest{"b"});
  REQUIRE(node.store().revision() == 2);
  REQUIRE(watch.messages.size() == 1);
  CHECK(parsed<WatchResponse>(watch.messages.front()).cancel_reason == rpc_text_of(Error::user_empty));
}

TEST_CASE("without a leader, calls wait, time out or fail as their clients ask") {
  Cluster cluster;
  Node& node = cluster.follower();
  node.put("a", "1");
  const Exchange& patient = node.watch({"a"});
  const Exchange& demanding = node.open(Method::watch, {}, true);
  for (const auto& other : cluster.nodes()) {
    if (other.get() != &node) cluster.stop(*other);
  }
  cluster.run();
  const Exchange& put = node.open(Method::put, encode(PutRequest{"a", "2"}));
  const Exchange& read = node.open(Method::range, encode(RangeRequest{"a"}));
  const Exchange& urgent = node.open(Method::range, encode(RangeRequest{"a"}), true);
  CHECK(node.call(Method::range, RangeRequest{.key = "a", .serializable = true})
            .response<RangeResponse>()
            .count == 1);
  CHECK(node.call(Method::status, Empty{}).response<StatusResponse>().errors ==
        std::vector<std::string>{"etcdserver: no leader"});
  CHECK(node.call(Method::probe, ProbeRequest{}).failed_with(Error::no_leader));
  CHECK_FALSE(urgent.is_over);
  cluster.pass(1600);
  CHECK(urgent.failed_with(Error::no_leader));
  const Exchange& late = node.open(Method::watch, {}, true);
  cluster.run();
  CHECK(late.failed_with(Error::no_leader));
  cluster.pass(900);
  CHECK_FALSE(demanding.is_over);
  cluster.pass(4000);
  CHECK(demanding.failed_with(Error::no_leader));
  CHECK_FALSE((put.is_over || read.is_over));
  cluster.pass(600);
  CHECK((put.failed_with(Error::timeout) && read.failed_with(Error::timeout)));
  CHECK_FALSE(patient.is_over);

  for (const auto& other : cluster.nodes()) {
    if (!other->is_up()) cluster.start(*other);
  }
  cluster.serve();
  CHECK(node.get("a") == "1");
  CHECK(node.service().is_idle());
}

TEST_CASE(
    "under an earlier leader, writes fail with a clear message, and reads and ZooKeeper's clients go on") {
  Cluster cluster({.attaches = false});
  Node& node = cluster.follower();
  cluster.attach(node);
  cluster.pass(200);
  const Exchange& put = node.call(Method::put, PutRequest{"a", "1"});
  CHECK(put.code == GrpcCode::unavailable);
  CHECK_THAT(put.error, Catch::Contains("earlier version of Paddock"));
  CHECK(node.call(Method::lease_time_to_live, LeaseTimeToLiveRequest{1}).error == put.error);
  CHECK_FALSE(node.get("a"));
  CHECK(node.service().stats().is_leader_unsupported);
  replica::testing::Client client = node.member().client();
  client.create("/a");
  cluster.run();
  CHECK(client.heard() == replica::testing::Heard{"1 ok"});
}

TEST_CASE("without a port the service writes nothing") {
  Cluster cluster({.service = {}});
  cluster.pass(1000);
  CHECK(cluster.leader().state().last_applied().counter() == 0);
}

TEST_CASE("a client's znode at the reserved path stops the service until it is deleted") {
  Cluster cluster({.attaches = false});
  Node& node = cluster.follower();
  replica::testing::Client client = node.member().client();
  client.create("/paddock-etcd");
  cluster.run();
  for (const auto& each : cluster.nodes()) cluster.attach(*each);
  cluster.pass(200);
  CHECK_THAT(node.call(Method::put, PutRequest{"a"}).error,
             Catch::Contains("a ZooKeeper client has created"));
  client.remove("/paddock-etcd");
  cluster.pass(300);
  CHECK(node.put("a", "1") == 2);
}

TEST_CASE("a malformed znode stops the etcd service and not the server") {
  Cluster cluster;
  Node& node = cluster.follower();
  node.put("a", "1");
  const Exchange& watch = node.watch({"a"});
  const std::string path = node.store().paths().change(position_of(2));
  cluster.forged_changes = {{znode::ReservedChange::Kind::set_data, path, "\x0a\x7f"}};
  node.call(Method::put, PutRequest{"b"});
  cluster.pass(100);
  CHECK_THAT(node.call(Method::range, RangeRequest{"a"}).error, Catch::Contains(path));
  CHECK(watch.code == GrpcCode::unavailable);
  CHECK(node.call(Method::status, Empty{}).response<StatusResponse>().errors.size() == 1);
  CHECK(node.member().replica().serving());
}

TEST_CASE("a raised revision floor cancels the watchers as compacted") {
  Cluster cluster;
  Node& node = cluster.follower();
  node.put("a", "1");
  const Exchange& watch = node.watch({"a"});
  Header header = node.store().header();
  header.revision_floor = header.compact_revision = 1'000'000'000;
  const std::string data = encode_header(header);
  cluster.forged_changes = {{znode::ReservedChange::Kind::set_data, znode::kReservedRoot, data}};
  node.call(Method::put, PutRequest{"b"});
  REQUIRE(watch.messages.size() == 1);
  CHECK(parsed<WatchResponse>(watch.messages.front()).compact_revision == 1'000'000'000);
  CHECK(node.get("a") == "1");
  CHECK(node.put("a", "2") == 1'000'000'001);
}

TEST_CASE("every server lists all members with their client URLs, and reports the same cluster") {
  Cluster cluster({.observers = 1});
  const uint64_t cluster_id = cluster.leader().store().header().cluster_id;
  for (const auto& node : cluster.nodes()) {
    const auto list = node->call(Method::member_list, MemberListRequest{}).response<MemberListResponse>();
    CHECK(list.header.cluster_id == cluster_id);
    REQUIRE(list.members.size() == 4);
    CHECK(list.members[1].client_urls == std::vector<std::string>{"http://host2:2379"});
    CHECK(list.members[3].is_learner);
    const auto status = node->call(Method::status, Empty{}).response<StatusResponse>();
    CHECK(status.leader == static_cast<uint64_t>(cluster.leader().id()));
    CHECK(status.errors.empty());
  }
  cluster.node(4).call(Method::defragment, Empty{}).response<HeaderResponse>();
  const Exchange& removal = cluster.node(4).call(Method::member_remove, Empty{});
  CHECK(removal.code == GrpcCode::unimplemented);
  CHECK_THAT(removal.error, Catch::Contains("paddock reconfig"));
}

TEST_CASE("every server lists the name and all client URLs that a member has announced") {
  Cluster cluster({.service = {.enabled = true,
                               .client_url = {},
                               .further_client_urls = {"https://other:2379"},
                               .name = "configured",
                               .secure_random = {}}});
  const auto list =
      cluster.leader().call(Method::member_list, MemberListRequest{}).response<MemberListResponse>();
  for (const Member& member : list.members) {
    CHECK(member.name == "configured");
    CHECK(member.client_urls ==
          std::vector<std::string>{fmt::format("http://host{}:2379", member.id), "https://other:2379"});
  }
  CHECK(list.members.size() == 3);
}

TEST_CASE("a rate limit delays etcd's calls and rejects none") {
  Cluster cluster;
  Node& node = cluster.follower();
  node.member().replica().activity().limits.add({insight::Limit::Of::subtree, "/paddock-etcd/slow", 4},
                                                "test", cluster.ensemble().now().monotonic);
  const Exchange* last = nullptr;
  for (int i = 0; i < 40; ++i) last = &node.open(Method::put, encode(PutRequest{"/slow/a"}));
  // The transport needs an output to let the next large request in.
  Exchange& large = node.open(Method::put, encode(PutRequest{"/slow/b", std::string(100'000, 'x')}));
  large.is_paused = true;
  CHECK(node.put("/fast", "1") < 10);
  CHECK_FALSE(large.is_paused);
  node.cancel(large);
  cluster.pass(8000);
  CHECK_FALSE(last->is_over);
  cluster.pass(6000);
  CHECK(last->response<PutResponse>().header.revision == 42);
}

}  // namespace paddock::etcd::testing
