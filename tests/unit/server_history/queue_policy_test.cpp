#include "server/history/queue_policy.h"

#include <catch2/catch.hpp>

namespace paddock::history {
namespace {

constexpr uint64_t mib(uint64_t count) {
  return count << 20;
}

TEST_CASE("on the log's disk, a growing queue stops yielding and slows the clients before it is dropped") {
  const QueuePolicy policy{.max_bytes = mib(512), .tree_bytes = mib(20)};
  CHECK(policy.piece_bytes(mib(16)) == mib(1));
  CHECK_FALSE(policy.piece_bytes(mib(32)));
  CHECK_FALSE(policy.is_overdue(mib(84)));
  CHECK(policy.is_overdue(mib(85)));
  CHECK_FALSE(policy.is_full(mib(576), 100'000));
  CHECK(policy.is_full(mib(577), 0));
}

TEST_CASE("the clients slow down before any limit of the queue is reached") {
  const QueuePolicy large_tree{.max_bytes = mib(512), .tree_bytes = mib(5000)};
  CHECK(large_tree.is_overdue(mib(300)));
  const QueuePolicy little_memory{.max_bytes = mib(512), .tree_bytes = mib(20), .memory_bytes = mib(8)};
  CHECK_FALSE(little_memory.piece_bytes(mib(2)));
  CHECK(little_memory.is_overdue(mib(5)));
}

TEST_CASE("on its own disk, the queue holds a pass over the tree, and any burst that it soon writes") {
  const QueuePolicy policy{.max_bytes = mib(512), .tree_bytes = mib(200), .has_own_disk = true};
  CHECK_FALSE(policy.is_full(mib(248), 100'000));
  CHECK_FALSE(policy.is_full(mib(576), 3000));
  CHECK(policy.is_full(mib(249), 100'000));
}

}  // namespace
}  // namespace paddock::history
