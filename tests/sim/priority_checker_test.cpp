#include "tests/sim/priority_checker.h"

#include <catch2/catch.hpp>

namespace paddock::sim {

TEST_CASE("a transfer for a priority needs a stable delay, which doubles with each attempt") {
  PriorityChecker checker(1000);
  const auto transfer_at = [&](int64_t ms) {
    return rule_broken_by([&] { checker.transfer_begins(Instant{}.plus_ms(ms)); });
  };
  checker.is_unfit(Instant{}.plus_ms(5000));
  CHECK(transfer_at(5500) == "P3");
  CHECK(transfer_at(6000).empty());
  CHECK(transfer_at(7500) == "P3");
  CHECK(transfer_at(8000).empty());
}

TEST_CASE("a misplaced leader and a lost connection break the rules of priorities") {
  CHECK(rule_broken_by([] { PriorityChecker::leads(ServerId{1}, ServerId{2}, ""); }) == "P4");
  CHECK(rule_broken_by([] { PriorityChecker::client_lost_connections(1); }) == "P5");
}

}  // namespace paddock::sim
