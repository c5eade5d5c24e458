// Rule "first history": a voter that is a quorum by its weight, and what a survivor reports about the others.
#include <catch2/catch.hpp>

#include "ensemble.h"

namespace paddock::zab::test {
namespace {

// Three new voters. With `weight` above 2, server 1 is a quorum by itself.
struct WeightedEnsemble : Ensemble {
  explicit WeightedEnsemble(int64_t weight) : Ensemble(3) {
    options.membership.hierarchical = true;
    for (auto& [id, member] : options.membership.members) {
      member.group = 1;
      member.weight = id == ServerId{1} ? weight : 1;
      server(id.value).store.initialized = false;
    }
  }
  bool converges() {
    return run_until([&] { return all_converged(); });
  }
  // All three hold two transactions and are down. Server 1 has lost its disk.
  void write_and_wipe_first() {
    start_all();
    REQUIRE(converges());
    propose(leader(), 2);
    run_for(500);
    for (const int64_t id : {1, 2, 3}) crash(id);
    wipe(1);
  }
  void wipe(int64_t id) {
    server(id).store = FakeStore();
    server(id).store.initialized = false;
  }
};

const std::set<ServerId> kLightVoters{ServerId{2}, ServerId{3}};

}  // namespace

TEST_CASE("a voter that is a quorum by its weight begins alone after it has tried the others") {
  WeightedEnsemble ensemble(10);
  ensemble.start(1);
  const bool others_refuse = GENERATE(true, false);
  if (others_refuse) {
    for (const ServerId id : kLightVoters) ensemble.engine(1).notify(ElectionLinkDown{id}, ensemble.now());
  }
  ensemble.run_for(others_refuse ? 1900 : 9900);
  CHECK(ensemble.engine(1).status().wait_reason() == WaitReason{WaitReason::Kind::lone_start, kLightVoters});
  REQUIRE(ensemble.run_until([&] { return ensemble.leader() == 1; }, 2000));
  CHECK(ensemble.engine(1).status().bootstrapped_without() == kLightVoters);
  ensemble.propose(1, 2);
  ensemble.start_all();
  CHECK(ensemble.converges());
  CHECK(ensemble.server(3).tree.size() == 2);
}

TEST_CASE("a voter whose weight is no quorum never begins alone") {
  WeightedEnsemble ensemble(2);
  ensemble.start(1);
  ensemble.run_for(60'000);
  CHECK(ensemble.engine(1).status().wait_reason() == WaitReason{WaitReason::Kind::first_start, kLightVoters});
}

TEST_CASE("a weighted voter waits if another voter holds data") {
  WeightedEnsemble ensemble(10);
  ensemble.write_and_wipe_first();
  ensemble.start(1);
  ensemble.run_for(1000);
  ensemble.start(2);
  ensemble.run_for(60'000);
  CHECK(ensemble.engine(1).status().wait_reason().kind == WaitReason::Kind::data_elsewhere);
}

TEST_CASE("voters with data keep it when a weighted voter has begun alone, even before its first write") {
  WeightedEnsemble ensemble(10);
  ensemble.write_and_wipe_first();
  const Zxid held = ensemble.server(2).store.last_logged();
  // The fixture allows one leader for each epoch, and one epoch number now exists twice.
  REQUIRE(ensemble.server(2).store.epochs().current == 1);
  ensemble.forget_leaders();
  ensemble.start(1);
  REQUIRE(ensemble.run_until([&] { return ensemble.leader() == 1; }));
  if (GENERATE(false, true)) {
    ensemble.crash(1);
    ensemble.start(1);
  }
  ensemble.start_all();
  ensemble.run_for(30'000);
  for (const int64_t id : {2, 3}) {
    CHECK(ensemble.server(id).store.last_logged() == held);
    CHECK(ensemble.engine(id).status().wait_reason() ==
          WaitReason{WaitReason::Kind::other_cluster, {ServerId{1}}});
  }
}

TEST_CASE("a history that began alone differs from data of unknown lineage, but not from a Java vote") {
  LogSummary lone;
  lone.lineage = {std::nullopt, std::nullopt, true, {{1, 77, Zxid{}}}, true};
  LogSummary imported;
  imported.position = {1, Zxid::of(1, 5)};
  CHECK_FALSE(are_different_clusters(lone, imported));
  imported.committed = imported.position.zxid;
  CHECK(are_different_clusters(*decode_log_summary(encode_log_summary(lone)), imported));
}

TEST_CASE("a majority with the file initialize tries the missing voter before it begins") {
  Ensemble ensemble(3);
  ensemble.options.asks_before_bootstrap = true;
  const bool refuses = GENERATE(true, false);
  for (const int64_t id : {2, 3}) {
    ensemble.start(id);
    if (refuses) ensemble.engine(id).notify(ElectionLinkDown{ServerId{1}}, ensemble.now());
  }
  ensemble.run_for(refuses ? 1900 : 9900);
  CHECK(ensemble.engine(3).status().wait_reason() == WaitReason{WaitReason::Kind::lone_start, {ServerId{1}}});
  REQUIRE(ensemble.run_until([&] { return ensemble.leader() == 3; }, 2000));
  CHECK(ensemble.engine(3).status().bootstrapped_without() == std::set{ServerId{1}});
  ensemble.propose(3, 2);
  ensemble.start_all();
  CHECK(ensemble.run_until([&] { return ensemble.all_converged(); }));
}

TEST_CASE("a first epoch is another history for a server with commits as soon as it is announced") {
  const Membership voters = Ensemble(3).options.membership;
  const LogSummary survivor{
      LogSummary::State::intact, Zxid::of(2, 5), {voters, {}, true, {{2, 11, Zxid{}}}}, {2, Zxid::of(2, 5)}};
  LogSummary fresh{GENERATE(LogSummary::State::empty, LogSummary::State::intact),
                   {},
                   {voters, {}, true, {{2, 77, Zxid{}}}, GENERATE(false, true)}};
  CHECK(are_different_clusters(survivor, fresh));
  SECTION("but not if a crash has left it behind before the cluster began") {
    fresh.lineage.marks.front().epoch = 1;
    CHECK_FALSE(are_different_clusters(survivor, fresh));
  }
}

TEST_CASE("a former standalone server without writes is no other history once it knows the voters") {
  const Membership voters = Ensemble(3).options.membership;
  const Zxid last = Zxid::of(1, 5);
  const LogSummary cluster{LogSummary::State::intact,
                           last,
                           {voters, {}, true, {{1, 11, Zxid{}}}, GENERATE(false, true)},
                           {1, last}};
  const uint32_t epoch = GENERATE(1U, 2U);
  const LogSummary unused{
      LogSummary::State::empty, {}, {voters, {}, true, {{epoch, 77, Zxid{}}}}, {epoch, Zxid{}}};
  CHECK_FALSE(are_different_clusters(cluster, unused));
}

TEST_CASE("an interrupted first synchronization is no other history for a cluster that began alone") {
  const Zxid last = Zxid::of(1, 5);
  const LogSummary cluster{
      LogSummary::State::intact, last, {{}, {}, true, {{1, 77, Zxid{}}}, true}, {1, last}};
  const LogSummary joiner{LogSummary::State::intact, last, {}, {0, last}};
  CHECK_FALSE(are_different_clusters(cluster, joiner));
}

TEST_CASE("a survivor reports lost data only while the other voters say so") {
  WeightedEnsemble ensemble(1);
  ensemble.start_all();
  REQUIRE(ensemble.converges());
  ensemble.propose(ensemble.leader());
  ensemble.run_for(500);
  ensemble.crash(2);
  ensemble.crash(3);
  ensemble.run_for(5000);
  CHECK(ensemble.engine(1).status().wait_reason() == WaitReason{});
  ensemble.wipe(2);
  ensemble.wipe(3);
  ensemble.start_all();
  ensemble.run_for(5000);
  CHECK(ensemble.engine(1).status().wait_reason() ==
        WaitReason{WaitReason::Kind::voters_empty, kLightVoters});
  ensemble.crash(3);
  ensemble.run_for(5000);
  CHECK(ensemble.engine(1).status().wait_reason() ==
        WaitReason{WaitReason::Kind::voters_empty, {ServerId{2}}});
  CHECK(ensemble.engine(1).status().reachable_peers().size() == 1);
  ensemble.crash(2);
  ensemble.run_for(100);
  CHECK(ensemble.engine(1).status().wait_reason() == WaitReason{});
}

}  // namespace paddock::zab::test
