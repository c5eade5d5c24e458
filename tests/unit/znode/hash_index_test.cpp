#include "znode/nodes/hash_index.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <set>

#include "protocol/base/random.h"

namespace paddock::znode::test {
namespace {

struct HashedCell {
  uint32_t hash = 0;
  uint32_t hash_next = kNoCell;
};

struct CountingPool {
  HashedCell& operator[](uint32_t cell) {
    ++accesses;
    return cells.at(cell);
  }

  std::vector<HashedCell> cells;
  size_t accesses = 0;
};

using CountedIndex = HashIndex<CountingPool, &HashedCell::hash>;

}  // namespace

TEST_CASE("no insertion into a hash index touches more than a few cells") {
  constexpr uint32_t kCells = 100'000;
  // Consecutive numbers, and numbers that differ only in their high bits.
  const int shift = GENERATE(0, 32, 44);
  CountingPool pool;
  CountedIndex index(pool);
  size_t most = 0;
  for (uint32_t cell = 0; cell < kCells; ++cell) {
    pool.cells.push_back({cell_hash(uint64_t{cell} << shift)});
    index.insert(cell);
    most = std::max(most, std::exchange(pool.accesses, 0));
  }
  CHECK(most < 64);

  size_t found = 0;
  for (uint32_t cell = 0; cell < kCells; ++cell) {
    if (index.find(pool.cells[cell].hash, [cell](uint32_t other) { return other == cell; }) == cell) ++found;
  }
  CHECK(found == kCells);
  CHECK(pool.accesses < size_t{3} * kCells);
}

TEST_CASE("a hash index equals a set under random changes, also if hashes collide") {
  constexpr uint32_t kCells = 10'000;
  const uint64_t hashes = GENERATE(1000U, UINT32_MAX);
  Random random(hashes);
  CountingPool pool;
  for (uint32_t cell = 0; cell < kCells; ++cell) pool.cells.push_back({cell_hash(random.below(hashes))});
  CountedIndex index(pool);
  std::set<uint32_t> model;
  index.fill(0, 100);
  for (uint32_t cell = 0; cell < 100; ++cell) model.insert(cell);
  for (int step = 0; step < 30'000; ++step) {
    const auto cell = static_cast<uint32_t>(random.below(kCells));
    const uint32_t found =
        index.find(pool.cells[cell].hash, [cell](uint32_t other) { return other == cell; });
    REQUIRE(found == (model.contains(cell) ? cell : kNoCell));
    if (model.insert(cell).second) {
      index.insert(cell);
    } else if (random.one_in(2)) {
      index.erase(cell);
      model.erase(cell);
    }
  }
  CHECK(index.size() == model.size());
}

}  // namespace paddock::znode::test
