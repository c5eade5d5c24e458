#include "cluster.h"
#include "server/etcd/transfer/restored_header.h"

namespace paddock::etcd::testing {
namespace {

class GrowingCluster : public Cluster {
 public:
  explicit GrowingCluster(int voters) : Cluster(options_for(voters)) { pass(500); }

  static std::string url_of(int64_t id) { return fmt::format("http://host{}:2888", id); }

  // Returns the text of the error, which is empty on success.
  template <class Message>
  std::string change(Method method, const Message& request, Node* through = nullptr) {
    const Exchange& exchange = (through != nullptr ? *through : leader()).call(method, request);
    for (int64_t ms = 0; ms < 20'000 && !exchange.is_over; ms += 100) pass(100);
    REQUIRE(exchange.is_over);
    return exchange.error;
  }
  std::string add(int64_t host, bool is_learner) {
    return change(Method::member_add, MemberAddRequest{{url_of(host)}, is_learner});
  }
  std::string promote(int64_t id) {
    return change(Method::member_promote, MemberIdRequest{static_cast<uint64_t>(id)});
  }
  std::string remove(int64_t id) {
    return change(Method::member_remove, MemberIdRequest{static_cast<uint64_t>(id)});
  }

  Node& join_and_catch_up() {
    Node& node = join();
    serve();
    pass(1000);
    return node;
  }
  size_t voters() { return leader().host().membership().voter_count(); }
  std::vector<Member> members() {
    return leader().call(Method::member_list, MemberListRequest{}).response<MemberListResponse>().members;
  }

 private:
  static ClusterOptions options_for(int voters) {
    ClusterOptions options{.voters = voters};
    zab::EngineOptions& engine = options.replica.engine;
    options.service.member_changes = engine.member_changes = engine.reconfig_enabled = true;
    engine.numbers_first_config = engine.standalone_enabled = false;
    return options;
  }
};

TEST_CASE("members: a voter that never starts stops nothing, and its id is not reused") {
  GrowingCluster cluster(1);
  REQUIRE(cluster.add(9, false).empty());
  cluster.pass(3000);
  CHECK(cluster.leader().put("a", "1") == 2);
  const Member added = cluster.members().at(1);
  CHECK((added.id == 2 && added.name.empty() && added.client_urls.empty() && !added.is_learner));
  CHECK(cluster.add(9, false) == text_of(Error::peer_urls_exist));
  CHECK(cluster.add(8, false) == text_of(Error::not_enough_started_members));
  CHECK(cluster.promote(2) == text_of(Error::member_not_learner));
  CHECK(cluster.remove(1) == text_of(Error::not_enough_started_members));
  CHECK(cluster.remove(2).empty());
  CHECK(cluster.remove(2) == text_of(Error::member_not_found));
  REQUIRE(cluster.add(9, true).empty());
  CHECK(cluster.members().at(1).id == 3);
  CHECK(cluster.add(8, true) == text_of(Error::too_many_learners));
}

TEST_CASE("members: an invalid peer URL changes nothing") {
  GrowingCluster cluster(1);
  for (const char* url : {"", "host:1", "http://host", "http://host:0", "http://host:1/", "unix://a:1",
                          "http://a\nserver.5=b:1"}) {
    CHECK(cluster.change(Method::member_add, MemberAddRequest{{url}}) == text_of(Error::invalid_member_urls));
    CHECK(cluster.change(Method::member_update, MemberUpdateRequest{1, {url}}) ==
          text_of(Error::invalid_member_urls));
  }
  CHECK(cluster.change(Method::member_add, MemberAddRequest{}) == text_of(Error::invalid_member_urls));
  CHECK(cluster.members().size() == 1);
}

TEST_CASE("members: ids keep distinct low bytes beyond 254") {
  GrowingCluster cluster(1);
  for (int64_t id = 2; id <= 254; ++id) REQUIRE((cluster.add(9, true).empty() && cluster.remove(id).empty()));
  REQUIRE(cluster.add(9, true).empty());
  CHECK(cluster.members().at(1).id == 258);
}

TEST_CASE("members: a learner gets no vote before it starts, or just after it has frozen") {
  GrowingCluster cluster(1);
  REQUIRE(cluster.add(2, true).empty());
  CHECK(cluster.promote(2) == text_of(Error::learner_not_ready));
  Node& learner = cluster.join_and_catch_up();
  CHECK(cluster.change(Method::put, PutRequest{"a", "1"}, &learner) ==
        text_of(Error::not_supported_for_learner));
  cluster.ensemble().pause(learner.member());
  CHECK(cluster.promote(2) == text_of(Error::learner_not_ready));
  CHECK(cluster.leader().put("a", "1") == 2);
  cluster.ensemble().resume(learner.member());
  CHECK(cluster.promote(2).empty());
  CHECK(cluster.voters() == 2);
  CHECK(learner.get("a") == "1");
}

TEST_CASE("members: a learner that runs at its earlier URL gets no vote") {
  GrowingCluster cluster(1);
  REQUIRE(cluster.add(2, true).empty());
  cluster.join_and_catch_up();
  REQUIRE(cluster.change(Method::member_update, MemberUpdateRequest{2, {GrowingCluster::url_of(9)}}).empty());
  CHECK(cluster.promote(2) == text_of(Error::learner_not_ready));
}

TEST_CASE("members: the next leader promotes two added voters, which serve only once they vote") {
  GrowingCluster cluster(3);
  REQUIRE((cluster.add(4, false).empty() && cluster.add(5, false).empty()));
  cluster.stop(cluster.leader());
  cluster.serve();
  for (Node* node : {&cluster.join(), &cluster.join()}) {
    CHECK(cluster.change(Method::put, PutRequest{"a", "1"}, node).empty());
    CHECK(node->host().membership().is_voter(node->member().id()));
  }
  CHECK(cluster.voters() == 5);
}

TEST_CASE("members: with a dead voter, only its removal is accepted, and it does not return") {
  GrowingCluster cluster(3);
  Node& dead = cluster.follower();
  cluster.stop(dead);
  cluster.run();
  CHECK(cluster.add(4, false) == text_of(Error::unhealthy_cluster));
  CHECK(cluster.remove(cluster.follower().id()) == text_of(Error::unhealthy_cluster));
  REQUIRE(cluster.remove(dead.id()).empty());
  CHECK(cluster.members().size() == 2);
  cluster.start(dead);
  cluster.serve();
  CHECK(dead.service().is_removed());
  CHECK(cluster.change(Method::put, PutRequest{"a", "1"}, &dead) == text_of(Error::stopped));
  CHECK(cluster.voters() == 2);
}

TEST_CASE("members: the leader of two removes itself, and the other continues alone") {
  GrowingCluster cluster(2);
  Node& removed = cluster.leader();
  Node& survivor = cluster.follower();
  REQUIRE(cluster.remove(removed.id()).empty());
  CHECK(removed.service().is_removed());
  cluster.stop(removed);
  cluster.serve();
  CHECK(survivor.put("a", "1") == 2);
}

TEST_CASE("members: a restore keeps the live roster, and a recovery drops the joining members") {
  GrowingCluster saved(1);
  GrowingCluster live(1);
  REQUIRE((saved.add(2, true).empty() && live.add(2, true).empty() && live.remove(2).empty()));
  const std::string restored =
      restored_header(saved.leader().state(), live.leader().state(), {}).value_or("");
  CHECK(decode_header(restored).value_or(Header{}).roster == live.leader().store().header().roster);
  const Roster recovered = recovered_header(saved.leader().state(), 0, {})->value_or(Header{}).roster;
  CHECK(recovered.joining.empty());
  CHECK(recovered.leaving.contains(ServerId{2}));
}

}  // namespace
}  // namespace paddock::etcd::testing
