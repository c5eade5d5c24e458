#include "server/zab/discovery/inherited_history.h"

#include <catch2/catch.hpp>
#include <initializer_list>

namespace paddock::zab {
namespace {

constexpr ServerId s1{1}, s3{3}, s4{4};

Membership versioned_voters(std::initializer_list<int64_t> ids, int64_t version) {
  Membership membership;
  membership.version = version;
  for (const int64_t id : ids) membership.members[ServerId{id}].id = ServerId{id};
  return membership;
}

constexpr Zxid at(uint32_t counter) {
  return Zxid::of(2, counter);
}

InheritedHistory of_s4(const Configs& configs, bool oracle = false) {
  return InheritedHistory(configs, s4, {2, at(1)}, oracle);
}

}  // namespace

TEST_CASE("a later epoch is ahead, a longer log of the same epoch is, and its beginning counts as held") {
  const Configs configs(versioned_voters({1, 4}, 0));
  const InheritedHistory inherited = of_s4(configs);
  CHECK(inherited.is_ahead({3, Zxid::of(1, 5)}));
  CHECK(inherited.is_ahead({2, at(2)}));
  CHECK_FALSE(inherited.is_ahead({2, at(1)}));
  CHECK_FALSE(inherited.is_ahead({1, Zxid::of(1, 900)}));
  CHECK_FALSE(InheritedHistory(configs, s4, {2, Zxid::of(1, 5)}, false).is_ahead({2, at(0)}));
}

TEST_CASE("only a later epoch with a log that ends before a pending reconfiguration disproves it") {
  Configs configs(versioned_voters({1, 3, 4}, 0));
  configs.propose(versioned_voters({1, 2, 3, 4}, at(1).value));
  const InheritedHistory inherited = of_s4(configs);
  CHECK(inherited.disproves_pending({3, Zxid::of(1, 5)}));
  CHECK_FALSE(inherited.disproves_pending({2, Zxid::of(1, 5)}));
  CHECK_FALSE(inherited.disproves_pending({3, at(1)}));
  CHECK_FALSE(inherited.disproves_pending({3, Zxid{}}));  // a request for a snapshot
}

TEST_CASE("a reconfiguration is not committed if too many of those that vote already have lost it") {
  Configs configs(versioned_voters({1, 3, 4}, 0));
  configs.propose(versioned_voters({2}, at(1).value));
  InheritedHistory inherited = of_s4(configs);
  CHECK(inherited.pending() == Fate::unknown);
  inherited.add(s1, {1, Zxid::of(1, 5)});
  CHECK(inherited.pending() == Fate::unknown);

  SECTION("the last one has lost it, too") {
    inherited.add(s3, {2, at(0)});
    CHECK(inherited.pending() == Fate::not_committed);
    SECTION("what was said on a connection that is gone says nothing") {
      inherited.forget(s1);
      CHECK(inherited.pending() == Fate::unknown);
    }
  }
  SECTION("the last one holds it, or something as late") {
    inherited.add(s3, {2, at(1)});
    CHECK(inherited.pending() == Fate::maybe_committed);
  }
  SECTION("the last one is in a later epoch, whatever it has of this one") {
    inherited.add(s3, {3, Zxid::of(1, 5)});
    CHECK(inherited.pending() == Fate::maybe_committed);
  }
  SECTION("a server that is only to become a voter proves nothing") {
    inherited.add(ServerId{2}, {1, Zxid::of(1, 5)});
    CHECK(inherited.pending() == Fate::unknown);
  }
}

TEST_CASE("by the word of an oracle one of two may have committed it") {
  Configs configs(versioned_voters({1, 4}, 0));
  configs.propose(versioned_voters({2}, at(1).value));
  InheritedHistory inherited = of_s4(configs, true);
  inherited.add(s1, {1, Zxid::of(1, 5)});
  CHECK(inherited.pending() == Fate::maybe_committed);
}

TEST_CASE("where nothing is pending there is nothing to disprove") {
  const Configs configs(versioned_voters({1, 4}, 0));
  InheritedHistory inherited = of_s4(configs);
  inherited.add(s1, {1, Zxid::of(1, 5)});
  CHECK(inherited.pending() == Fate::maybe_committed);
}

}  // namespace paddock::zab
