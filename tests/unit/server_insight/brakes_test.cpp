#include "server/insight/brakes.h"

#include <catch2/catch.hpp>
#include <cstdlib>
#include <string>

namespace paddock::insight {
namespace {

const Requester kLimitedOne{"10.0.0.1", "digest:alice"};
const Requester kFreeOne{"10.0.0.2", ""};

struct Road {
  int64_t add(const Limit& limit) { return brakes.add(limit, "127.0.0.1", now).value(); }
  // How many of `count` may go now.
  int go(const Requester& client, std::string_view path, int count, int64_t bytes = 0) {
    int gone = 0;
    for (int i = 0; i < count; ++i) gone += brakes.take(brakes.for_request(client, path), bytes, now);
    return gone;
  }
  int go_for(int64_t ms, const Requester& client, std::string_view path) {
    int gone = 0;
    for (; ms > 0; ms -= 10) {
      now = now.plus_ms(10);
      gone += go(client, path, 100);
    }
    return gone;
  }

  Instant now = Instant{}.plus_ms(1000);
  Brakes brakes;
};

}  // namespace

TEST_CASE("a limit lets through what it says, for whom it says") {
  Road road;
  road.add({Limit::Of::client, "10.0.0.1", 100});
  CHECK(road.go(kFreeOne, "/a", 1000) == 1000);
  CHECK(road.go(kLimitedOne, "/a", 1000) == 25);  // a quarter of a second's
  CHECK(std::abs(road.go_for(10'000, kLimitedOne, "/a") - 1000) <= 1);
}

TEST_CASE("a subtree is a node with all below it, and nothing beside it") {
  Road road;
  road.add({Limit::Of::subtree, "/app", 4});
  CHECK(road.go(kFreeOne, "/apple", 100) == 100);
  CHECK(road.go(kFreeOne, "/", 100) == 100);
  CHECK(road.go(kFreeOne, "", 100) == 100);
  CHECK(road.go(kFreeOne, "/app/x/y", 100) == 1);
  CHECK(road.go(kLimitedOne, "/app", 100) == 0);
}

TEST_CASE("a user is limited wherever it comes from") {
  Road road;
  road.add({Limit::Of::user, "digest:alice", 4});
  CHECK(road.go(kLimitedOne, "/a", 100) == 1);
  CHECK(road.go(kFreeOne, "/a", 100) == 100);
}

TEST_CASE("a request needs all brakes that hold for it") {
  Road road;
  const int64_t of_client = road.add({Limit::Of::client, "10.0.0.1", 40});
  road.add({Limit::Of::subtree, "/app", 4});
  CHECK(road.go(kLimitedOne, "/app", 100) == 1);
  CHECK(road.go(kLimitedOne, "/other", 100) == 9);  // the one that went counts for both
  CHECK(road.brakes.list(road.now)[0].id == of_client);
  CHECK(road.brakes.list(road.now)[0].passed == 10);
}

TEST_CASE("bytes are limited, and a request that is larger than the limit goes on and is made up for") {
  Road road;
  road.add({Limit::Of::client, "10.0.0.1", 0, 1000});
  CHECK(road.go(kLimitedOne, "/a", 10, 3000) == 1);
  road.now = road.now.plus_ms(2700);
  CHECK(road.go(kLimitedOne, "/a", 10, 3000) == 0);
  road.now = road.now.plus_ms(100);
  CHECK(road.go(kLimitedOne, "/a", 10, 3000) == 1);
}

TEST_CASE("what is forced counts, but for no longer than ten seconds") {
  Road road;
  const Brakes::Ids ids{road.add({Limit::Of::client, "10.0.0.1", 10})};
  for (int i = 0; i < 1000; ++i) road.brakes.force(ids, 0);
  road.now = road.now.plus_ms(10'000);
  CHECK(road.go(kLimitedOne, "/a", 10) == 0);
  road.now = road.now.plus_ms(110);
  CHECK(road.go(kLimitedOne, "/a", 10) == 1);
}

TEST_CASE("a limit ends by itself, by a new one for the same, or when it is removed") {
  Road road;
  road.add({Limit::Of::client, "10.0.0.1", 4, 0, 5000});
  CHECK(road.brakes.list(road.now)[0].left_ms == 5000);
  road.now = road.now.plus_ms(5000);
  road.brakes.tick(road.now);
  CHECK(road.brakes.empty());
  const int64_t first = road.add({Limit::Of::client, "10.0.0.1", 4});
  const int64_t second = road.add({Limit::Of::client, "10.0.0.1", 8});
  CHECK(first != second);
  REQUIRE(road.brakes.list(road.now).size() == 1);
  CHECK(road.brakes.list(road.now)[0].limit.requests_per_s == 8);
  CHECK_FALSE(road.brakes.remove(Limit::Of::user, "10.0.0.1"));
  CHECK(road.brakes.remove(Limit::Of::client, "10.0.0.1"));
  CHECK(road.go(kLimitedOne, "/a", 100) == 100);
}

TEST_CASE("there are a hundred limits at most") {
  Road road;
  for (size_t i = 0; i < Brakes::kMost; ++i) road.add({Limit::Of::user, "digest:" + std::to_string(i), 1});
  CHECK_FALSE(road.brakes.add({Limit::Of::user, "digest:more", 1}, "", road.now).has_value());
}

}  // namespace paddock::insight
