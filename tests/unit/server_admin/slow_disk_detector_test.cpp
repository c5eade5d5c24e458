#include "server/admin/slow_disk_detector.h"

#include <catch2/catch.hpp>

namespace paddock::admin {
namespace {

struct WatchedDisk {
  void pass(int64_t ms) {
    for (const Instant end = now.plus_ms(ms); now < end;) {
      now = now.plus_ms(10);
      if (now.ms() % tick_ms == 0) detector.sample(groups, groups_us, now);
    }
  }
  void end_slow_group(int64_t ms) {
    ++groups;
    groups_us += ms * 1000;
  }
  void delay_writes(int64_t ms, int64_t then_free_ms) {
    detector.note_backlog(true, now);
    pass(ms);
    detector.note_backlog(false, now);
    pass(then_free_ms);
  }

  const int64_t tick_ms = GENERATE(10, 1000, 1500);
  SlowDiskDetector detector;
  Instant now{1'000'000'000};
  int64_t groups = 0;
  int64_t groups_us = 0;
};

TEST_CASE("One stall is no slow disk, however many groups have queued up") {
  WatchedDisk disk;
  disk.pass(GENERATE(20'000, 20'500, 20'950));
  for (int group = 0; group < 20; ++group) {
    disk.end_slow_group(20'000);
    disk.pass(30);
  }
  for (int second = 0; second < 40; ++second) {
    disk.pass(1000);
    REQUIRE_FALSE(disk.detector.slow_sync_ms(disk.now));
  }
}

TEST_CASE("Slow syncs that recur are a slow disk until shortly after the last one") {
  WatchedDisk disk;
  const int64_t pause_ms = GENERATE(2000, 12'000);
  for (int group = 0; group < 10; ++group) {
    disk.end_slow_group(2000);
    disk.pass(pause_ms);
    REQUIRE(disk.detector.slow_sync_ms(disk.now) ==
            (group < 2 ? std::nullopt : std::optional<int64_t>(2000)));
  }
  CHECK_FALSE(disk.detector.has_backlog(disk.now));
  disk.pass(17'000 - pause_ms);
  CHECK_FALSE(disk.detector.slow_sync_ms(disk.now));
}

TEST_CASE("Slow syncs that are far apart are no slow disk") {
  WatchedDisk disk;
  for (int group = 0; group < 10; ++group) {
    disk.end_slow_group(3000);
    disk.pass(2000);
    REQUIRE_FALSE(disk.detector.slow_sync_ms(disk.now));
    disk.pass(18'000);
  }
}

TEST_CASE("A backlog counts while it delays writes nearly all the time") {
  WatchedDisk disk;
  for (int pause = 0; pause < 300; ++pause) disk.delay_writes(50, 50);
  CHECK_FALSE(disk.detector.has_backlog(disk.now));
  disk.delay_writes(3000, 2000);
  CHECK_FALSE(disk.detector.has_backlog(disk.now));
  for (int pause = 0; pause < 20; ++pause) disk.delay_writes(490, 10);
  CHECK(disk.detector.has_backlog(disk.now));
  CHECK_FALSE(disk.detector.slow_sync_ms(disk.now));
  disk.pass(17'000);
  CHECK_FALSE(disk.detector.has_backlog(disk.now));
}

}  // namespace
}  // namespace paddock::admin
