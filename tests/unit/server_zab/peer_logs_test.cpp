#include "server/zab/election/peer_logs.h"

#include <catch2/catch.hpp>

#include "election_world.h"

namespace paddock::zab {
namespace {

using State = LogSummary::State;
using Kind = WaitReason::Kind;

LogSummary served_by(std::initializer_list<int64_t> ids) {
  LogSummary account;
  account.lineage.voters = voters(ids);
  account.position = {1, Zxid::of(1, 1)};
  return account;
}
const LogSummary kAlone = served_by({});
const LogSummary kNothing{State::empty, {}, {}};

std::set<ServerId> servers(std::initializer_list<int64_t> ids) {
  std::set<ServerId> set;
  for (const int64_t id : ids) set.insert(ServerId{id});
  return set;
}

struct Voter {
  Configs configs{voters({1, 2, 3})};
  ElectionParts parts{configs, ServerId{3}};
  PeerLogs& logs = parts.logs;

  explicit Voter(const LocalSummary& own = {kNothing, false, false}) { logs.set_own(own); }
  void hear(int64_t from, const LogSummary& account) { logs.take_report(ServerId{from}, account); }
};

}  // namespace

TEST_CASE("a history begins when every voter has said that it holds nothing") {
  Voter voter;
  CHECK(voter.logs.election_role() == ElectionRole::abstainer);
  CHECK(voter.logs.wait_reason() == WaitReason{Kind::first_start, servers({1, 2})});
  voter.hear(1, kNothing);
  CHECK(voter.logs.wait_reason() == WaitReason{Kind::first_start, servers({2})});
  SECTION("all of them") {
    voter.hear(2, kNothing);
    CHECK(voter.logs.election_role() == ElectionRole::candidate);
    CHECK(voter.logs.wait_reason() == WaitReason{});
  }
  SECTION("not if one has lost what it held") {
    voter.hear(2, {State::damaged, {}, {}});
    CHECK(voter.logs.election_role() == ElectionRole::abstainer);
    CHECK(voter.logs.wait_reason() == WaitReason{Kind::first_start, servers({2})});
  }
  SECTION("or when the operator says so") {
    voter.logs.set_own({kNothing, false, true});
    CHECK(voter.logs.election_role() == ElectionRole::candidate);
  }
}

TEST_CASE("an empty server that has heard of writes in its own cluster never bootstraps") {
  Voter voter(
      {.log = kNothing, .has_promises = false, .may_bootstrap = GENERATE(false, true), .asks_first = true});
  Membership theirs = voters({1, 2, 3});
  ReceivedVote vote{{{ServerId{1}, Zxid{}, 1, 1}, quorum::PeerState::looking, true}, served_by({1, 2, 3})};
  bool counts = true;
  SECTION("a voter that spells one address differently") {
    theirs.members[ServerId{1}].quorum[0].host = theirs.members[ServerId{1}].election[0].host = "0.0.0.0";
  }
  SECTION("an Apache leader that was elected before the first write") {
    vote.log.reset();
    vote.ballot.state = quorum::PeerState::leading;
  }
  SECTION("not an interrupted bootstrap") {
    vote.log->position.zxid = Zxid{};
    counts = false;
  }
  SECTION("not a server of another ensemble") {
    for (auto& [id, member] : theirs.members)
      member.quorum[0].host = member.election[0].host = id == ServerId{1} ? "0.0.0.0" : "other";
    counts = false;
  }
  voter.logs.look_for_data(ServerId{1}, vote, theirs.to_text());
  voter.hear(1, kNothing);
  voter.hear(2, kNothing);
  voter.logs.allow_lone_start();
  CHECK(voter.logs.election_role() == (counts ? ElectionRole::abstainer : ElectionRole::candidate));
  CHECK(voter.logs.wait_reason() == (counts ? WaitReason{Kind::data_seen, servers({3})} : WaitReason{}));
}

TEST_CASE("a refusal shows data only if it names this server's host") {
  Voter voter;
  voter.logs.take_rejection_with_data(ServerId{1}, "zk3.other:3888");
  CHECK_FALSE(voter.logs.has_seen_data());
  voter.logs.take_rejection_with_data(ServerId{1}, "localhost:3888");
  CHECK(voter.logs.has_seen_data());
}

TEST_CASE("a voter that has seen data stops the others' bootstrap until it is wiped") {
  Voter voter(
      {.log = kNothing, .has_promises = false, .may_bootstrap = GENERATE(false, true), .asks_first = true});
  LogSummary witness = kNothing;
  witness.has_seen_data = true;
  voter.hear(1, *decode_log_summary(encode_log_summary(witness)));
  voter.hear(2, kNothing);
  voter.logs.allow_lone_start();
  CHECK(voter.logs.wait_reason() == WaitReason{Kind::data_seen, servers({1})});
  voter.hear(1, kNothing);
  CHECK(voter.logs.election_role() == ElectionRole::candidate);
}

TEST_CASE("a copied directory does not vote on the notification that a new connection repeats") {
  LogSummary account = served_by({1, 2, 3});
  Voter voter({.log = account, .is_copy = true});
  voter.hear(1, account);
  quorum::Notification message{};
  message.extension = encode_log_summary(account);
  for (int connection = 0; connection < 2; ++connection) {
    voter.logs.note_connected(ServerId{2});
    voter.logs.take_vote(ServerId{2}, read_vote(message));
    CHECK(voter.logs.election_role() == ElectionRole::abstainer);
  }
  account.position.zxid = Zxid::of(1, 9);
  message.extension = encode_log_summary(account);
  voter.logs.take_vote(ServerId{2}, read_vote(message));
  CHECK(voter.logs.election_role() == ElectionRole::supporter);
  CHECK(voter.logs.least_to_vote_for() == account.position);
}

TEST_CASE("an empty server takes no result from others while a report may be old") {
  using quorum::PeerState;
  const bool has_promised = GENERATE(false, true);
  Voter voter({.log = kNothing, .has_promises = has_promised});
  const auto report = [&](int64_t from, PeerState state) {
    quorum::Notification message{};
    message.state = state;
    message.extension = encode_log_summary(kNothing);
    voter.logs.take_vote(ServerId{from}, read_vote(message));
    return voter.logs.election_role();
  };
  for (const ServerId id : servers({1, 2})) voter.logs.note_connected(id);
  report(1, PeerState::looking);
  report(1, PeerState::looking);
  CHECK(report(2, PeerState::looking) == ElectionRole::candidate);

  const ElectionRole unconfirmed = has_promised ? ElectionRole::candidate : ElectionRole::abstainer;
  CHECK(report(1, GENERATE(PeerState::leading, PeerState::following)) == unconfirmed);
  CHECK(report(1, PeerState::looking) == unconfirmed);
  CHECK(voter.logs.wait_reason() == WaitReason{Kind::first_start, servers({2})});
  CHECK(report(2, PeerState::looking) == ElectionRole::candidate);
  CHECK(report(1, PeerState::leading) == ElectionRole::candidate);
}

TEST_CASE("an epoch in which nothing was written holds up no beginning") {
  Voter voter;
  LogSummary begun = served_by({1, 2, 3});
  begun.position = {1, Zxid{}};
  voter.hear(1, begun);
  CHECK(voter.logs.election_role() == ElectionRole::abstainer);
  SECTION("when all have been heard") {
    voter.hear(2, kNothing);
    CHECK(voter.logs.election_role() == ElectionRole::candidate);
    CHECK(voter.logs.wait_reason() == WaitReason{});
  }
  SECTION("but what was written there does") {
    begun.position.zxid = Zxid::of(1, 1);
    voter.hear(2, begun);
    CHECK(voter.logs.election_role() == ElectionRole::abstainer);
  }
}

TEST_CASE("an empty Apache voter without weight does not block the first election") {
  Membership membership = voters({1, 2, 3});
  membership.hierarchical = true;
  membership.members[ServerId{1}].weight = 0;
  const Configs configs{membership};
  Peers peers;
  PeerLogs logs{configs, peers, ServerId{3}};
  logs.set_own({kNothing, true, false});
  LogSummary entered;  // an Apache server reports no lineage
  entered.position = {1, Zxid{}};
  logs.take_report(ServerId{1}, entered);
  CHECK(logs.election_role() == ElectionRole::supporter);
  logs.take_report(ServerId{2}, kNothing);
  CHECK(logs.election_role() == ElectionRole::candidate);
  SECTION("a voter that may have been wiped still waits") {
    logs.set_own({kNothing, false, false});
    CHECK(logs.election_role() == ElectionRole::abstainer);
  }
  SECTION("a transaction is never replaced") {
    entered.position.zxid = Zxid::of(1, 1);
    logs.take_report(ServerId{1}, entered);
    CHECK(logs.election_role() == ElectionRole::supporter);
  }
  SECTION("an Apache voter with weight is supported") {
    logs.take_report(ServerId{2}, entered);
    CHECK(logs.election_role() == ElectionRole::supporter);
  }
}

TEST_CASE("a bootstrap continues if only its Paddock leader and an Apache voter have entered the epoch") {
  const Membership five = voters({1, 2, 3, 4, 5});
  const Configs configs{five};
  Peers peers;
  PeerLogs logs{configs, peers, ServerId{3}};
  logs.set_own({kNothing, false, false});
  const Ballot looking{{ServerId{1}, Zxid{}, 1, 1}, quorum::PeerState::looking, true};
  LogSummary leader = served_by({1, 2, 3, 4, 5});
  leader.position = {1, Zxid{}};
  leader.lineage.marks = {{1, 77, Zxid{}}};
  leader.counts_empty_voters = true;
  ReceivedVote apache{{looking.vote, quorum::PeerState::following, true}, std::nullopt};
  ReceivedVote fourth{looking, kNothing};
  bool continues = false;
  SECTION("also after the Apache voter has chosen that leader again") {
    continues = true;
  }
  SECTION("not if the epoch was established") {
    leader.established_epoch = 1;
  }
  SECTION("not if an Apache server led it") {
    leader.lineage.marks.back().token = 0;
  }
  SECTION("not if this server led it before it lost its disk") {
    apache.ballot.vote.leader = ServerId{3};
  }
  SECTION("not if the Apache voter is in a later epoch") {
    apache.ballot.vote.peer_epoch = 2;
  }
  SECTION("not if this server could have committed a write with Apache voters alone") {
    fourth.log.reset();
  }
  logs.take_vote(ServerId{1}, {looking, leader});
  logs.take_vote(ServerId{4}, fourth);
  logs.take_vote(ServerId{5}, {looking, kNothing});
  logs.look_for_data(ServerId{2}, apache, five.to_text());
  logs.take_vote(ServerId{2}, apache);
  CHECK(logs.election_role() == (continues ? ElectionRole::candidate : ElectionRole::abstainer));
}

TEST_CASE("a new voter supports those whose history was served without it") {
  Voter voter({kNothing, false, GENERATE(false, true)});
  voter.hear(1, GENERATE(served_by({}), served_by({1, 2})));
  CHECK(voter.logs.election_role() == ElectionRole::supporter);
  SECTION("not once it hears that it was one of them: it has forgotten what it promised") {
    voter.hear(2, served_by({1, 2, 3}));
    CHECK(voter.logs.election_role() == ElectionRole::abstainer);
    CHECK(voter.logs.wait_reason() == WaitReason{Kind::data_elsewhere, servers({1, 2})});
  }
}

TEST_CASE("one that was there from the beginning remembers what it promised, and votes") {
  Voter voter({kNothing, true, false});
  voter.hear(1, served_by({1, 2, 3}));
  CHECK(voter.logs.election_role() == ElectionRole::supporter);
}

TEST_CASE("a new voter chooses between two histories as little as time does") {
  Voter voter;
  LogSummary one = kAlone, other = kAlone;
  one.committed = other.committed = Zxid::of(1, 1);
  one.lineage.marks = {{1, 10, Zxid{}}};
  other.lineage.marks = {{1, 11, Zxid{}}};
  voter.hear(1, one);
  voter.hear(2, other);
  CHECK(voter.logs.election_role() == ElectionRole::abstainer);
  CHECK(voter.logs.wait_reason() == WaitReason{Kind::two_clusters, servers({1, 2})});
  SECTION("who holds one of them knows the other for another") {
    voter.logs.set_own({one, true, false});
    CHECK_FALSE(voter.logs.is_foreign(ServerId{1}));
    CHECK(voter.logs.is_foreign(ServerId{2}));
    CHECK(voter.logs.election_role() == ElectionRole::candidate);
    CHECK(voter.logs.wait_reason() == WaitReason{Kind::other_cluster, servers({2})});
  }
}

TEST_CASE("a copy of another voter's directory counts when all have said what they hold") {
  Voter voter({served_by({1, 2, 3}), false, false});
  voter.hear(1, served_by({1, 2, 3}));
  CHECK(voter.logs.election_role() == ElectionRole::abstainer);
  CHECK(voter.logs.wait_reason() == WaitReason{Kind::copied, servers({2})});
  voter.hear(2, served_by({1, 2, 3}));
  CHECK(voter.logs.election_role() == ElectionRole::candidate);
}

TEST_CASE(
    "a copy votes for no leader that reaches less far than the longest of all, and offers itself if it is "
    "that") {
  const auto reaching = [](std::initializer_list<int64_t> ids, int64_t counter) {
    LogSummary account = served_by(ids);
    account.position = {1, Zxid::of(1, counter)};
    return account;
  };
  SECTION("of a voter's directory") {
    Voter voter({reaching({1, 2, 3}, 4), false, false});
    voter.hear(1, reaching({1, 2, 3}, 4));
    voter.hear(2, reaching({1, 2, 3}, 5));
    CHECK(voter.logs.election_role() == ElectionRole::supporter);
    CHECK(voter.logs.least_to_vote_for() == Position{1, Zxid::of(1, 5)});
    CHECK(voter.logs.wait_reason() == WaitReason{Kind::copied, servers({2})});
  }
  SECTION("of a server that stood alone") {
    Voter voter({reaching({}, 4), true, false});
    voter.hear(1, reaching({}, 5));
    voter.hear(2, reaching({}, 4));
    CHECK(voter.logs.election_role() == ElectionRole::supporter);
    voter.logs.set_own({reaching({}, 5), true, false});
    CHECK(voter.logs.election_role() == ElectionRole::candidate);
  }
  SECTION("who holds its own history votes as in any election") {
    Voter voter({reaching({1, 2, 3}, 4), true, false});
    voter.hear(1, reaching({1, 2, 3}, 5));
    CHECK(voter.logs.election_role() == ElectionRole::candidate);
    CHECK(voter.logs.least_to_vote_for() == Position{});
  }
}

TEST_CASE("two servers that both have served one history alone wait until all have said what they hold") {
  Voter voter({kAlone, true, false});
  CHECK(voter.logs.election_role() == ElectionRole::candidate);
  voter.hear(2, kAlone);
  CHECK(voter.logs.election_role() == ElectionRole::abstainer);
  CHECK(voter.logs.wait_reason() == WaitReason{Kind::copied, servers({1})});
  voter.hear(1, GENERATE(served_by({}), LogSummary{State::empty, {}, {}}));
  CHECK(voter.logs.election_role() == ElectionRole::candidate);
}

TEST_CASE("a copy of a server's own directory waits until all have said what they hold") {
  Voter voter({.log = GENERATE(false, true) ? kAlone : served_by({1, 2, 3}), .is_copy = true});
  voter.hear(2, kNothing);
  CHECK(voter.logs.election_role() == ElectionRole::abstainer);
  CHECK(voter.logs.wait_reason() == WaitReason{Kind::copied, servers({1})});
  SECTION("its original may have gone on") {
    LogSummary original = kAlone;
    original.position = {1, Zxid::of(1, 7)};
    voter.hear(1, original);
    CHECK(voter.logs.election_role() == ElectionRole::supporter);
  }
  SECTION("nothing else is left") {
    voter.hear(1, kNothing);
    CHECK(voter.logs.election_role() == ElectionRole::candidate);
  }
}

TEST_CASE("a copy does not rely on the report of a voter that still follows its original") {
  Voter voter({.log = served_by({1, 2, 3}), .is_copy = true});
  voter.hear(2, served_by({1, 2, 3}));
  quorum::Notification report;
  report.state = quorum::PeerState::following;
  report.leader = ServerId{3};
  report.extension = encode_log_summary(served_by({1, 2, 3}));
  for (int repeats = 0; repeats < 2; ++repeats) voter.logs.take_vote(ServerId{1}, read_vote(report));
  CHECK(voter.logs.election_role() == ElectionRole::abstainer);
  report.state = quorum::PeerState::looking;
  voter.logs.take_vote(ServerId{1}, read_vote(report));
  CHECK(voter.logs.election_role() == ElectionRole::candidate);
}

TEST_CASE("a copy supports a server that was forced to continue, although a voter is missing") {
  Voter voter({.log = served_by({1, 2, 3}), .is_copy = true});
  LogSummary survivor = served_by({1, 2, 3});
  survivor.position.epoch += 1000;
  voter.hear(1, survivor);
  CHECK(voter.logs.election_role() == ElectionRole::abstainer);
  survivor.lineage.voters = Membership{};
  voter.hear(1, survivor);
  CHECK(voter.logs.election_role() == ElectionRole::abstainer);  // it has only run standalone
  survivor.lineage.voters->version = Zxid::of(survivor.position.epoch, 0).value;
  voter.hear(1, survivor);
  CHECK(voter.logs.election_role() == ElectionRole::supporter);
}

TEST_CASE("a copy hears a Paddock voter again after the last voter has stopped leading") {
  Voter voter({.log = served_by({1, 2, 3}), .is_copy = true});
  const bool is_paddock = GENERATE(false, true);
  const auto report = [&](int64_t from, quorum::PeerState state) {
    quorum::Notification message{state, ServerId{2}, Zxid::of(1, 1), 1, 1, 2, {}};
    if (is_paddock) message.extension = encode_log_summary(served_by({1, 2, 3}));
    voter.logs.take_vote(ServerId{from}, read_vote(message));
    return voter.logs.election_role();
  };
  CHECK(report(1, quorum::PeerState::looking) == ElectionRole::abstainer);
  CHECK(report(2, quorum::PeerState::leading) == ElectionRole::abstainer);
  CHECK(report(2, quorum::PeerState::looking) ==
        (is_paddock ? ElectionRole::abstainer : ElectionRole::candidate));
  CHECK(report(1, quorum::PeerState::looking) == ElectionRole::candidate);
  CHECK(report(2, quorum::PeerState::leading) == ElectionRole::candidate);
}

TEST_CASE("a copy hears the voters again after a reconfiguration has removed one that it has not heard") {
  Voter voter({.log = served_by({1, 2, 3}), .is_copy = true});
  quorum::Notification message{};
  message.extension = encode_log_summary(served_by({1, 2, 3}));
  Membership next = voters({1, 2, 3, 4});
  next.version = Zxid::of(1, 2).value;
  voter.configs.adopt(next);
  for (const int64_t from : {1, 2, 1}) voter.logs.take_vote(ServerId{from}, read_vote(message));
  CHECK(voter.logs.wait_reason() == WaitReason{Kind::copied, servers({4})});
  next = voters({1, 2, 3});
  next.version = Zxid::of(1, 3).value;
  voter.configs.adopt(next);
  // The removed server may have brought the news, and its notification is no report.
  CHECK(voter.logs.wait_reason() == WaitReason{Kind::copied, servers({1, 2})});
  voter.logs.take_vote(ServerId{1}, read_vote(message));
  CHECK(voter.logs.wait_reason() == WaitReason{Kind::copied, servers({2})});
  voter.logs.take_vote(ServerId{2}, read_vote(message));
  CHECK(voter.logs.election_role() == ElectionRole::candidate);
}

TEST_CASE("a copy takes the accepted epoch only from the reports that it waits for") {
  const bool is_copy = GENERATE(false, true);
  Voter voter({.log = served_by({1, 2, 3}), .is_copy = is_copy});
  const auto report = [&](int64_t from, uint32_t accepted_epoch) {
    LogSummary account = served_by({1, 2, 3});
    account.accepted_epoch = accepted_epoch;
    quorum::Notification message{};
    message.extension = encode_log_summary(account);
    voter.logs.take_vote(ServerId{from}, read_vote(message));
  };
  report(1, 0);
  report(2, 5);
  report(1, 4);
  report(2, 6);
  CHECK(voter.logs.possibly_promised_epoch() == (is_copy ? 5U : 0U));
}

TEST_CASE("a copy has a shorter leader if the others follow one that lacks a reported transaction") {
  Voter voter({.log = served_by({1, 2, 3}), .is_copy = true});
  LogSummary longest = served_by({1, 2, 3});
  longest.position.zxid = Zxid::of(1, 5);
  for (const int64_t from : {1, 2, 1}) {
    quorum::Notification looking{};
    looking.extension = encode_log_summary(from == 2 ? longest : served_by({1, 2, 3}));
    voter.logs.take_vote(ServerId{from}, read_vote(looking));
  }
  Election& election = voter.parts.election;
  election.start({1, Zxid::of(1, 1)}, at_ms(0));
  const Zxid elected_with = Zxid::of(1, GENERATE(4, 5));
  quorum::Notification message{quorum::PeerState::following, ServerId{1}, elected_with, 7, 1, 2, {}};
  message.extension = encode_log_summary(longest);
  election.receive(ServerId{2}, read_vote(message), at_ms(0));
  message.state = quorum::PeerState::leading;
  message.extension = encode_log_summary(served_by({1, 2, 3}));
  election.receive(ServerId{1}, read_vote(message), at_ms(0));
  REQUIRE(election.decided() == ServerId{1});
  CHECK(election.has_shorter_leader() == (elected_with < longest.position.zxid));
}

TEST_CASE("an empty voter does not vote on an account from before the reconfiguration that added it") {
  Voter voter;
  voter.hear(1, served_by({1, 2, 4}));
  CHECK(voter.logs.election_role() == ElectionRole::supporter);
  Membership reconfigured = voters({1, 2, 3});
  reconfigured.version = Zxid::of(1, 2).value;
  voter.configs.adopt(reconfigured);
  CHECK(voter.logs.election_role() == ElectionRole::abstainer);
}

TEST_CASE("what a vote says of a server that tells nothing else") {
  Voter voter;
  quorum::Notification vote;
  vote.leader = ServerId{1};
  SECTION("the best that it knows of is nothing, so it holds nothing") {
    vote.leader = ServerId{2};
    voter.logs.take_vote(ServerId{1}, read_vote(vote));
    CHECK(voter.logs.wait_reason() == WaitReason{Kind::first_start, servers({2})});
  }
  SECTION("a history that may have been this server's, too") {
    vote.zxid = Zxid::of(1, 5);
    vote.peer_epoch = 1;
    voter.logs.take_vote(ServerId{1}, read_vote(vote));
    CHECK(voter.logs.election_role() == ElectionRole::abstainer);
  }
  SECTION("that of a server of ZooKeeper that stood alone") {
    vote.zxid = Zxid::of(0, 5);
    voter.logs.take_vote(ServerId{1}, read_vote(vote));
    CHECK(voter.logs.election_role() == ElectionRole::supporter);
  }
}

TEST_CASE("the first epoch of another ensemble needs a quorum of those who served before") {
  Configs configs(voters({1, 2, 3, 4, 5}));
  configs.set_previous_voters({{without_addresses(voters({1, 2, 3}))}});
  CHECK(configs.is_quorum(servers({3, 4, 5})));
  CHECK_FALSE(configs.is_quorum_for_epoch(servers({3, 4, 5})));
  CHECK(configs.is_quorum_for_epoch(servers({2, 3, 4})));
  configs.set_previous_voters({{without_addresses(voters({1, 2, 3, 4, 5}))}});
  CHECK(configs.is_quorum_for_epoch(servers({3, 4, 5})));
  SECTION("a directory stands for the server that had it, where that one is no member any more") {
    Configs renumbered(voters({4, 5, 6}));
    renumbered.set_previous_voters({{without_addresses(voters({1, 2, 3}))}});
    CHECK_FALSE(renumbered.is_quorum_for_epoch(servers({4, 5, 6})));
    renumbered.stand_in(ServerId{4}, ServerId{1});
    renumbered.stand_in(ServerId{5}, ServerId{1});
    CHECK_FALSE(renumbered.is_quorum_for_epoch(servers({4, 5, 6})));
    renumbered.stand_in(ServerId{5}, ServerId{2});
    CHECK(renumbered.is_quorum_for_epoch(servers({4, 5, 6})));
  }
  SECTION("not behind a reconfiguration: that has asked them") {
    Membership later = voters({4, 5, 6});
    later.version = Zxid::of(3, 1).value;
    Configs reconfigured(later);
    reconfigured.set_previous_voters({{without_addresses(voters({1, 2, 3}))}});
    CHECK(reconfigured.is_quorum_for_epoch(servers({4, 5})));
  }
}

}  // namespace paddock::zab
