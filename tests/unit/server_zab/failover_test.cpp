// When a leader whose machine has gone is left, and what its silence means to those who still serve clients.
#include <catch2/catch.hpp>

#include "ensemble.h"
#include "lone_engine.h"
#include "protocol/jute/codec.h"
#include "server/zab/learner/leader_failure_detector.h"

namespace paddock::zab::test {
namespace {

using quorum::PacketType;

constexpr uint32_t kEpoch = 3;
constexpr int64_t kGoneMs = 600;  // longer than silence_ms

// Server 1 of three or five; the one with the highest id leads it.
struct Follower : LoneEngine {
  explicit Follower(int64_t members = 3) : LoneEngine(1, members) {
    options.tick_ms = 2000;
    log({Zxid::of(kEpoch - 1, 1)}, Zxid::of(kEpoch - 1, 1));
    start();
    elect(members);
    up(link());
    say(link(), PacketType::leader_info, Zxid::of(kEpoch, 0), leader_info_data(quorum::kProtocolBacked));
    persist();
    say(link(), PacketType::diff, Zxid::of(kEpoch - 1, 1));
    say(link(), PacketType::new_leader, Zxid::of(kEpoch, 0));
    persist();
    say(link(), PacketType::up_to_date, Zxid{-1});
    persist();
    sent(link());
  }
  LinkId link() const { return dialled()->link; }
  void ping(int64_t answers, int64_t backed_ms, bool may_be_left = true) {
    const std::string data = jute::encoded(quorum::LeaderWord{answers, backed_ms, may_be_left});
    say(link(), PacketType::ping, {}, quorum::Buffer(data));
  }
  void answer() { (*this)->send_to_leader(PacketType::ping, {}, Bytes(""), {}); }
  void silence(int64_t ms) {
    (*this)->notify(LinkSilent{link(), ms}, now());
    look();
  }
  int64_t members() const { return static_cast<int64_t>(options.membership.members.size()); }
  void hear(int64_t from, quorum::PeerState state, int64_t leader, int32_t version = 2) {
    (*this)->election_message(ServerId{from}, {state, ServerId{leader}, {}, 100, kEpoch, version, {}}, now());
    look();
  }
  void hear_of_silence(int64_t from) {
    hear(from, quorum::PeerState::following, members(), quorum::kNoticeOfSilence);
  }
  bool follows() { return (*this)->status().role() == Role::following; }
};

// Server 3 of three, which leads epoch 3.
struct BackedLeader : LoneEngine {
  explicit BackedLeader(int32_t others = quorum::kProtocolBacked) : LoneEngine(3, 3) {
    options.tick_ms = 2000;
    start();
    elect(3);
    follow(1, others);
    follow(2, quorum::kProtocolBacked);
  }
  // Server 7's is the first, so that the last PING goes to a follower.
  static LinkId link(int64_t server) {
    return LinkId{kFirstLearner.value + static_cast<uint64_t>(server % 7)};
  }
  void follow(int64_t server, int32_t version, PacketType type = PacketType::follower_info) {
    up(link(server));
    say(link(server), type, Zxid::of(kEpoch - 1, 0), jute::encoded(quorum::LearnerInfo{server, version, 0}));
    persist();
    say(link(server), PacketType::ack_epoch, {}, ack_epoch_data(0, {}));
    persist();
    say(link(server), PacketType::ack, Zxid::of(kEpoch, 0));
  }
  // The next PINGs leave, and the followers answer.
  void beat() {
    sent(link(1)), sent(link(2));
    pass(100);
    for (const int64_t id : {1, 2}) {
      const std::string packets = sent(link(id));
      REQUIRE(packets.find("PING") != std::string::npos);
      say(link(id), PacketType::ping, {}, std::string_view(""));
    }
  }
  void answer_ping(int64_t server) { say(link(server), PacketType::ping, {}, std::string_view("")); }
  void report_tested_disk(int64_t server) {
    const quorum::PriorityReport report{
        .round = INT32_MAX, .priority = 1, .has_tested_disk = true, .heard = {}};
    say(link(server), PacketType::priority, {}, quorum::encode_priority_report(report));
  }
  // Both followers log the proposal.
  void replicate(uint32_t counter) {
    (*this)->propose(Zxid::of(kEpoch, counter), Bytes("x"));
    look();
    for (const int64_t id : {1, 2}) say(link(id), PacketType::ack, Zxid::of(kEpoch, counter));
  }
  // As the last PING says.
  bool may_be_left() {
    const auto said = jute::decoded<quorum::LeaderWord>(data_of(PacketType::ping));
    REQUIRE(said);
    return said->may_be_left;
  }
  bool serves(int64_t server) { return sent(link(server)).find("UPTODATE") != std::string::npos; }
};

// Server 3 leads, and syncLimit is 10 s.
void start_converged(Ensemble& ensemble) {
  ensemble.options.tick_ms = 2000;
  ensemble.start_all();
  REQUIRE(ensemble.run_until([&] { return ensemble.leader() == 3 && ensemble.all_converged(); }, 2000));
  ensemble.run_for(500);
}

}  // namespace

TEST_CASE("a leader may be left early while all who learn from it heed its backing") {
  BackedLeader leader;
  leader.beat();
  CHECK(leader.may_be_left());
  // One of another kind is served when a quorum knows that nobody may.
  leader.follow(7, quorum::kProtocolPaddock, PacketType::observer_info);
  CHECK_FALSE(leader.serves(7));
  leader.beat();
  CHECK_FALSE(leader.may_be_left());
  CHECK(leader.serves(7));
  leader.down(BackedLeader::link(7));
  leader.beat();
  CHECK(leader.may_be_left());
}

TEST_CASE("with a follower of another kind from the beginning everything is as in ZooKeeper") {
  BackedLeader leader(quorum::kProtocolJava);
  leader.beat();
  CHECK(leader.data_of(PacketType::ping).empty());
  CHECK_FALSE(leader->status().confirmed_at());
}

TEST_CASE("a new leader does not pass on the quorum confirmation of its previous role") {
  Follower server(5);
  server.ping(0, 10);
  server.down(server.link());
  server.persist();
  server.elect(1);
  const auto link = BackedLeader::link;
  for (const int64_t id : {2, 3}) {
    const int32_t version = id == 2 ? quorum::kProtocolJava : quorum::kProtocolBacked;
    server.up(link(id));
    server.say(link(id), PacketType::follower_info, Zxid::of(kEpoch, 0),
               jute::encoded(quorum::LearnerInfo{id, version, 0}));
  }
  server.persist();
  for (const int64_t id : {2, 3})
    server.say(link(id), PacketType::ack_epoch, o(1), id == 2 ? jute::encoded(2) : ack_epoch_data(2, o(1)));
  server.persist();
  server.say(link(3), PacketType::ack, Zxid::of(kEpoch + 1, 0));
  server.pass(100);
  REQUIRE(server->status().confirmed_at());
  REQUIRE(server.sent(link(3)).find("PING") != std::string::npos);
  CHECK(server.data_of(PacketType::ping).empty());
}

TEST_CASE("a leader whose machine is gone is left when a quorum does not hear it") {
  Follower follower(5);
  follower.ping(0, 10);
  follower.hear_of_silence(2);
  follower.hear_of_silence(3);
  CHECK(follower.follows());  // this one hears it
  follower.silence(kGoneMs);
  CHECK_FALSE(follower.follows());
}

TEST_CASE("a leader that only a minority does not hear is followed until syncLimit") {
  Follower follower(5);
  follower.ping(0, 10);
  follower.silence(kGoneMs);
  follower.hear_of_silence(2);
  SECTION("what was said long ago counts no more") {
    follower.pass(2000);
    follower.hear_of_silence(3);
    CHECK(follower.follows());
  }
  SECTION("one who follows it does not count") {
    follower.hear(3, quorum::PeerState::following, 5);
    CHECK(follower.follows());
  }
  SECTION("one who is looking for a leader does") {
    follower.hear(3, quorum::PeerState::looking, 3);
    CHECK_FALSE(follower.follows());
  }
  SECTION("and one who follows another") {
    follower.hear(3, quorum::PeerState::following, 4);
    CHECK_FALSE(follower.follows());
  }
  SECTION("and then it is left") {
    follower.pass(9000);
    CHECK(follower.follows());
    follower.pass(1100);
    CHECK_FALSE(follower.follows());
  }
}

TEST_CASE("who was looking for a leader before that one was heard last does not count") {
  Follower follower;
  follower.hear(2, quorum::PeerState::looking, 2);
  follower.ping(0, 10);
  follower.silence(kGoneMs);
  CHECK(follower.follows());
}

TEST_CASE("while a server of another kind follows nobody leaves early") {
  Follower follower;
  follower.ping(0, 10, false);
  follower.silence(kGoneMs);
  follower.hear_of_silence(2);
  CHECK(follower.follows());
}

TEST_CASE("a silent leader's machine is given something to acknowledge at each beat") {
  Follower follower;
  follower.ping(0, 10);
  follower.pass(150);
  CHECK(follower.sent(follower.link()).empty());
  follower.pass(150);
  CHECK(follower.sent(follower.link()) == " ACK0.0 ACK0.0");
}

TEST_CASE("a leader whose packet arrives slowly is neither stalled nor silent") {
  Follower follower;
  follower.ping(0, 10);
  for (int64_t ms = 0; ms < 12'000; ms += 100) {
    follower.pass(100);
    follower->notify(LinkReceiving{follower.link()}, follower.now());
    follower.hear_of_silence(2);
  }
  CHECK(follower.follows());
  CHECK(follower.sent(follower.link()).ends_with(" ACK0.0"));  // so that the leader hears this server
}

TEST_CASE("a follower whose request arrives slowly is not silent") {
  BackedLeader leader;
  for (int64_t ms = 0; ms < 12'000; ms += 100) {
    leader.pass(100);
    leader->notify(LinkReceiving{BackedLeader::link(1)}, leader.now());
  }
  leader.look();
  CHECK_FALSE(leader.closed(BackedLeader::link(1)));
  CHECK(leader.closed(BackedLeader::link(2)));
}

TEST_CASE("syncLimit drops a voter that lags behind the quorum, but not one that the quorum waits for") {
  BackedLeader leader;
  for (uint32_t counter = 1; counter <= 6; ++counter) leader->propose(Zxid::of(kEpoch, counter), Bytes("x"));
  for (uint32_t counter = 1; counter <= 6; ++counter) {
    for (int beat = 0; beat < 30; ++beat) {
      leader.pass(100);
      for (const int64_t id : {1, 2}) leader.say(BackedLeader::link(id), PacketType::ack, Zxid{});
    }
    leader.persist();
    leader.say(BackedLeader::link(1), PacketType::ack, Zxid::of(kEpoch, counter));
  }
  CHECK(leader->status().last_committed() == Zxid::of(kEpoch, 6));
  CHECK_FALSE(leader.closed(BackedLeader::link(1)));
  CHECK(leader.closed(BackedLeader::link(2)));
}

TEST_CASE("a learner reports a backlog when its disk is far behind the broadcast") {
  Follower follower;
  const std::string txn(1 << 20, 'x');
  for (uint32_t counter = 1; counter <= 129; ++counter) {
    CHECK_FALSE(follower->status().sync_backlog_bytes());
    follower.say(follower.link(), PacketType::proposal, Zxid::of(kEpoch, counter), txn);
  }
  CHECK(follower->status().sync_backlog_bytes() == size_t{129} << 20);
  follower.persist();
  CHECK_FALSE(follower->status().sync_backlog_bytes());
}

TEST_CASE("a leader stops proposing and hands over when its disk is far behind the quorum") {
  BackedLeader leader;
  const Bytes txn(std::string(1 << 20, 'x'));
  for (uint32_t counter = 1; counter <= 129; ++counter) {
    REQUIRE(leader->status().may_propose());
    leader->propose(Zxid::of(kEpoch, counter), txn);
    for (const int64_t id : {1, 2})
      leader.say(BackedLeader::link(id), PacketType::ack, Zxid::of(kEpoch, counter));
  }
  CHECK_FALSE(leader->status().may_propose());
  CHECK(leader->status().last_committed() == Zxid::of(kEpoch, 129));
  for (const int64_t id : {1, 2}) leader.report_tested_disk(id);
  for (const int64_t id : {1, 2}) leader.answer_ping(id);
  CHECK_FALSE(leader.data_of(PacketType::hand_over).empty());
}

TEST_CASE("a leader that stops or is drained names the follower that has acknowledged the most") {
  const int64_t fast = GENERATE(1, 2);
  const bool stops = GENERATE(true, false);
  BackedLeader leader;
  for (uint32_t counter = 1; counter <= 2; ++counter) leader->propose(Zxid::of(kEpoch, counter), Bytes("x"));
  leader.look();
  leader.persist();
  leader.say(BackedLeader::link(fast), PacketType::ack, Zxid::of(kEpoch, 2));
  leader.say(BackedLeader::link(3 - fast), PacketType::ack, Zxid::of(kEpoch, 1));
  for (int beat = 0; beat < 6; ++beat) leader.beat();
  stops ? leader->stop() : leader->transfer_leadership();
  leader.look();
  for (const int64_t id : {1, 2}) leader.report_tested_disk(id);
  for (const int64_t id : {1, 2}) leader.answer_ping(id);
  const auto named = jute::decoded<quorum::HandOver>(leader.data_of(PacketType::hand_over));
  REQUIRE(named);
  CHECK(named->next_leader == fast);
  CHECK(leader.closed(BackedLeader::link(3 - fast)));  // nobody waits for it to leave
  CHECK_FALSE(leader.closed(BackedLeader::link(fast)));
}

TEST_CASE("a drained leader names only a follower that has answered a new PING") {
  BackedLeader leader;
  leader.beat();
  leader->transfer_leadership();
  leader.look();
  for (const int64_t id : {1, 2}) leader.report_tested_disk(id);
  leader.answer_ping(1);
  const auto named = jute::decoded<quorum::HandOver>(leader.data_of(PacketType::hand_over));
  REQUIRE(named);
  CHECK(named->next_leader == 1);
}

TEST_CASE("a stopping leader resigns before its host gives up if no follower's disk works") {
  BackedLeader leader;
  leader->propose(Zxid::of(kEpoch, 1), Bytes("x"));
  leader->stop();
  leader.pass(3000);
  leader.pass(1499);
  CHECK(leader->status().role() == Role::leading);
  leader.pass(1);
  CHECK(leader->status().role() == Role::looking);
}

TEST_CASE("a leader keeps its role with a slow disk, and gives it up after syncLimit without a completion") {
  BackedLeader leader;
  for (uint32_t counter = 1; counter <= 3; ++counter) {
    leader.persist();
    leader.replicate(counter);
    for (int beat = 0; beat < 100; ++beat) leader.beat();
    REQUIRE(leader->status().may_propose());
  }
  leader.beat();
  CHECK_FALSE(leader->status().may_propose());
}

TEST_CASE("a leader with a hung disk stays while its followers are no quorum and no write waits") {
  BackedLeader leader;
  leader.replicate(1);
  leader->notify(LinkDown{BackedLeader::link(2)}, leader.now());
  for (int beat = 0; beat < 200; ++beat) {
    leader.pass(100);
    leader.answer_ping(1);
  }
  CHECK(leader->status().may_propose());
}

TEST_CASE("a leader with a hung disk resigns if its followers are no quorum and a write waits") {
  BackedLeader leader;
  leader->notify(LinkDown{BackedLeader::link(2)}, leader.now());
  leader->propose(Zxid::of(kEpoch, 1), Bytes("x"));
  leader.look();
  leader.say(BackedLeader::link(1), PacketType::ack, Zxid::of(kEpoch, 1));
  int64_t led_ms = 0;
  for (; led_ms < 20'000 && leader->status().role() == Role::leading; led_ms += 100) {
    leader.pass(100);
    leader.answer_ping(1);
  }
  CHECK(led_ms >= 10'000);
  CHECK(led_ms <= 11'000);
}

TEST_CASE("a requested successor may lag for a moment, but answering PINGs is not enough") {
  const uint32_t lag_beats = GENERATE(1, 8);
  BackedLeader leader;
  const Instant asked_at = leader.now().monotonic;
  bool is_accepted = false;
  for (uint32_t counter = 1; counter <= 30 && !is_accepted; ++counter) {
    leader->propose(Zxid::of(kEpoch, counter), Bytes("x"));
    leader.look();
    leader.persist();
    leader.say(BackedLeader::link(1), PacketType::ack, Zxid::of(kEpoch, counter));
    if (counter > lag_beats)
      leader.say(BackedLeader::link(2), PacketType::ack, Zxid::of(kEpoch, counter - lag_beats));
    leader.beat();
    leader.report_tested_disk(2);
    is_accepted = leader->transfer_leadership_to(ServerId{2}, asked_at);
  }
  CHECK(is_accepted == (lag_beats == 1));
}

TEST_CASE("a follower knows as much of its leader's backing as was proved to it") {
  Follower follower;
  const Instant acknowledged = follower.now().monotonic;
  CHECK_FALSE(follower->status().confirmed_at());
  follower.pass(50);
  follower.ping(0, 10);
  CHECK(follower->status().confirmed_at() == acknowledged.plus_ms(-10));
  const Instant answered = follower.now().monotonic;
  follower.answer();
  // A word that was long on its way proves no more than the answer that it speaks of.
  follower.pass(5000);
  follower.ping(1, 20);
  CHECK(follower->status().confirmed_at() == answered.plus_ms(-20));
  SECTION("what it has not said cannot have come") {
    follower.ping(9, 0);
    CHECK(follower->status().confirmed_at() == answered);
  }
  SECTION("and no word takes back what was sure") {
    follower.ping(1, 900);
    CHECK(follower->status().confirmed_at() == answered.plus_ms(-20));
  }
}

TEST_CASE("when a leader's machine vanishes the others go on long before syncLimit") {
  Ensemble three(3);
  three.options.tick_ms = 2000;
  three.start_all();
  REQUIRE(three.run_until([&] { return three.leader() == 3 && three.all_converged(); }, 2000));
  three.run_for(500);
  three.pause(3);
  three.stall(1, 3);
  three.stall(2, 3);
  three.tell_silence(1, kGoneMs);
  CHECK(three.engine(1).status().role() == Role::following);
  three.tell_silence(2, kGoneMs);
  CHECK(three.run_until([&] { return three.leader() == 2 && three.converged({1, 2}); }, 300));
}

TEST_CASE("a frozen leader is replaced within the stall limit, and follows when it wakes up") {
  Ensemble three(3);
  start_converged(three);
  three.pause(3);
  three.run_for(1100);
  CHECK(three.engine(1).status().leader() == ServerId{3});
  CHECK(three.run_until([&] { return three.leader() == 2 && three.converged({1, 2}); }, 400));
  CHECK_THAT(three.engine(1).status().election_reason(), Catch::Contains("paddock.leaderStallMs"));
  three.resume(3);
  CHECK(three.run_until([&] { return three.leader() == 2 && three.all_converged(); }, 1000));
}

TEST_CASE("an observer leaves a frozen leader with the voters, who tell it the new one") {
  Ensemble four(3, 1);
  start_converged(four);
  four.pause(3);
  REQUIRE(four.run_until([&] { return four.leader() == 2 && four.converged({1, 2}); }, 2000));
  CHECK(four.run_until([&] { return four.converged({1, 2, 4}); }, 50));
}

TEST_CASE("syncLimit applies to a frozen leader if the stall detector is off or unsafe") {
  Ensemble three(3);
  SECTION("the limit is 0") {
    three.options.stall_ms = 0;
  }
  SECTION("followers may have observers") {
    three.options.observer_master_port = 2191;
  }
  SECTION("an oracle may replace the quorum") {
    three.options.has_oracle = true;
  }
  start_converged(three);
  three.pause(3);
  three.run_for(9500);
  CHECK(three.engine(1).status().leader() == ServerId{3});
  CHECK(three.engine(2).status().leader() == ServerId{3});
}

TEST_CASE("one follower that does not hear the leader causes no election") {
  Ensemble three(3);
  start_converged(three);
  three.stall(1, 3);
  three.run_for(9000);
  for (const int64_t id : {1, 2, 3}) CHECK(three.engine(id).status().leader() == ServerId{3});
}

TEST_CASE("a follower does not count its own pause as the leader's silence") {
  Ensemble three(3);
  start_converged(three);
  for (const int64_t id : {1, 2, 3}) three.pause(id);
  three.pass(5000);
  three.resume(1);
  three.resume(2);
  three.run_for(800);
  three.resume(3);
  three.run_for(3000);
  CHECK(three.leader() == 3);
  CHECK(three.engine(3).status().epochs().current == 1);
}

TEST_CASE("an ensemble whose leaders keep stalling stops electing, and recovers its limit later") {
  Ensemble three(3);
  start_converged(three);
  const auto stall_leader = [&] {
    const int64_t leader = three.leader();
    three.pause(leader);
    three.run_for(2000);
    three.resume(leader);
    three.run_for(1000);
    REQUIRE(three.all_converged());
    return three.leader() != leader;
  };
  for (int round = 0; round < StallLimit::kPromptElections; ++round) CHECK(stall_leader());
  // This takes longer than the limit needs to recover on a healthy ensemble.
  int elections = 0;
  for (int round = 0; round < 50; ++round) elections += stall_leader() ? 1 : 0;
  CHECK(elections <= 1);
  three.run_for(2 * StallLimit::kRecoveryMs);
  CHECK(stall_leader());
}

TEST_CASE("the limit for an unreachable host is a setting") {
  Ensemble three(3);
  three.options.unreachable_ms = GENERATE(0, 1000);
  start_converged(three);
  three.tell_silence(3, 999);
  CHECK(three.engine(3).status().role() == Role::leading);
  three.tell_silence(3, 1000);
  CHECK((three.engine(3).status().role() == Role::leading) == (three.options.unreachable_ms == 0));
}

TEST_CASE("a server that does not hear its leader is told that the others have another one") {
  Follower follower;
  follower->election_message(
      ServerId{2}, {quorum::PeerState::following, ServerId{1}, {}, 100, 2, quorum::kNoticeOfSilence, {}},
      follower.now());
  const Ready ready = follower->take_ready();
  REQUIRE(ready.messages.size() == 1);
  const auto* answer = std::get_if<NotificationOut>(&ready.messages.front());
  REQUIRE(answer);
  CHECK(answer->to == ServerId{2});
  CHECK(answer->message.leader == ServerId{3});
}

TEST_CASE("a leader gives up as early as its followers may leave it") {
  Ensemble three(3);
  three.options.tick_ms = 2000;
  three.start_all();
  REQUIRE(three.run_until([&] { return three.leader() == 3 && three.all_converged(); }, 2000));
  three.run_for(500);
  REQUIRE(three.engine(3).status().confirmed_at());
  CHECK(*three.engine(3).status().confirmed_at() >= three.now().monotonic.plus_ms(-200));
  three.stall(1, 3);
  three.stall(2, 3);
  three.run_for(400);
  CHECK(*three.engine(3).status().confirmed_at() <= three.now().monotonic.plus_ms(-400));
  CHECK(three.engine(3).status().role() == Role::leading);
  three.tell_silence(3, kGoneMs);
  CHECK(three.engine(3).status().role() == Role::looking);
}

}  // namespace paddock::zab::test
