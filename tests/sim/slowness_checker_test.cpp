#include "tests/sim/slowness_checker.h"

#include <catch2/catch.hpp>

namespace paddock::sim {

TEST_CASE("a window may be exceeded by its slack and no more") {
  const SlownessChecker checker(100, 10, false);
  CHECK(rule_broken_by([&] { checker.proposes(ServerId{1}, 210); }).empty());
  CHECK(rule_broken_by([&] { checker.proposes(ServerId{1}, 211); }) == "Z17");
  CHECK(rule_broken_by([&] { checker.forwards(ServerId{2}, 110); }).empty());
  CHECK(rule_broken_by([&] { checker.forwards(ServerId{2}, 111); }) == "Z17");
}

TEST_CASE("slowness may delay a client only if it concerns the quorum, and never ends a role or connection") {
  const SlownessChecker slow_quorum(100, 10, false);
  const SlownessChecker fast_quorum(100, 10, true);
  CHECK(rule_broken_by([&] { slow_quorum.client_waits(ServerId{1}, true, 60'000); }).empty());
  CHECK(rule_broken_by([&] { fast_quorum.client_waits(ServerId{1}, true, 1000); }).empty());
  CHECK(rule_broken_by([&] { fast_quorum.client_waits(ServerId{1}, true, 1001); }) == "C20");
  CHECK(rule_broken_by([&] { slow_quorum.client_waits(ServerId{1}, false, 0); }) == "C19");
  CHECK(rule_broken_by([] { SlownessChecker::keeps_up(ServerId{1}, false); }) == "Z16");
}

}  // namespace paddock::sim
