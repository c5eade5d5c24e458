#include <catch2/catch.hpp>

#include "ensemble.h"

namespace paddock::replica::testing {
namespace {

std::string_view guarded_value(Member& member) {
  const znode::Tree& tree = member.replica().state().tree();
  return tree.data(tree.find("/db")).view();
}

// Servers whose snapshots come from their checkpoints. Only the log has the value "right" of /db.
struct Guarded : Ensemble {
  explicit Guarded(int voters = 3, int observers = 0) : Ensemble(voters, observers) {
    serve_checkpoints();
    leader().client().create("/db", 0, "right");
    run();
  }

  ServerStatus status(Member& member) { return member.replica().status(now()); }
  static void flip_bit(Member& member) { const_cast<char&>(guarded_value(member).front()) ^= 1; }
  void corrupt(Member& member) {
    flip_bit(member);
    znode::StateCheck check;
    REQUIRE(member.replica().check_state(check, SIZE_MAX, now()) == znode::StateCheck::Result::corrupt);
  }
  // These servers log and apply another value than the leader has prepared. Returns when they have noticed.
  void diverge(const std::vector<Member*>& members) {
    leader().client().set("/db", "right");
    for (Member* member : members) alter_last_proposal(*member, "right", "wrong");
    const auto has_noticed = [&](Member* member) { return status(*member).integrity.divergences > 0; };
    for (int packets = 0; !std::ranges::all_of(members, has_noticed); ++packets) {
      REQUIRE(packets < 1000);
      run(1);
    }
  }
  void require_serves(Member& member, std::string_view value) {
    REQUIRE(status(member).serving);
    CHECK(guarded_value(member) == value);
    Client client = member.client();
    client.create("/probe", 2);
    run();
    CHECK(client.heard() == Heard{"1 ok"});
  }
};

}  // namespace

TEST_CASE("state guard: a corrupt value never reaches the checkpoint, and is reloaded from the log") {
  Guarded ensemble(3, 1);
  Member& member = ensemble.server(GENERATE(1, 2, 3, 4));
  Guarded::flip_bit(member);
  const size_t deltas = member.disk().deltas.size();
  member.replica().cut_delta();
  member.step();
  CHECK(member.disk().deltas.size() == deltas);
  member.step();
  CHECK_FALSE(ensemble.status(member).serving);
  ensemble.pass(1000);
  ensemble.require_serves(member, "right");
  CHECK(ensemble.status(member).integrity.repairs == 1);
  CHECK_FALSE(member.disk().base.has_value());
  member.replica().cut_delta();
  member.step();
  CHECK(member.disk().state()->checksum() == member.replica().state().checksum());
}

TEST_CASE("state guard: all servers recover from corruption at the same time") {
  const int voters = GENERATE(1, 3);
  Guarded ensemble(voters);
  for (int id = 1; id <= voters; ++id) ensemble.corrupt(ensemble.server(id));
  ensemble.pass(5000);
  for (int id = 1; id <= voters; ++id) ensemble.require_serves(ensemble.server(id), "right");
}

TEST_CASE(
    "state guard: with a damaged checkpoint too, a server still completes the quorum and copies its peer") {
  Guarded ensemble;
  Member& member = GENERATE(true, false) ? ensemble.leader() : ensemble.follower();
  ensemble.stop(ensemble.other_follower());
  ensemble.damage_checkpoint(member);
  ensemble.corrupt(member);
  ensemble.pass(8000);
  ensemble.require_serves(member, "right");
  CHECK(member.disk().base.has_value());
  CHECK(ensemble.status(member).integrity.tolerated == 0);
}

TEST_CASE("state guard: if no voter can be repaired, all keep serving and report it") {
  Guarded ensemble;
  for (const int id : {1, 2, 3}) {
    ensemble.damage_checkpoint(ensemble.server(id));
    ensemble.corrupt(ensemble.server(id));
  }
  ensemble.pass(5000);
  for (const int id : {1, 2, 3}) {
    ensemble.require_serves(ensemble.server(id), "sight");
    CHECK(ensemble.status(ensemble.server(id)).integrity.is_wrong);
  }
}

TEST_CASE("state guard: a leader proposes nothing once it knows of corruption, and the write is not lost") {
  Guarded ensemble;
  Member& leader = ensemble.leader();
  Client client = ensemble.follower().client();
  const Zxid before = leader.replica().state().last_applied();
  client.create("/db/child");
  ensemble.corrupt(leader);
  ensemble.pass(1000);
  CHECK(client.heard() == Heard{"1 ok"});
  CHECK(Zxid{client.replies().back().header.zxid}.epoch() > before.epoch());
}

TEST_CASE("state guard: a diverged server stops serving and copies a right one, each time") {
  Guarded ensemble;
  Member& member = GENERATE(true, false) ? ensemble.leader() : ensemble.follower();
  ensemble.diverge({&member});
  CHECK_FALSE(ensemble.status(member).serving);
  ensemble.pass(3000);
  for (const int id : {1, 2, 3}) ensemble.require_serves(ensemble.server(id), "right");
  ensemble.diverge({&member});
  ensemble.pass(3000);
  ensemble.require_serves(member, "right");
  CHECK(ensemble.status(member).integrity.repairs == 2);
}

TEST_CASE("state guard: two diverged voters do not outvote the right one") {
  Guarded ensemble;
  ensemble.diverge({&ensemble.leader(), &ensemble.other_follower()});
  ensemble.pass(10'000);
  for (const int id : {1, 2, 3}) ensemble.require_serves(ensemble.server(id), "right");
}

TEST_CASE(
    "state guard: a diverged server that wins an election sends no snapshot and transfers the leadership") {
  Guarded ensemble(3, 1);
  Member& leader = ensemble.leader();
  Member& right = ensemble.follower();
  Member& diverged = ensemble.other_follower();  // it has the higher id
  Member& empty = ensemble.server(4);
  ensemble.stop(empty);
  ensemble.wipe(empty);
  ensemble.diverge({&diverged});
  ensemble.stop(leader);
  ensemble.start(empty);
  ensemble.pass(10'000);
  CHECK(ensemble.status(diverged).stats.snap_syncs > 0);  // it has led, and was asked for one
  for (Member* member : {&right, &diverged, &empty}) ensemble.require_serves(*member, "right");
  CHECK(ensemble.status(empty).integrity.divergences == 0);
  CHECK(ensemble.status(right).integrity.divergences == 0);
}

TEST_CASE("state guard: the only right voter takes over although it is drained") {
  Guarded ensemble;
  Member& leader = ensemble.leader();
  ensemble.follower().replica().engine().set_leaving(true);
  ensemble.diverge({&leader, &ensemble.other_follower()});
  ensemble.pass(10'000);
  ensemble.require_serves(leader, "right");
}

TEST_CASE("state guard: a diverged server finds the mismatch again after a restart") {
  Guarded ensemble;
  Member& member = ensemble.follower();
  ensemble.diverge({&member});
  const size_t deltas = member.disk().deltas.size();
  member.replica().drain(ensemble.now());
  member.step();
  CHECK(member.disk().deltas.size() == deltas);
  ensemble.stop(member);
  ensemble.start(member);
  ensemble.pass(3000);
  ensemble.require_serves(member, "right");
}

TEST_CASE("state guard: a mismatch on every running voter stops nobody and is reported") {
  Guarded ensemble;
  std::vector<Member*> members{&ensemble.leader(), &ensemble.follower(), &ensemble.other_follower()};
  const bool is_one_down = GENERATE(false, true);
  if (is_one_down) {
    ensemble.stop(*members.back());
    members.pop_back();
  }
  ensemble.diverge(members);
  ensemble.pass(is_one_down ? 5500 : 100);
  for (Member* member : members) {
    ensemble.require_serves(*member, "wrong");
    CHECK(ensemble.status(*member).integrity.tolerated == 1);
    CHECK_FALSE(member->disk().base.has_value());
  }
}

TEST_CASE("state guard: the wait for an absent voter expires no session") {
  Guarded ensemble;
  Member& leader = ensemble.leader();
  Member& follower = ensemble.follower();
  ensemble.stop(ensemble.other_follower());
  const Client client = leader.client(4000);
  ensemble.run();
  const SessionId session = client.session();
  ensemble.diverge({&leader, &follower});
  ensemble.pass(8000);
  REQUIRE(ensemble.status(leader).serving);
  CHECK(leader.replica().state().has_session(session));
  ensemble.pass(8000);
  CHECK_FALSE(leader.replica().state().has_session(session));
}

TEST_CASE("state guard: seeded faults and restarts leave no server with a wrong value") {
  Random random(GENERATE(range(1U, 21U)));
  Guarded ensemble;
  const auto any = [&]() -> Member& { return ensemble.server(1 + static_cast<int64_t>(random.next() % 3)); };
  for (int round = 0; round < 5; ++round) {
    random.next() % 2 == 0 ? ensemble.corrupt(any()) : ensemble.diverge({&any()});
    ensemble.pass(static_cast<int64_t>(random.next() % 3) * 50);
    ensemble.run(random.next() % 30);
    Member& restarted = any();
    ensemble.stop(restarted);
    ensemble.start(restarted);
    for (int step = 0; step < 300; ++step) {
      ensemble.pass(50);
      for (const int id : {1, 2, 3}) {
        Member& member = ensemble.server(id);
        if (member.replica().serving() && !member.replica().is_state_corrupt())
          REQUIRE(guarded_value(member) == "right");
      }
    }
    for (const int id : {1, 2, 3}) ensemble.require_serves(ensemble.server(id), "right");
  }
}

}  // namespace paddock::replica::testing
