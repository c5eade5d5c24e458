// Rule "neighboring releases".
#include "server/zab/identity/release.h"

#include <catch2/catch.hpp>

#include "election_world.h"
#include "lone_engine.h"
#include "protocol/jute/codec.h"

namespace paddock::zab::test {
namespace {

using quorum::PacketType;

constexpr int32_t kWithoutSummary = -1;

int32_t any_peer_release() {
  return GENERATE(as<int32_t>(), kWithoutSummary, kRelease06OrEarlier, this_release() - 2, this_release() - 1,
                  this_release(), this_release() + 5);
}

bool should_join(int32_t release) {
  return release >= this_release() - 1;
}

LogSummary summary_of_release(int32_t release, Zxid end) {
  LogSummary log;
  log.lineage.voters = voters({1, 2, 3});
  log.position = {end.epoch(), end};
  log.release = release;
  return log;
}

quorum::Notification vote_of_release(int32_t release, int64_t candidate, Zxid end) {
  quorum::Notification message{quorum::PeerState::looking, ServerId{candidate}, end, 1, end.epoch(), 2, {}};
  message.extension = encode_log_summary(summary_of_release(release, end));
  return message;
}

// Introduces a Paddock learner, and returns whether its link survives ACKEPOCH.
bool admits(LoneEngine& server, PacketType introduction, int64_t id, int32_t release) {
  server.up(kFirstLearner);
  server.say(kFirstLearner, introduction, o(0),
             jute::encoded(quorum::LearnerInfo{id, quorum::kProtocolPaddock, 0}));
  server.persist();
  REQUIRE(server.sent(kFirstLearner) == " LEADERINFO3.0");
  server.say(kFirstLearner, PacketType::ack_epoch, o(1),
             release == kWithoutSummary ? jute::encoded(2) : ack_epoch_data(2, o(1), release));
  server.persist();
  CHECK(server.sent(kFirstLearner).empty() == server.closed(kFirstLearner));
  return !server.closed(kFirstLearner);
}

}  // namespace

TEST_CASE("a leader counts no promise of a release before the previous one") {
  const int32_t release = any_peer_release();
  LoneEngine leader(3, 3);
  leader.log({o(1)}, o(1));
  leader.start();
  leader.elect(3);
  CHECK(admits(leader, PacketType::follower_info, 1, release) == should_join(release));
  CHECK((leader->status().phase() == Phase::synchronization) == should_join(release));
}

TEST_CASE("a learner makes no promise to a release before the previous one") {
  const int32_t release = any_peer_release();
  LoneEngine learner(1, 3);
  learner.log({o(1)}, o(1));
  learner.start();
  learner.elect(3);
  const LinkId link = learner.dialled()->link;
  learner.up(link);
  learner.say(link, PacketType::leader_info, e(0),
              release == kWithoutSummary ? jute::encoded(quorum::kProtocolPaddock)
                                         : leader_info_data(quorum::kProtocolPaddock, release));
  learner.persist();
  CHECK(learner.sent(link).contains("ACKEPOCH") == should_join(release));
  CHECK(learner->status().epochs().accepted == (should_join(release) ? 3 : 2));
  CHECK(learner->status().election_reason().contains("install Paddock " + release_name(this_release())) ==
        !should_join(release));
}

TEST_CASE("an observer master refuses a release before the previous one") {
  const int32_t release = any_peer_release();
  LoneEngine master(1, 3);
  master.options.observer_master_port = 2191;
  master.log({o(1)}, o(1));
  master.start();
  master.elect(3);
  const LinkId link = master.dialled()->link;
  master.up(link);
  master.say(link, PacketType::leader_info, e(0), leader_info_data(quorum::kProtocolPaddock));
  for (const auto& [type, zxid] : {std::pair(PacketType::diff, o(1)), std::pair(PacketType::new_leader, e(0)),
                                   std::pair(PacketType::up_to_date, Zxid{-1})}) {
    master.persist();
    master.say(link, type, zxid);
  }
  master.persist();
  CHECK(admits(master, PacketType::observer_info, 4, release) == should_join(release));
}

TEST_CASE("the vote of too old a release elects nobody, and is reported while its server runs") {
  const int64_t candidate = GENERATE(2, 3);
  LoneEngine voter(2, 3);
  voter.log({o(1)}, o(1));
  voter.start();
  const auto hear = [&](int32_t release) {
    voter->election_message(ServerId{3}, vote_of_release(release, candidate, o(1)), voter.now());
    voter.pass(100);
  };
  hear(this_release() - 2);
  CHECK(voter->status().role() == Role::looking);
  CHECK(voter->status().wait_reason() ==
        WaitReason{WaitReason::Kind::old_release, {ServerId{3}}, describe_old_release(this_release() - 2)});
  voter->notify(ElectionLinkDown{ServerId{3}}, voter.now());
  CHECK(voter->status().wait_reason().kind != WaitReason::Kind::old_release);
  hear(this_release() - 1);
  CHECK(voter->status().role() == (candidate == 2 ? Role::leading : Role::following));
}

TEST_CASE("the data of too old a release still restrains a copied and an empty directory") {
  const Configs configs{voters({1, 2, 3})};
  ElectionParts parts{configs, ServerId{3}};
  const quorum::Notification old = vote_of_release(kRelease06OrEarlier, 1, o(9));
  SECTION("a copy votes for no shorter log") {
    parts.logs.set_own({.log = summary_of_release(this_release(), o(1)), .is_copy = true});
    parts.logs.take_vote(ServerId{1}, read_vote(old));
    CHECK(parts.logs.least_to_vote_for() == Position{2, o(9)});
  }
  SECTION("an empty server remembers that there is data") {
    parts.logs.set_own({{LogSummary::State::empty, {}, {}}, false, false});
    parts.logs.look_for_data(ServerId{1}, read_vote(old), "");
    CHECK(parts.logs.has_seen_data());
  }
}

}  // namespace paddock::zab::test
