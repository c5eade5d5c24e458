// Rule "one machine per vote": a member that its peers cannot verify observes the leader.
#include <catch2/catch.hpp>

#include "ensemble.h"

namespace paddock::zab::test {
namespace {

// The highest id leads. Server 1 is down, and will return unverified.
struct UnverifiedMember : Ensemble {
  explicit UnverifiedMember(int voters = 3) : Ensemble(voters) {
    start_all();
    REQUIRE(run_until([&] { return all_converged(); }));
    REQUIRE(leader() == voters);
    propose(voters, 2);
    run_for(500);
    crash(1);
    server(1).is_unverified = true;
  }
  void start_and_invite() {
    start(1);
    run_for(100);
    engine(1).notify(AddressUnverified{ServerId{leader()}, "name:1", true}, now());
    touch(1);
    run_for(500);
  }
  void verify() {
    server(1).is_unverified = false;
    engine(3).election_message(ServerId{1}, quorum::Notification{}, now());
    touch(3);
    run_for(2000);
  }
};

}  // namespace

TEST_CASE("an unverified member serves, and votes once the leader has verified it") {
  UnverifiedMember ensemble;
  ensemble.start_and_invite();
  ensemble.propose(3);
  ensemble.run_for(500);
  CHECK(ensemble.server(1).serving);
  CHECK(ensemble.server(1).tree.size() == 3);
  CHECK(ensemble.engine(1).status().is_unverified());
  CHECK(ensemble.engine(1).status().wait_reason() ==
        WaitReason{WaitReason::Kind::address_rejected, {ServerId{3}}, "name:1"});
  ensemble.verify();
  CHECK(ensemble.engine(1).status().role() == Role::following);
  CHECK_FALSE(ensemble.engine(1).status().is_unverified());
}

TEST_CASE("an unverified member completes no quorum") {
  UnverifiedMember ensemble;
  ensemble.start_and_invite();
  ensemble.pause(2);
  ensemble.propose(3);
  CHECK(ensemble.run_until([&] { return ensemble.leader() == 0; }));
  CHECK(ensemble.committed().size() == 2);
}

TEST_CASE("an unverified member does not join a named successor with a vote") {
  UnverifiedMember ensemble(5);
  ensemble.start_and_invite();
  REQUIRE(ensemble.server(1).serving);
  ensemble.engine(5).transfer_leadership();
  ensemble.touch(5);
  REQUIRE(ensemble.run_until([&] { return ensemble.leader() != 0 && ensemble.leader() != 5; }));
  ensemble.run_for(2000);
  CHECK(ensemble.engine(1).status().role() == Role::looking);
}

TEST_CASE("an unverified member without its data does not observe") {
  UnverifiedMember ensemble;
  ensemble.server(1).store = FakeStore();
  ensemble.start_and_invite();
  CHECK(ensemble.engine(1).status().role() == Role::looking);
  CHECK(ensemble.server(1).tree.empty());
}

TEST_CASE("a leader admits no unverified process beside a connected one") {
  UnverifiedMember ensemble;
  ensemble.run_for(100);
  const EngineStatus leader = ensemble.engine(3).status();
  CHECK(leader.leads_without(ServerId{1}));
  ensemble.start_and_invite();
  for (const int64_t id : {1, 2, 3}) CHECK_FALSE(leader.leads_without(ServerId{id}));
}

TEST_CASE(
    "a follower that has not verified a member delays its readiness while it runs, for up to a minute") {
  UnverifiedMember ensemble;
  ensemble.cut(1, 2);
  ensemble.start_and_invite();
  ensemble.engine(1).notify(AddressUnverified{ServerId{2}, "name:1"}, ensemble.now());
  ensemble.verify();
  CHECK(ensemble.engine(1).status().role() == Role::following);
  CHECK(ensemble.engine(1).status().is_unverified());
  const bool follower_runs = GENERATE(true, false);
  for (int second = 0; second < (follower_runs ? 60 : 2); ++second) {
    if (follower_runs) ensemble.engine(1).notify(AddressUnverified{ServerId{2}, "name:1"}, ensemble.now());
    if (second == 30) CHECK(ensemble.engine(1).status().is_unverified());
    ensemble.run_for(1000);
  }
  CHECK_FALSE(ensemble.engine(1).status().is_unverified());
}

}  // namespace paddock::zab::test
