// The recorder stays within the memory that it is given, and reports what it skips as a gap.
#include <catch2/catch.hpp>

#include "server/history/image.h"
#include "world.h"

namespace paddock::history {
namespace {

// Forty ephemeral nodes of one session, which together have four times the room.
struct FullWorld : World {
  static constexpr size_t kRoomBytes = 1 << 20;
  static constexpr int kNodes = 40;
  static constexpr int64_t kOwner = 9;
  static std::string path_of(int number) { return "/n" + std::to_string(number); }

  FullWorld() {
    keeps_model = false;
    commit(client::OpCode::create_session, txn::CreateSessionTxn{10'000}, kOwner);
    for (int i = 0; i < kNodes; ++i) create(path_of(i), value, kOpen, true, kOwner);
    early = create("/small", "one");
    filled = set("/small", "two");
    take();
  }
  void delete_by_multi() {
    std::vector<std::string> paths;
    paths.reserve(kNodes);
    std::vector<Operation> deletions;
    deletions.reserve(kNodes);
    for (int i = 0; i < kNodes; ++i)
      deletions.emplace_back(client::OpCode::remove, txn::DeleteTxn{paths.emplace_back(path_of(i))});
    multi(deletions);
  }
  void end_session() { commit(client::OpCode::close_session, txn::CloseSessionTxn{}, kOwner); }
  size_t take_bytes() {
    const size_t before = batches.size();
    take();
    size_t bytes = 0;
    for (size_t i = before; i < batches.size(); ++i) bytes += batches[i]->memory_bytes();
    return bytes;
  }
  size_t gap_markers() const {
    return static_cast<size_t>(
        std::ranges::count_if(batches, [](const auto& batch) { return batch->skipped_after.has_value(); }));
  }

  const std::string value = std::string(100'000, 'x');
  Zxid early;
  Zxid filled;
};

}  // namespace

TEST_CASE("the copies of a shared ACL count against the room") {
  FullWorld world;
  const znode::AclView shared = only(world.value.c_str());
  for (int i = 0; i < FullWorld::kNodes; ++i) {
    world.remove(FullWorld::path_of(i));
    world.create(FullWorld::path_of(i), "", shared);
  }
  world.take();
  world.recorder->set_memory(0, FullWorld::kRoomBytes);
  world.delete_by_multi();
  CHECK(world.take_bytes() < FullWorld::kRoomBytes);
  CHECK(world.gap_markers() == 1);
}

TEST_CASE("old values that exceed the room are skipped, and the history shows the gap and continues") {
  FullWorld world;
  world.recorder->set_memory(0, FullWorld::kRoomBytes);
  SECTION("a multi") {
    world.delete_by_multi();
  }
  SECTION("the end of a session") {
    world.end_session();
  }
  SECTION("single deletions in one batch, as in a replay") {
    for (int i = 0; i < FullWorld::kNodes; ++i) world.remove(FullWorld::path_of(i));
  }
  SECTION("overwrites") {
    for (int i = 0; i < FullWorld::kNodes; ++i) world.set(FullWorld::path_of(i), "");
  }
  const Zxid skipped = world.now();
  CHECK(world.take_bytes() < FullWorld::kRoomBytes + 3 * world.value.size());
  CHECK(world.gap_markers() == 1);
  CHECK(world.ask(PastTask::nodes, "/n39", world.filled).refusal() == PastRefusal::gap);

  world.recorder->set_memory(0, FullWorld::kRoomBytes);
  world.set("/small", "three");
  world.recorder->cut();
  world.write_files();
  world.kill_and_restart();
  const std::vector<Span> gaps = world.timeline().gaps();
  REQUIRE(gaps.size() == 1);
  CHECK(gaps[0].after >= world.filled);
  CHECK(gaps[0].until == skipped);
  CHECK(world.ask(PastTask::nodes, "/small", skipped).value() == "two");
}

TEST_CASE("a value that is known to be corrupt is not recorded, and only its transaction is missing") {
  FullWorld world;
  const znode::NodeIndex node = world.state->tree().find("/n7");
  const_cast<char&>(world.state->tree().data(node).view().back()) ^= 1;
  REQUIRE_FALSE(world.state->verify(node));
  const Zxid intact = world.set("/small", "three");
  SECTION("an overwrite") {
    world.set("/n7", "");
  }
  SECTION("a multi") {
    world.delete_by_multi();
  }
  SECTION("the end of a session") {
    world.end_session();
  }
  const Zxid skipped = world.now();
  world.set("/small", "four");
  world.recorder->cut();
  world.write_files();
  const std::vector<Span> gaps = world.timeline().gaps();
  REQUIRE(gaps.size() == 1);
  CHECK(gaps[0].after == intact);
  CHECK(gaps[0].until == skipped);
}

TEST_CASE("a change of a node whose ACL is known to be corrupt leaves a gap") {
  FullWorld world;
  world.create("/guarded", "one", only("ann"));
  const Zxid intact = world.now();
  const znode::NodeIndex node = world.state->tree().find("/guarded");
  const_cast<char&>(image_of(*world.state, node).acl.back()) ^= 1;
  REQUIRE_FALSE(world.state->verify(node));
  world.set("/guarded", "two");
  world.recorder->cut();
  world.write_files();
  const std::vector<Span> gaps = world.timeline().gaps();
  REQUIRE(gaps.size() == 1);
  CHECK(gaps[0].after == intact);
}

TEST_CASE("a large deletion that fits the room leaves no gap") {
  FullWorld world;
  world.recorder->set_memory(0, 4 * FullWorld::kRoomBytes);
  GENERATE(false, true) ? world.delete_by_multi() : world.end_session();
  CHECK(world.timeline().gaps().empty());
  CHECK(world.ask(PastTask::nodes, "/n39", world.filled).presence() == Presence::present);
}

TEST_CASE("while the disk stays behind, there is one gap and not one for each batch") {
  FullWorld world;
  world.recorder->set_memory(0, FullWorld::kRoomBytes);
  world.delete_by_multi();
  for (int i = 0; i < 10; ++i) {
    world.take();
    world.recorder->set_memory(FullWorld::kRoomBytes, FullWorld::kRoomBytes / 2);
    world.set("/small", "skipped");
  }
  const Zxid skipped = world.now();
  world.recorder->set_memory(0, FullWorld::kRoomBytes);
  world.set("/small", "recorded");
  world.recorder->cut();
  world.take();
  CHECK(world.gap_markers() == 2);
  world.write_files();
  const std::vector<Span> gaps = world.timeline().gaps();
  REQUIRE(gaps.size() == 1);
  CHECK(gaps[0].after == world.filled);
  CHECK(gaps[0].until == skipped);
}

}  // namespace paddock::history
