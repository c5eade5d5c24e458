#include "server/discovery/feed.h"

#include <catch2/catch.hpp>
#include <random>

#include "changes.h"

namespace paddock::catalog {
namespace {

using txn::OpCode;

// A tree that the test changes, with a feed and a catalog behind it.
class FeedScene final : public replica::FrontEndHost {
 public:
  FeedScene() {
    feed.attached(*this);
    feed.state_ready({});
    deliver();
  }

  void commit(OpCode type, txn::TxnBody body, int64_t session = 1) {
    const txn::Txn txn{
        {session, 0, state_.last_applied().value + 1, 0, static_cast<int32_t>(type)}, std::move(body), {}};
    feed.before(txn, 0, {});
    state_.apply(txn);
    feed.applied(txn, 0, {});
  }
  void create(const std::string& path, const std::string& data = "", int64_t owner = 0) {
    commit(OpCode::create, txn::CreateTxn{path, data, acl(true), owner != 0, -1}, owner);
  }
  bool deliver() {
    const auto batch = feed.take_batch();
    if (batch) catalog.apply(*batch);
    return batch && batch->read_confirmed;
  }
  Catalog after_restart() {
    Feed started({"/services"}, [] { return false; });
    started.attached(*this);
    started.state_ready({});
    Catalog loaded;
    loaded.apply(started.take_batch().value());
    return loaded;
  }
  static znode::AclView acl(bool is_readable) {
    znode::AclView list;
    list.items.push_back({is_readable ? client::kPermAll : client::kPermAdmin, {"world", "anyone"}});
    return list;
  }

  const znode::State& state() const override { return state_; }
  const zab::Membership& membership() const override { return membership_; }
  const replica::ServerState& server() const override { return server_; }
  uint64_t start_read_round() override { return 7; }
  bool is_reconfiguring() const override { return false; }
  std::vector<replica::ConnectedServer> connected_servers() const override { return {}; }
  bool transfer_leadership(ServerId, Instant) override { return false; }
  replica::Ticket submit(std::string, replica::OnFailover) override { return 0; }
  size_t max_request_bytes() const override { return 0; }
  size_t pending_bytes() const override { return 0; }
  replica::Ticket ask_leader(std::string) override { return ++questions; }
  bool withdraw(replica::Ticket) override { return false; }
  bool admit(const replica::RequestInfo&, bool, Now) override { return true; }
  void observe(const replica::RequestInfo&, Now) override {}
  bool is_audited() const override { return false; }
  void audit(replica::AuditRecord) override {}

  void follow_leader(bool can_submit) {
    membership_ = zab::membership_of_one(ServerId{1});
    server_.has_leader = true;
    server_.can_submit = can_submit;
  }
  std::optional<Instant> current_after_tick(Instant time) {
    feed.tick({time, {}});
    return feed.take_batch().value_or(UpdateBatch()).current_at;
  }

  // This server becomes number 1 of three.
  void elect(int64_t leader, bool can_submit = true) {
    for (const int64_t id : {1, 2, 3}) {
      zab::Member& member = membership_.members[ServerId{id}];
      member.quorum.resize(1);
      member.quorum[0].host = std::to_string(id);
    }
    server_ = {ServerId{1}, ServerId{leader}, server_.epoch + 1, true, leader == 1, can_submit};
    feed.server_changed({});
  }
  std::string dead_voters() {
    ensemble_ = feed.take_batch().value_or(UpdateBatch()).ensemble.value_or(ensemble_);
    std::string hosts;
    for (const ServerAddress& voter : ensemble_.voters) hosts += voter.is_dead ? voter.host : "";
    return hosts;
  }

  replica::Ticket questions = 0;
  bool is_backlogged = false;
  Feed feed{{"/services"}, [this] { return is_backlogged; }};
  Catalog catalog;

 private:
  znode::State state_{znode::Options()};
  zab::Membership membership_;
  replica::ServerState server_;
  EnsembleInfo ensemble_;
};

std::string content_of(const Catalog& catalog, const std::string& key) {
  std::string text;
  if (!catalog.services().contains(key)) return text;
  for (const InstancePtr& one : catalog.services().at(key)->instances)
    text += fmt::format("{}={},{} ", one->id, one->record.address, one->record.healthy);
  return text;
}

void random_transaction(FeedScene& scene, std::mt19937& random) {
  const znode::Tree& tree = scene.state().tree();
  const bool is_copy = random() % 3 == 0;
  std::string path = is_copy ? "/services-known/instances" : "/services";
  const size_t directory_size = path.size() + 2;
  const unsigned depth = std::min<unsigned>(random() % 6, 2);
  for (unsigned level = 0; level < depth && tree.find(path) != znode::kNoNode; ++level)
    path += random() % 2 == 0 ? "/a" : "/b";
  const std::string data = random() % 5 == 0
                               ? "broken"
                               : instance_text(std::to_string(random() % 2), is_copy             ? kOfAgent
                                                                             : random() % 2 == 0 ? ""
                                                                                                 : kDisabled);
  const znode::NodeIndex node = tree.find(path);
  const unsigned choice = random() % 10;
  if (node == znode::kNoNode) {
    scene.create(path, data, path.size() > directory_size && choice < 5 ? 5 : 0);
  } else if (choice == 0) {
    scene.commit(OpCode::close_session, txn::BareCloseSessionTxn{}, 5);
    scene.commit(OpCode::create_session, txn::CreateSessionTxn{1000}, 5);
  } else if (choice < 3) {
    scene.commit(OpCode::set_acl,
                 txn::SetAclTxn{path, FeedScene::acl(random() % 4 != 0), tree.persisted(node).aversion + 1});
  } else if (choice < 7 && tree.child_count(node) == 0) {
    scene.commit(OpCode::remove, txn::DeleteTxn{path});
  } else {
    scene.commit(OpCode::set_data, txn::SetDataTxn{path, data, tree.persisted(node).version + 1});
  }
}

}  // namespace

TEST_CASE("a catalog that follows transactions equals one that is loaded, and its indexes are consistent") {
  std::mt19937 random(GENERATE(1, 2, 3));
  FeedScene scene;
  scene.commit(OpCode::create_session, txn::CreateSessionTxn{1000}, 5);
  scene.create("/services-known");
  std::string content;
  int64_t index = 0, changes = 0;
  for (int step = 0; step < 2000; ++step) {
    random_transaction(scene, random);
    scene.deliver();
    const Catalog loaded = scene.after_restart();
    const std::string now = content_of(scene.catalog, "a");
    REQUIRE(now == content_of(loaded, "a"));
    REQUIRE(scene.catalog.index_of("a") >= index + (now != content ? 1 : 0));
    REQUIRE(loaded.index_of("a") >= scene.catalog.index_of("a"));
    REQUIRE(loaded.index_of_all() >= scene.catalog.index_of_all());
    REQUIRE(loaded.index_of_all() <= scene.state().last_applied().value);
    changes += now != content;
    content = now;
    index = scene.catalog.index_of("a");
  }
  CHECK(changes > 10);
}

TEST_CASE("znodes beside the base path and below an instance are ignored") {
  FeedScene scene;
  for (const char* path : {"/services", "/services/a", "/services/a/1"}) scene.create(path, instance_text());
  scene.deliver();
  for (const char* path : {"/services2", "/services2/a", "/services/a/1/x"})
    scene.create(path, instance_text());
  CHECK_FALSE(scene.feed.take_batch().has_value());
}

TEST_CASE("a backlogged catalog gets a snapshot instead of the changes, and no read is confirmed before") {
  FeedScene scene;
  scene.is_backlogged = true;
  for (const char* path : {"/services", "/services/a", "/services/a/1"}) scene.create(path, instance_text());
  scene.feed.start_read();
  scene.feed.read_round_done(7, {});
  scene.feed.tick({});
  CHECK_FALSE(scene.deliver());
  CHECK(scene.catalog.services().empty());
  scene.is_backlogged = false;
  scene.feed.tick({});
  CHECK(scene.deliver());
  CHECK(scene.catalog.counts().passing == 1);
}

TEST_CASE("a read is confirmed only by its own round, and only with the state") {
  FeedScene scene;
  scene.feed.start_read();
  scene.feed.read_round_done(6, {});
  CHECK_FALSE(scene.deliver());
  scene.feed.state_lost({});
  scene.feed.read_round_done(7, {});
  CHECK_FALSE(scene.deliver());
  scene.feed.state_ready({});
  CHECK(scene.deliver());
}

TEST_CASE("the catalog is current as of the start of a read that a quorum has confirmed") {
  FeedScene scene;
  const auto second = [](int64_t number) { return Instant().plus_ms(1000 * number); };
  CHECK_FALSE(scene.current_after_tick(second(1)));
  scene.follow_leader(false);
  CHECK(scene.current_after_tick(second(2)) == second(2));
  scene.follow_leader(true);
  CHECK_FALSE(scene.current_after_tick(second(3)));
  CHECK_FALSE(scene.current_after_tick(second(4)));
  scene.feed.read_round_done(7, {second(5), {}});
  CHECK(scene.feed.take_batch().value().current_at == second(3));
}

TEST_CASE("a leader reports a voter as dead after ten silent samples, and not after its own pause") {
  FeedScene scene;
  std::map<ServerId, int64_t> pings = {{ServerId{2}, 5}};
  VoterMonitor monitor([&] { return pings; });
  monitor.attached(scene);
  scene.elect(1);
  Instant time;
  const auto after = [&](int samples, int64_t step_ms = VoterMonitor::kSampleEveryMs) {
    for (int i = 0; i < samples; ++i) {
      time = time.plus_ms(step_ms);
      monitor.tick({time, {}});
    }
    return monitor.answer(VoterMonitor::kQuestion, {});
  };
  CHECK(after(2, 60'000) == "1=up,2=up");
  CHECK(after(7) == "1=up,2=up");
  CHECK(after(2) == "1=up,2=down,3=down");
  ++pings[ServerId{2}];
  CHECK(after(1) == "1=up,2=up,3=down");
  scene.elect(1);
  CHECK(after(0) == "1=up");
  CHECK(after(1) == "1=up,2=up");
}

TEST_CASE("a dead voter stays dead through an election, unless the new leader cannot report its return") {
  FeedScene scene;
  scene.elect(2);
  for (const int64_t ms : {0, 60'000}) scene.feed.tick({Instant().plus_ms(ms), {}});
  CHECK(scene.questions == 1);
  scene.feed.answered(1, "2=up,1=down,3=down", {});
  CHECK(scene.dead_voters() == "3");
  scene.elect(2);
  scene.feed.answered(2, "2=up", {});
  CHECK(scene.dead_voters() == "3");
  SECTION("it returns") {
    scene.feed.answered(3, "2=up,3=up", {});
  }
  SECTION("it leads") {
    scene.elect(3);
  }
  SECTION("an earlier release leads") {
    scene.feed.answered(3, std::nullopt, {});
  }
  SECTION("Apache ZooKeeper leads") {
    scene.elect(2, false);
  }
  CHECK(scene.dead_voters().empty());
}

}  // namespace paddock::catalog
