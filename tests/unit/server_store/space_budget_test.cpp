#include "server/store/space_budget.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstdint>

namespace paddock::store {
namespace {

constexpr uint64_t kBudgetMiB = 1 << 20;
constexpr uint64_t kDefaultSegment = 64 * kBudgetMiB;
constexpr uint64_t kDefaultDelta = 4 * kBudgetMiB;

// A volume on which the log and a change history without a limit of its own have both grown to their shares.
struct FilledVolume {
  FilledVolume(uint64_t volume, uint64_t checkpoint)
      : segment(segment_bytes_for(volume - checkpoint, kDefaultSegment)) {
    for (int round = 0; round < 50; ++round) {
      log = log_budget_for(volume - checkpoint - history, segment).soft_limit + 3 * segment;
      history = kHistoryShare.of(volume - checkpoint - log);
    }
    REQUIRE(checkpoint + log + history < volume);
    free = volume - checkpoint - log - history;
  }

  uint64_t segment;
  uint64_t log = 0;
  uint64_t history = 0;
  uint64_t free = 0;
};

TEST_CASE("the shares add up on volumes from 256 MiB to 1 TiB") {
  for (uint64_t step = 0; step <= 48; ++step) {
    const uint64_t volume = (256 * kBudgetMiB << step / 4) / 4 * (4 + step % 4);
    // The manual asks for three times the data plus 256 MiB. The checkpoint holds up to twice the data.
    for (const uint64_t tree : {kBudgetMiB, volume / 100, (volume - 256 * kBudgetMiB) / 6}) {
      INFO("a volume of " << volume / kBudgetMiB << " MiB, a tree of " << tree / kBudgetMiB << " MiB");
      const FilledVolume filled(volume, 2 * tree);
      const int64_t reserve = default_reserve(static_cast<int64_t>(volume), static_cast<int64_t>(tree));
      const int64_t margin = reserve_margin(static_cast<int64_t>(volume), reserve);
      CHECK(filled.free >= static_cast<uint64_t>(reserve + margin));
      CHECK(static_cast<uint64_t>(reserve) >= std::min(2 * filled.segment, volume / 12));
      CHECK(missing_bytes(filled.free, kStartNeed.bytes(0, filled.segment)) == 0);
      CHECK(missing_bytes(filled.free, kHistoryNeed.bytes(0)) == 0);
      CHECK(missing_bytes(filled.free, kRebuildNeed.bytes(tree, filled.segment)) == 0);
      const uint64_t spare = filled.free - static_cast<uint64_t>(reserve + margin);
      CHECK(2 * kSupersededShare.of(spare) <= spare);
      CHECK(kMergeShare.of(filled.free) + filled.segment + kDefaultDelta <= filled.free);
    }
  }
}

TEST_CASE("the log's budget leaves half of a volume free, and large volumes keep the configured segments") {
  for (uint64_t space = 32 * kBudgetMiB; space < 8192 * kBudgetMiB; space += space / 7) {
    const uint64_t segment = segment_bytes_for(space, kDefaultSegment);
    CHECK(log_budget_for(space, segment).soft_limit + 3 * segment <= space / 2);
  }
  CHECK(segment_bytes_for(2048 * kBudgetMiB, kDefaultSegment) == kDefaultSegment);
  CHECK(segment_bytes_for(2048 * kBudgetMiB, kBudgetMiB) == kBudgetMiB);
  CHECK(segment_bytes_for(0, kDefaultSegment) == kBudgetMiB);
}

TEST_CASE("a volume of unknown size limits nothing, and a full one is not taken for it") {
  const FreeBytes unknown = space_of(unknown_space(), kBudgetMiB);
  CHECK(missing_bytes(unknown, UINT64_MAX) == 0);
  CHECK(kMergeShare.of(unknown) == UINT64_MAX);
  CHECK(garbage_limit(unknown, kDefaultDelta) == UINT64_MAX);
  CHECK(segment_bytes_for(unknown, kDefaultSegment) == kDefaultSegment);
  CHECK_FALSE(log_budget_for(unknown, kDefaultSegment).is_limited());
  CHECK(missing_bytes(0, 7) == 7);
  CHECK(log_budget_for(0, kDefaultSegment).soft_limit == kDefaultSegment);
}

}  // namespace
}  // namespace paddock::store
