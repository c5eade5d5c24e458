#include "server/replica/delta_cutter.h"

#include <fmt/format.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstddef>

#include "../znode/state_fixture.h"

namespace paddock::replica {

TEST_CASE("deltas stay small when each transaction changes many nodes") {
  constexpr size_t kDeltaBytes = 64 << 10;
  constexpr int kTransactions = 100;
  constexpr int kNodesPerTransaction = 200;
  znode::test::World world;
  DeltaCutter cutter(world.state, kDeltaBytes);
  size_t largest = 0;
  for (const bool creates : {true, false}) {
    for (int i = 0; i < kTransactions; ++i) {
      for (int node = 0; node < kNodesPerTransaction; ++node) {
        const std::string path = fmt::format("/{}-{}", i, node);
        REQUIRE((creates ? world.create(path) : world.remove(path)) == ErrorCode::ok);
      }
      cutter.applied();
      largest = std::max(largest, world.state.pending_delta_bytes());
    }
  }
  CHECK(largest < 10 * kDeltaBytes);
}

TEST_CASE("a change at the start of an epoch is checkpointed at the end of the log") {
  znode::test::World world;
  DeltaCutter cutter(world.state, 1 << 20);
  REQUIRE(world.create("/a") == ErrorCode::ok);
  cutter.applied();
  Zxid log_end = world.state.last_applied();
  for (const Zxid start : {Zxid::of(7, 0), Zxid::of(8, 0), Zxid::of(8, 0)}) {
    cutter.begin_epoch(start);
    world.state.advance_to(start);
  }
  REQUIRE(cutter.take().size() == 1);
  SECTION("after epochs without a transaction") {}
  SECTION("after a reload") {
    cutter.restart(true);
  }
  SECTION("a snapshot there is the end of the log") {
    cutter.restart(false);
    log_end = Zxid::of(8, 0);
  }
  world.state.set_config_node("version=800000000", Zxid::of(8, 0).value, WallTime{});
  cutter.flush();
  const auto deltas = cutter.take();
  REQUIRE(deltas.size() == 1);
  CHECK(deltas.front().applied == log_end);
}

}  // namespace paddock::replica
