#include "tests/sim/holder_checker.h"

#include <catch2/catch.hpp>

namespace paddock::sim {
namespace {

constexpr ServerId kOldLeader{1}, kNewLeader{2};
constexpr SessionId kEnded{7}, kAlive{8};

Instant at(int64_t ms) {
  return Instant{}.plus_ms(ms);
}

}  // namespace

TEST_CASE("a server of an earlier epoch is silent for a session that has ended since") {
  HolderChecker checker(1000);
  checker.sends(kOldLeader, 3, kEnded, at(0));
  checker.expired(kEnded, Zxid::of(4, 9), at(5000));
  CHECK_THROWS_AS(checker.sends(kOldLeader, 3, kEnded, at(5001)), Violation);
  checker.sends(kOldLeader, 3, kAlive, at(5001));
  checker.sends(kNewLeader, 4, kEnded, at(5001));  // that it has ended
}

TEST_CASE("a session ends when its client has given it up") {
  HolderChecker checker(1000);
  checker.sends(kOldLeader, 3, kEnded, at(0));
  CHECK_THROWS_AS(checker.expired(kEnded, Zxid::of(4, 9), at(900)), Violation);
  // A notification does not renew a session.
  checker.sends(kNewLeader, 4, kAlive, at(0));
  checker.expired(kAlive, Zxid::of(4, 10), at(900));
}

TEST_CASE("no leader expires a session that its client still trusts after a response") {
  HolderChecker checker(1000);
  checker.responds(kOldLeader, 4, kEnded, at(0));
  SECTION("not even in the same epoch") {
    CHECK_THROWS_AS(checker.expired(kEnded, Zxid::of(4, 9), at(999)), Violation);
  }
  SECTION("and no response follows the expiry") {
    checker.expired(kEnded, Zxid::of(4, 9), at(1000));
    CHECK_THROWS_AS(checker.responds(kNewLeader, 4, kEnded, at(1001)), Violation);
  }
  SECTION("unless the client closes the session") {
    checker.gives_up(kEnded);
    CHECK_NOTHROW(checker.expired(kEnded, Zxid::of(4, 9), at(10)));
    CHECK_NOTHROW(checker.responds(kNewLeader, 4, kEnded, at(11)));
  }
}

}  // namespace paddock::sim
