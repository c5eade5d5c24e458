// A snapshot that one server was given reaches the whole ensemble, whoever dies meanwhile.
#include <catch2/catch.hpp>
#include <memory>

#include "ensemble.h"
#include "server/replica/restore/restore_plan.h"
#include "server/replica/restore/restore_step.h"
#include "server/replica/incoming_state.h"

namespace paddock::replica {
using namespace testing;

namespace {

std::unique_ptr<znode::State> copy_of(const znode::State& state) {
  IncomingState incoming(state.options(), state.last_applied());
  REQUIRE(incoming.feed(image_of(state), true).ok());
  auto copy = std::make_unique<znode::State>(state.options());
  copy->swap(incoming.state());
  return copy;
}

bool holds(const znode::State& live, const znode::State& wanted) {
  RestorePlan plan(wanted, live);
  return plan.compare(SIZE_MAX) == RestorePlan::Verdict::same;
}

// Three servers with some nodes; a copy of their tree; and then other nodes instead.
struct Restoring {
  explicit Restoring(int observers = 0) : ensemble(3, observers) {
    Client client = ensemble.leader().client();
    client.create("/kept", 0, "data");
    for (int i = 0; i < 3000; ++i) client.create("/kept/" + std::to_string(i));
    client.create("/seq-", 2);
    client.create("/locked", 1);
    client.set("/kept", "newer");
    ensemble.run();
    snapshot = copy_of(ensemble.leader().replica().state());
    newest = snapshot->last_applied();
    client.set("/kept", "too new");
    client.remove("/kept/7");
    client.create("/late");
    ensemble.run();
  }
  // A restore begins with this, and it takes time. A test that moves single packets does it beforehand.
  void skip_epoch() {
    ensemble.leader().replica().engine().skip_epochs(newest.epoch());
    ensemble.pass(500);
  }
  void begin(Member& through) { REQUIRE(through.replica().restore(copy_of(*snapshot), newest)); }
  void check_all() {
    for (const int64_t id : {1, 2, 3}) {
      INFO("server " << id);
      Member& member = ensemble.server(id);
      if (!member.is_up()) continue;
      CHECK(holds(member.replica().state(), *snapshot));
      CHECK_FALSE(member.replica().status(ensemble.now()).restoring);
      CHECK(member.checksum() == ensemble.leader().checksum());
      CHECK(member.replica().state().digest_mismatches() == 0);
    }
    Client client = ensemble.follower().client();
    client.get("/kept/7");
    client.exists("/late");
    client.exists("/locked");
    client.create("/seq-", 2);
    client.create("/works");
    ensemble.run();
    CHECK(client.heard() == Heard{"1 ok", "2 -101", "3 -101", "4 ok", "5 ok"});
  }
  Restored outcome(Member& through) {
    for (int i = 0; i < 1000; ++i) {
      if (auto restored = through.restored()) return std::move(*restored);
      ensemble.pass(50);
    }
    FAIL("the restore does not end");
    return {};
  }

  Ensemble ensemble;
  std::unique_ptr<znode::State> snapshot;
  Zxid newest;
};

}  // namespace

TEST_CASE("a snapshot that is restored through one server is there on all") {
  Restoring test;
  const bool through_leader = GENERATE(true, false);
  Member& through = through_leader ? test.ensemble.leader() : test.ensemble.follower();
  Client before = test.ensemble.other_follower().client();
  const Zxid old = test.ensemble.leader().replica().state().last_applied();
  test.begin(through);
  CHECK_FALSE(through.replica().restore(copy_of(*test.snapshot), test.newest));
  const Restored restored = test.outcome(through);
  CHECK(restored.fault.empty());
  CHECK(restored.zxid > old);
  CHECK(before.heard() == Heard{"closed"});
  Client back = test.ensemble.follower().come(again(before));
  CHECK(back.heard() == Heard{"refused", "closed"});
  SECTION("again through another one it changes nothing, and ends no session") {
    Client client = test.ensemble.leader().client();
    Member& next = test.ensemble.other_follower();
    test.begin(next);
    CHECK(test.outcome(next).fault.empty());
    client.exists("/kept");
    CHECK(client.heard() == Heard{"1 ok"});
  }
  test.check_all();
}

TEST_CASE("an observer can be given the snapshot, too") {
  Restoring test(1);
  Member& observer = test.ensemble.server(4);
  test.begin(observer);
  CHECK(test.outcome(observer).fault.empty());
  CHECK(holds(observer.replica().state(), *test.snapshot));
  test.check_all();
}

TEST_CASE("clients who have seen more than the snapshot's ensemble did are let in") {
  Restoring test;
  test.newest = Zxid::of(40, 5);
  test.begin(test.ensemble.follower());
  CHECK(test.outcome(test.ensemble.follower()).zxid.epoch() > 41);
  client::ConnectRequest request = new_session();
  request.last_zxid_seen = Zxid::of(41, 1000).value;
  Client ahead = test.ensemble.follower().come(request);
  CHECK(ahead.heard() == Heard{"session"});
  test.check_all();
}

TEST_CASE("a snapshot that names epochs which no ensemble reaches is refused") {
  Restoring test;
  test.newest = Zxid::of(0x7ffffff0, 1);
  const znode::StateChecksum before = test.ensemble.leader().checksum();
  test.begin(test.ensemble.leader());
  CHECK(test.outcome(test.ensemble.leader()).fault.find("epoch") != std::string::npos);
  CHECK(test.ensemble.follower().checksum() == before);
}

TEST_CASE("a restore that is interrupted shows nobody half of it") {
  Restoring test;
  test.skip_epoch();
  Ensemble& ensemble = test.ensemble;
  Member& through = ensemble.follower();
  Member& other = ensemble.other_follower();
  Member& leader = ensemble.leader();
  test.begin(through);
  const auto is_half_done = [&] {
    const znode::State& state = other.replica().state();
    return other.replica().status(ensemble.now()).restoring && state.tree().node_count() > 100 &&
           state.tree().find("/late") == znode::kNoNode;
  };
  for (int i = 0; i < 1'000'000 && !is_half_done(); ++i) ensemble.run(1);
  REQUIRE(is_half_done());
  CHECK_FALSE(other.replica().status(ensemble.now()).serving);

  SECTION("the leader dies: the next one goes on with it") {
    ensemble.stop(leader);
    ensemble.serve();
    CHECK(test.outcome(through).fault.empty());
    ensemble.start(leader);
  }
  SECTION("the server that was given the snapshot dies: nobody serves before one is restored") {
    ensemble.stop(through);
    ensemble.pass(20'000);
    Client client = other.connection();
    client.ask_session(new_session());
    ensemble.run();
    CHECK(client.heard() == Heard{"closed"});
    CHECK(other.replica().status(ensemble.now()).outlook.find("restore") != std::string::npos);
    test.begin(other);
    CHECK(test.outcome(other).fault.empty());
    ensemble.start(through);
  }
  SECTION("all die") {
    for (Member* member : {&leader, &through, &other}) ensemble.stop(*member);
    for (Member* member : {&leader, &through, &other}) ensemble.start(*member);
    ensemble.serve();
    CHECK_FALSE(ensemble.leader().replica().status(ensemble.now()).serving);
    test.begin(ensemble.leader());
    CHECK(test.outcome(ensemble.leader()).fault.empty());
  }
  ensemble.serve();
  test.check_all();
}

TEST_CASE("a restore without the reserved subtree does not complete one that was replacing it") {
  Restoring test;
  test.skip_epoch();
  const auto reserve = [&](const std::string& path) {
    const txn::TxnHeader header{0, 0, test.snapshot->last_applied().next().value, 5,
                                static_cast<int32_t>(client::OpCode::create)};
    test.snapshot->apply({header, txn::CreateTxn{path, "saved", znode::reserved_acl()}, {}});
  };
  reserve("/paddock-etcd");
  for (int i = 0; i < 3000; ++i) reserve("/paddock-etcd/" + std::to_string(i));
  const RestoreOptions whole{
      [](const znode::State&, const znode::State&) { return std::optional<std::string>("raised"); }};
  Member& through = test.ensemble.follower();
  Member& other = test.ensemble.other_follower();
  const auto is_partial = [&] { return has_partial_reserved_subtree(other.replica().state()); };
  REQUIRE(through.replica().restore(copy_of(*test.snapshot), test.newest, whole));
  for (int i = 0; i < 1'000'000 && !is_partial(); ++i) test.ensemble.run(1);
  test.ensemble.stop(through);
  test.ensemble.pass(20'000);
  REQUIRE(is_partial());

  REQUIRE(other.replica().restore(copy_of(*test.snapshot), test.newest, {.skips_reserved = true}));
  CHECK(test.outcome(other).fault.find("was interrupted") != std::string::npos);
  CHECK(other.replica().status(test.ensemble.now()).restoring);
  REQUIRE(other.replica().restore(copy_of(*test.snapshot), test.newest, whole));
  CHECK(test.outcome(other).fault.empty());
  CHECK_FALSE(is_partial());
}

TEST_CASE("whatever dies while clients write, the last restore is what all hold") {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    INFO("seed " << seed);
    Random random(seed);
    Restoring test;
    Ensemble& ensemble = test.ensemble;
    const auto any = [&]() -> Member& { return ensemble.server(1 + static_cast<int64_t>(random.below(3))); };
    for (int round = 0; round < 6; ++round) {
      Member& through = any();
      if (through.is_up() && through.replica().restore(copy_of(*test.snapshot), test.newest)) {
        ensemble.run(random.below(60));
        Client writer = through.connection();
        writer.ask_session(new_session());
        ensemble.run(random.below(60));
        writer.create("/meanwhile" + std::to_string(round));
        ensemble.run(random.below(3000));
      }
      if (random.one_in(2)) {
        Member& victim = any();
        victim.is_up() ? ensemble.stop(victim) : ensemble.start(victim);
      }
      ensemble.pass(static_cast<int64_t>(random.below(4000)));
    }
    for (const int64_t id : {1, 2, 3}) {
      if (!ensemble.server(id).is_up()) ensemble.start(ensemble.server(id));
    }
    ensemble.serve();
    ensemble.pass(30'000);  // what goes on by itself is over
    for (const int64_t id : {1, 2, 3}) ensemble.server(id).restored();
    test.begin(any());
    ensemble.pass(30'000);
    test.check_all();
  }
}

TEST_CASE("a restore that finds no leader is given up, not done at some later time") {
  Restoring test;
  Ensemble& ensemble = test.ensemble;
  Member& through = ensemble.follower();
  Member& other = ensemble.other_follower();
  Member& leader = ensemble.leader();
  const znode::StateChecksum before = leader.checksum();
  ensemble.stop(leader);
  ensemble.stop(other);
  test.begin(through);
  ensemble.pass(55'000);
  CHECK_FALSE(through.restored());
  ensemble.pass(10'000);
  CHECK(test.outcome(through).fault == "there is no leader");
  ensemble.start(leader);
  ensemble.start(other);
  ensemble.serve();
  ensemble.pass(5'000);
  CHECK(through.checksum() == before);
}

TEST_CASE("of two restores at once one comes behind the other") {
  Restoring test;
  Ensemble& ensemble = test.ensemble;
  test.begin(ensemble.follower());
  test.begin(ensemble.leader());
  CHECK(test.outcome(ensemble.follower()).fault.empty());
  CHECK(test.outcome(ensemble.leader()).fault.empty());
  test.check_all();
}

}  // namespace paddock::replica
