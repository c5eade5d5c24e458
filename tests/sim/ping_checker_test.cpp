#include "tests/sim/ping_checker.h"

#include <catch2/catch.hpp>
#include <string>

#include "protocol/jute/codec.h"

namespace paddock::sim {
namespace {

std::string frame(int32_t first, int32_t second) {
  return jute::encoded(int32_t{8}) + jute::encoded(first) + jute::encoded(second);
}

Instant at(int64_t ms) {
  return Instant{}.plus_ms(ms);
}

}  // namespace

TEST_CASE("a ping response needs a ping, or a client that is about to disconnect") {
  const std::string ping = frame(client::kXidPing, static_cast<int32_t>(client::OpCode::ping));
  const std::string response = frame(client::kXidPing, 0);
  PingChecker checker;
  checker.server_sends(frame(0, 10'000), at(0));
  checker.client_sends(ping);

  SECTION("an unrequested response must not be early") {
    checker.server_reads(ping, at(500));
    CHECK_FALSE(checker.server_sends(response, at(1000)));
    CHECK(checker.server_sends(response, at(7400)));
    CHECK_THROWS_AS(checker.server_sends(response, at(13'400)), Violation);
  }
  SECTION("a late answer uses up its ping") {
    checker.server_reads(ping, at(500));
    CHECK_FALSE(checker.server_sends(response, at(6400)));
    CHECK_THROWS_AS(checker.server_sends(response, at(6500)), Violation);
  }
  SECTION("a ping that crosses an unrequested response gets its own, once") {
    CHECK(checker.server_sends(response, at(6400)));
    checker.server_reads(ping, at(6450));
    CHECK_FALSE(checker.server_sends(response, at(6500)));
    CHECK_THROWS_AS(checker.server_sends(response, at(6600)), Violation);
  }
  SECTION("a ping that may have crossed a withheld response gets its own only before later responses") {
    checker.server_reads(ping, at(6600));
    checker.server_sends(response, at(7000));
    SECTION("in order") {
      CHECK_NOTHROW(checker.server_sends(response, at(7100)));
    }
    SECTION("too late") {
      checker.client_sends(frame(1, static_cast<int32_t>(client::OpCode::sync)));
      checker.server_sends(frame(1, 0), at(7100));
    }
    CHECK_THROWS_AS(checker.server_sends(response, at(7200)), Violation);
  }
  SECTION("a ping that was read ahead counts once") {
    checker.server_reads_ahead(at(500));
    CHECK_FALSE(checker.server_sends(response, at(1000)));
    checker.server_reads(ping, at(1050));
    CHECK_THROWS_AS(checker.server_sends(response, at(1100)), Violation);
  }
  SECTION("one silence allows one unrequested response") {
    CHECK_THROWS_AS(checker.server_sends(response + response, at(6400)), Violation);
  }
}

}  // namespace paddock::sim
