#include "tests/sim/mandate_checker.h"

#include <catch2/catch.hpp>

#include "tests/sim/violation.h"

namespace paddock::sim {
namespace {

constexpr ServerId a{1}, b{2}, c{3}, observer{4};

// Three voters and an observer.
bool is_quorum(ServerId, uint32_t, const MandateChecker::Servers& servers) {
  return servers.count(a) + servers.count(b) + servers.count(c) >= 2;
}

std::optional<MandateChecker::Pending> nothing_pending(ServerId, uint32_t) {
  return std::nullopt;
}

}  // namespace

TEST_CASE("a leader synchronises nobody before a quorum of voters has promised its epoch") {
  const Standing same{4, Zxid::of(4, 7)};
  MandateChecker checker(is_quorum, nothing_pending);
  CHECK_THROWS_AS(checker.synchronizes(a, 5), Violation);
  checker.offers(a, 5, same);
  CHECK_THROWS_AS(checker.synchronizes(a, 5), Violation);

  SECTION("an observer's promise is none") {
    checker.promises(observer, a, 5, same);
    CHECK_THROWS_AS(checker.synchronizes(a, 5), Violation);
  }
  SECTION("nor is that of another epoch, or that to another leader") {
    checker.promises(b, a, 4, same);
    checker.promises(b, a, 6, same);
    checker.promises(b, c, 5, same);
    CHECK_THROWS_AS(checker.synchronizes(a, 5), Violation);
  }
  SECTION("with a quorum it may, for as long as it leads, whatever the others promise next") {
    checker.promises(b, a, 5, same);
    checker.promises(b, c, 6, same);
    CHECK_NOTHROW(checker.synchronizes(a, 5));
  }
}

TEST_CASE("a server that is ahead of its leader does not count for it") {
  MandateChecker checker(is_quorum, nothing_pending);
  checker.offers(a, 6, {4, Zxid::of(4, 7)});

  SECTION("ahead by an entry") {
    checker.promises(b, a, 6, {4, Zxid::of(4, 8)});
    CHECK_THROWS_AS(checker.synchronizes(a, 6), Violation);
  }
  SECTION("ahead by an epoch, with less of the one before") {
    checker.promises(b, a, 6, {5, Zxid::of(4, 6)});
    CHECK_THROWS_AS(checker.synchronizes(a, 6), Violation);
  }
  SECTION("a quorum without it is enough") {
    checker.promises(b, a, 6, {4, Zxid::of(4, 8)});
    checker.promises(c, a, 6, {4, Zxid::of(4, 7)});
    CHECK_NOTHROW(checker.synchronizes(a, 6));
  }
  SECTION("more of an epoch that was left behind is not ahead") {
    checker.promises(b, a, 6, {3, Zxid::of(3, 900)});
    CHECK_NOTHROW(checker.synchronizes(a, 6));
  }
  SECTION("the beginning of an epoch is one history, reported by its number or by the entry before") {
    checker.offers(c, 6, {4, Zxid::of(4, 0)});
    checker.promises(b, c, 6, {4, Zxid::of(3, 2)});
    CHECK_NOTHROW(checker.synchronizes(c, 6));
  }
}

TEST_CASE("a new voter may be ahead of its leader only if no earlier epoch can commit its reconfiguration") {
  // The reconfiguration adds `c` and a server that has missed it, so it needs `a`, `b` and `c`.
  // `a` wants to lead epoch 6.
  const Zxid reconfig = Zxid::of(4, 5);
  zab::Membership before;
  for (const ServerId id : {a, b}) before.members[id].id = id;
  zab::Membership after = before;
  for (const ServerId id : {c, observer}) after.members[id].id = id;
  MandateChecker checker(
      [](ServerId, uint32_t, const MandateChecker::Servers& servers) { return servers.size() == 3; },
      [&](ServerId, uint32_t) {
        return std::optional(MandateChecker::Pending{reconfig, before, after});
      });
  const Standing same{4, reconfig}, shorter{4, Zxid::of(4, 4)}, beyond{4, Zxid::of(4, 9)};
  const auto promise = [&](ServerId server, Standing reported, bool holds_reconfig) {
    checker.leaves_epoch(server, reported.epoch, 6, holds_reconfig ? std::set{reconfig} : std::set<Zxid>{});
    checker.promises(server, a, 6, reported);
  };
  checker.offers(a, 6, same);
  checker.leaves_epoch(a, 4, 6, {reconfig});
  checker.leaves_epoch(observer, 4, 6, {});

  SECTION("a necessary voter has left the epoch without it") {
    promise(b, shorter, false);
    promise(c, beyond, true);
    CHECK_NOTHROW(checker.synchronizes(a, 6));
  }
  SECTION("all hold it") {
    promise(b, same, true);
    promise(c, beyond, true);
    CHECK_THROWS_AS(checker.synchronizes(a, 6), Violation);
  }
  SECTION("a voter holds it, although it reports a shorter log") {
    promise(b, shorter, true);
    promise(c, beyond, true);
    CHECK_THROWS_AS(checker.synchronizes(a, 6), Violation);
  }
  SECTION("a later epoch has begun without it") {
    checker.leaves_epoch(c, 4, 5, {});
    promise(b, same, true);
    promise(c, {5, Zxid::of(4, 4)}, false);
    CHECK_NOTHROW(checker.synchronizes(a, 6));
  }
  SECTION("a Java server reports a later epoch without the log that it has acknowledged") {
    checker.leaves_epoch(c, 4, 5, {reconfig});
    promise(b, same, true);
    promise(c, {5, Zxid::of(4, 4)}, false);
    CHECK_THROWS_AS(checker.synchronizes(a, 6), Violation);
  }
  SECTION("a voter has received it only after it had left the epoch") {
    checker.leaves_epoch(b, 4, 5, {});
    promise(b, same, true);
    promise(c, beyond, true);
    CHECK_NOTHROW(checker.synchronizes(a, 6));
  }
  SECTION("a current voter must never be ahead") {
    promise(b, beyond, true);
    promise(c, shorter, false);
    CHECK_THROWS_AS(checker.synchronizes(a, 6), Violation);
  }
}

TEST_CASE("a leader is followed once a quorum of voters holds the epoch's initial history") {
  MandateChecker checker(is_quorum, nothing_pending);
  CHECK_THROWS_AS(checker.activates(a, 5), Violation);
  checker.holds_history(observer, 5);
  CHECK_THROWS_AS(checker.activates(a, 5), Violation);
  checker.holds_history(b, 4);
  CHECK_THROWS_AS(checker.activates(a, 5), Violation);
  checker.holds_history(b, 5);
  CHECK_NOTHROW(checker.activates(a, 5));
  CHECK_THROWS_AS(checker.activates(a, 6), Violation);
}

}  // namespace paddock::sim
