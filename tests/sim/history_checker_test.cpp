#include "tests/sim/history_checker.h"

#include <catch2/catch.hpp>

#include "tests/sim/violation.h"

namespace paddock::sim {
namespace {

constexpr ServerId kServer{1};

}  // namespace

TEST_CASE("H1: a directory has what it held when its server serves again") {
  HistoryChecker checker;
  const auto first = checker.proposed(0), second = checker.proposed(first);
  checker.serves(kServer, 1, first);
  checker.serves(kServer, 1, second);
  CHECK(rule_broken_by([&] { checker.serves(kServer, 1, second); }).empty());
  CHECK(rule_broken_by([&] { checker.serves(kServer, 1, checker.proposed(second)); }).empty());
  CHECK(rule_broken_by([&] { checker.serves(kServer, 1, first); }) == "H1");
  CHECK(rule_broken_by([&] { checker.serves(kServer, 1, checker.proposed(first)); }) == "H1");
  CHECK(rule_broken_by([&] { checker.serves(kServer, 2, 0); }).empty());
  checker.copied(1, 3);
  CHECK(rule_broken_by([&] { checker.serves(kServer, 3, 0); }) == "H1");
}

TEST_CASE("H2: two histories are mixed where a transaction follows another one than it was proposed behind") {
  HistoryChecker checker;
  const auto one = checker.proposed(0), other = checker.proposed(0);
  CHECK(rule_broken_by([&] { checker.logged(kServer, one, checker.proposed(one)); }).empty());
  CHECK(rule_broken_by([&] { checker.logged(kServer, one, checker.proposed(other)); }) == "H2");
}

TEST_CASE("H3: who leads holds what was acknowledged, and begins nothing where somebody holds a history") {
  HistoryChecker checker;
  const auto first = checker.proposed(0), second = checker.proposed(first), fork = checker.proposed(first);
  checker.acknowledged(first);
  checker.acknowledged(second);
  CHECK(rule_broken_by([&] { checker.leads(kServer, second, {}, false); }).empty());
  CHECK(rule_broken_by([&] { checker.leads(kServer, fork, {}, false); }) == "H3");
  CHECK(rule_broken_by([&] { checker.acknowledged(fork); }) == "H3");
  CHECK(rule_broken_by([&] { checker.leads(kServer, checker.proposed(0), {}, false); }).empty());
  checker.serves(kServer, 1, first);
  CHECK(rule_broken_by([&] { checker.leads(kServer, 0, {1, 2}, false); }) == "H3");
  CHECK(rule_broken_by([&] { checker.leads(kServer, 0, {1, 2}, true); }).empty());
  CHECK(rule_broken_by([&] { checker.leads(kServer, 0, {2}, false); }).empty());
}

TEST_CASE("H3: a forced recovery gives up only the transactions after the survivor's") {
  HistoryChecker checker;
  const auto first = checker.proposed(0), kept = checker.proposed(first), lost = checker.proposed(kept);
  checker.acknowledged(lost);
  checker.recovered(1, kept);
  CHECK(rule_broken_by([&] { checker.leads(kServer, first, {}, false); }) == "H3");
  CHECK(rule_broken_by([&] { checker.acknowledged(checker.proposed(kept)); }).empty());
}

}  // namespace paddock::sim
