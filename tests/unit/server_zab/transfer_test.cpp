// Rule "successors are ready": every kind of transfer checks its successor in the same way, at any distance.
#include <catch2/catch.hpp>

#include "ensemble.h"

namespace paddock::zab::test {
namespace {

constexpr int32_t kPriorityDelayMs = 2000;

enum class Request { stop, drain, move, priority };

// Five voters, of which server 5 leads. Server 1 is the first to pass a check.
struct TransferEnsemble : Ensemble {
  TransferEnsemble() : Ensemble(5) {
    options.tick_ms = 2000;
    options.priority.delay_ms = kPriorityDelayMs;
    start_all();
    REQUIRE(run_until([&] { return leader() == 5 && all_converged(); }));
  }

  // Passes time in steps of 10 ms until another server leads, and returns that server, or 0.
  int64_t transfer(Request request, int64_t limit_ms) {
    const Instant asked_at = now().monotonic;
    if (request == Request::stop) engine(5).stop();
    if (request == Request::drain) engine(5).transfer_leadership();
    if (request == Request::priority) engine(4).set_condition(PriorityOptions{10, kPriorityDelayMs});
    while (now().monotonic < asked_at.plus_ms(limit_ms)) {
      if (request == Request::move) std::ignore = engine(5).transfer_leadership_to(ServerId{4}, asked_at);
      step();
      if (leader() != 5 && leader() != 0) return leader();
    }
    return 0;
  }
  void step() {
    if (writes && engine(5).status().may_propose()) propose(5);
    touch(5);
    run_for(10);
  }

  bool writes = false;
};

}  // namespace

TEST_CASE("a leader that stops or is drained passes over a follower whose idle disk hangs") {
  TransferEnsemble five;
  five.server(1).is_disk_hung = true;
  CHECK(five.transfer(GENERATE(Request::stop, Request::drain), 50) == 2);
}

TEST_CASE("a chosen successor whose idle disk hangs gets no leadership, and writes continue") {
  TransferEnsemble five;
  five.server(4).is_disk_hung = true;
  CHECK(five.transfer(GENERATE(Request::move, Request::priority), 6000) == 0);
  CHECK(five.engine(5).status().may_propose());
  CHECK(five.engine(5).status().epochs().current == 1);
}

TEST_CASE("a distant successor takes over under steady writes, without an election") {
  const Request request = GENERATE(Request::stop, Request::drain, Request::move, Request::priority);
  const int64_t round_trip_ms = GENERATE(100, 340, 480);
  const bool are_all_distant = GENERATE(false, true);
  CAPTURE(request, round_trip_ms, are_all_distant);
  TransferEnsemble five;
  for (int64_t a = 1; a <= 5; ++a) {
    for (int64_t b = 1; b < a; ++b)
      five.separate(a, b, are_all_distant || a == 4 || b == 4 ? round_trip_ms : 0);
  }
  five.writes = true;
  for (int step = 0; step < 200; ++step) five.step();
  const int64_t successor = five.transfer(request, 10'000);
  REQUIRE(successor != 0);
  if (request == Request::move || request == Request::priority) CHECK(successor == 4);
  five.run_for(5000);
  REQUIRE(five.converged({1, 2, 3, 4}));
  CHECK(five.engine(successor).status().epochs().current == 2);
  for (const int64_t id : {1, 2, 3, 4})
    CHECK(five.engine(id).status().election_reason() == "lost server 5: it has transferred its leadership");
}

TEST_CASE("a preferred server may be 0.5 s away, and a single slower round trip does not count against it") {
  const int64_t round_trip_ms = GENERATE(480, 540);
  TransferEnsemble five;
  five.separate(4, 5, round_trip_ms);
  five.run_for(2000);
  five.engine(4).set_condition(PriorityOptions{10, kPriorityDelayMs});
  for (int second = 0; second < 10 && five.leader() == 5; ++second) {
    five.separate(4, 5, round_trip_ms + 100);
    five.run_for(150);
    five.separate(4, 5, round_trip_ms);
    five.run_for(850);
  }
  REQUIRE(five.run_until([&] { return five.leader() != 0; }, 5000));
  CHECK(five.leader() == (round_trip_ms <= 500 ? 4 : 5));
}

TEST_CASE("followers give up on a successor whose disk hangs after its check") {
  const bool hangs_in_discovery = GENERATE(true, false);
  TransferEnsemble five;
  five.engine(5).stop();
  five.touch(5);
  REQUIRE(five.run_until([&] {
    const EngineStatus successor = five.engine(1).status();
    return successor.role() == Role::leading && (hangs_in_discovery || successor.phase() != Phase::discovery);
  }));
  five.server(1).is_disk_hung = true;
  REQUIRE(five.run_until([&] { return five.leader() == 4; }, 3500));
  CHECK_THAT(five.engine(2).status().election_reason(), Catch::Contains("has not begun to lead"));
}

TEST_CASE("a follower does not blame the successor for the time that its own disk takes") {
  TransferEnsemble five;
  five.engine(5).transfer_leadership();
  five.touch(5);
  REQUIRE(five.run_until([&] { return five.engine(4).status().leader() == ServerId{1}; }));
  five.server(4).is_disk_hung = true;
  five.run_for(8000);
  five.server(4).is_disk_hung = false;
  REQUIRE(five.run_until([&] { return five.all_converged(); }, 100));
  CHECK(five.engine(4).status().election_reason() == "lost server 5: it has transferred its leadership");
}

TEST_CASE("an input with an earlier time does not restart the successor check") {
  TransferEnsemble five;
  Engine& leader = five.engine(5);
  const Now earlier = five.now();
  five.pass(1);
  leader.tick(five.now());
  GENERATE(true, false) ? leader.stop() : leader.transfer_leadership();
  leader.tick(earlier);
  CHECK_FALSE(leader.take_ready().empty());
  CHECK(leader.take_ready().empty());  // the owner takes work until there is none
}

TEST_CASE("writes continue until a follower has passed its check, and no equal one is awaited") {
  TransferEnsemble five;
  for (const int64_t id : {1, 2, 3, 4}) five.server(id).is_disk_hung = true;
  CHECK(five.transfer(GENERATE(Request::stop, Request::drain), 2000) == 0);
  CHECK(five.engine(5).status().may_propose());
  five.server(1).is_disk_hung = false;
  five.run_for(5);
  CHECK_THAT(five.engine(5).status().election_reason(), Catch::Contains("server 1 takes over"));
}

TEST_CASE("a follower with a higher priority is awaited while writes continue") {
  TransferEnsemble five;
  five.engine(5).set_condition(PriorityOptions{20, kPriorityDelayMs});
  five.engine(2).set_condition(PriorityOptions{10, kPriorityDelayMs});
  five.run_for(1000);
  five.server(2).is_disk_hung = true;
  CHECK(five.transfer(Request::drain, 200) == 0);
  CHECK(five.engine(5).status().may_propose());
  five.server(2).is_disk_hung = false;
  CHECK(five.run_until([&] { return five.leader() == 2; }, 100));
}

TEST_CASE("a leader whose followers all have slow disks still names one") {
  TransferEnsemble five;
  for (const int64_t id : {1, 2, 3, 4}) five.server(id).is_disk_hung = true;
  CHECK(five.transfer(Request::stop, 3500) == 0);
  for (const int64_t id : {1, 2, 3, 4}) five.server(id).is_disk_hung = false;
  CHECK(five.engine(5).status().election_reason() ==
        "this server has given up its leadership because it is stopping; server 3 takes over");
  CHECK(five.run_until([&] { return five.leader() != 0; }, 1000));
}

}  // namespace paddock::zab::test
