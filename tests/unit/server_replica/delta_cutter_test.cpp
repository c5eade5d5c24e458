#include "server/replica/delta_cutter.h"

#include <fmt/format.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "../znode/state_fixture.h"

namespace paddock::replica {
namespace {

constexpr size_t kValueBytes = 100'000;
constexpr size_t kRoomBytes = 8 << 20;

// A tree whose host has room for deltas of kRoomBytes.
struct RoomyTree {
  RoomyTree() { cutter.set_room({kRoomBytes, false}); }

  void applied(ErrorCode result, size_t bytes = kValueBytes) {
    REQUIRE(result == ErrorCode::ok);
    cutter.applied(bytes);
    take();
  }
  void create(int count) {
    for (int i = 0; i < count; ++i) applied(world.create(fmt::format("/n{}", nodes++), value));
  }
  void overwrite(int count) {
    for (int i = 0; i < count; ++i) applied(world.set_data("/n0", value));
  }
  void take() {
    for (znode::Delta& delta : cutter.take()) deltas.push_back(std::move(delta));
  }
  size_t finished_deltas() {
    while (cutter.is_flushing()) take();
    return deltas.size();
  }

  const std::string value = std::string(kValueBytes, 'v');
  znode::test::World world;
  DeltaCutter cutter{world.state, 4 << 20};
  std::vector<znode::Delta> deltas;
  int nodes = 0;
};

}  // namespace

TEST_CASE("with room, a delta waits for that many surviving bytes") {
  RoomyTree tree;
  for (int i = 0; i < 100; ++i) {
    tree.applied(tree.world.create("/brief", tree.value));
    tree.applied(tree.world.remove("/brief"), 10);
  }
  tree.create(1);
  for (int i = 0; i < 100; ++i) {
    tree.applied(tree.world.set_data("/n0", ""), 10);
    tree.overwrite(1);
  }
  tree.create(80);
  CHECK(tree.finished_deltas() == 0);
  tree.create(5);
  REQUIRE(tree.finished_deltas() == 1);
  CHECK(tree.deltas[0].bytes < kRoomBytes + 2 * kValueBytes);
}

TEST_CASE("with room, the log between two deltas is limited by its bytes and its transactions") {
  RoomyTree tree;
  tree.create(1);
  SECTION("bytes") {
    tree.overwrite(330);
    CHECK(tree.finished_deltas() == 0);
    tree.overwrite(10);
  }
  SECTION("transactions") {
    for (int i = 0; i < 99'000; ++i) tree.cutter.applied(100);
    CHECK(tree.finished_deltas() == 0);
    for (int i = 0; i < 1000; ++i) tree.cutter.applied(100);
  }
  CHECK(tree.finished_deltas() == 1);
}

TEST_CASE("while a delta is unwritten, only a request or a lack of room cuts another") {
  RoomyTree tree;
  tree.cutter.set_room({kRoomBytes, true});
  tree.create(120);
  CHECK(tree.finished_deltas() == 0);
  SECTION("a request") {
    tree.cutter.cut();
  }
  SECTION("a reconfiguration") {
    tree.cutter.reconfigured();
  }
  SECTION("no room") {
    tree.cutter.set_room({0, true});
    tree.overwrite(1);
  }
  SECTION("it is written") {
    tree.cutter.set_room({kRoomBytes, false});
    tree.overwrite(1);
  }
  CHECK(tree.finished_deltas() == 1);
}

TEST_CASE("a quiet server stops waiting for a larger delta") {
  RoomyTree tree;
  tree.cutter.tick(Instant{});
  tree.create(60);
  tree.cutter.tick(Instant{}.plus_ms(5000));
  CHECK(tree.finished_deltas() == 0);
  tree.cutter.tick(Instant{}.plus_ms(10'000));
  CHECK(tree.finished_deltas() == 1);
}

TEST_CASE("an epoch begins without waiting for a large delta, which keeps a zxid of the log") {
  RoomyTree tree;
  tree.create(80);
  const Zxid log_end = tree.world.state.last_applied();
  const auto begin_epoch = [&](uint32_t epoch) {
    tree.cutter.begin_epoch(Zxid::of(epoch, 0));
    tree.world.state.advance_to(Zxid::of(epoch, 0));
    tree.world.state.set_config_node("version=1", epoch, WallTime{});
  };
  begin_epoch(7);
  CHECK_FALSE(tree.world.state.delta_begun());
  // The delta is cut at the start of epoch 7, and is still open when epoch 9 begins.
  tree.cutter.cut();
  for (const uint32_t epoch : {8U, 9U}) {
    tree.take();
    begin_epoch(epoch);
  }
  tree.take();
  CHECK(tree.deltas.empty());
  tree.cutter.flush_soon();
  REQUIRE(tree.finished_deltas() == 2);
  for (const znode::Delta& delta : tree.deltas) CHECK(delta.applied == log_end);
  CHECK(tree.deltas.back().checksum == tree.world.state.checksum());
}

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
