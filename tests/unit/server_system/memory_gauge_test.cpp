#include "server/system/memory_gauge.h"

#include <catch2/catch.hpp>
#include <utility>

namespace paddock {
namespace {

// A process whose limit has a hundred units.
struct GaugedProcess {
  static constexpr int64_t kUnit = 10 << 20;

  GaugedProcess() { gauge.set_configured_limit(100 * kUnit); }
  bool update(int64_t after_ms = 0) {
    now = now.plus_ms(after_ms);
    return gauge.update(now,
                        {tree * kUnit, history * kUnit, has_keyspace, reserved * kUnit, watches * kUnit});
  }
  int64_t history_room() const { return static_cast<int64_t>(gauge.history_room(history * kUnit)) / kUnit; }

  int64_t tree = 0;
  int64_t history = 0;
  int64_t reserved = 0;
  int64_t watches = 0;
  int64_t sockets = 0;
  int64_t other = 0;
  int64_t freed = 0;
  int64_t group_limit = INT64_MAX;
  int64_t machine_bytes = 400 * kUnit;
  bool has_keyspace = false;
  int readings = 0;
  int trims = 0;
  int64_t trim_ms = 0;
  Instant now = Instant{}.plus_ms(1000);
  MemoryGauge gauge{{[this] {
                       ++readings;
                       return (tree + history + watches + other + freed) * kUnit;
                     },
                     [this] { return group_limit; },
                     [this] {
                       ++trims;
                       freed = 0;
                       now = now.plus_ms(trim_ms);
                     },
                     [this] { return now; }, [this] { return machine_bytes; },
                     [this] { return sockets * kUnit; }}};
};

}  // namespace

TEST_CASE("a burst of writes is measured without waiting for the clock") {
  GaugedProcess process;
  process.tree = 84;
  REQUIRE(process.update());
  CHECK_FALSE(process.gauge.refuses_growth());
  process.gauge.note_written(1000);
  CHECK_FALSE(process.update());
  process.other = 2;
  process.gauge.note_written(2 * GaugedProcess::kUnit);
  CHECK(process.update());
  CHECK(process.gauge.refuses_growth());
}

TEST_CASE("a pause of the process during a trim delays the next trim by seconds only") {
  GaugedProcess process;
  process.tree = 75;
  process.trim_ms = 2000;
  process.update();
  process.update(10'000);
  CHECK(process.trims == 2);
}

TEST_CASE("freed memory refuses no write, even between two periodic trims") {
  GaugedProcess process;
  process.tree = 84;
  process.update();
  process.freed = 5;
  REQUIRE(process.update(100));
  CHECK_FALSE(process.gauge.refuses_growth());
  CHECK(process.trims == 2);
}

TEST_CASE("a server that stays full is trimmed only now and then") {
  GaugedProcess process;
  process.tree = 90;
  for (int tick = 0; tick < 30; ++tick) process.update(100);
  CHECK(process.trims == 10);
}

TEST_CASE("the history gets the memory that data leaves, and gives it up before a write is refused") {
  GaugedProcess process;
  process.tree = 50;
  process.update();
  CHECK(process.history_room() == 42);
  process.history = 42;
  CHECK(process.history_room() == 0);
  process.update();
  CHECK_FALSE(process.gauge.must_drop_history());
  process.tree = 53;
  process.update();
  CHECK(process.gauge.must_drop_history());
  CHECK_FALSE(process.gauge.refuses_growth());
  // Its disk hangs, so the memory is not freed.
  process.tree = 55;
  process.update();
  CHECK(process.gauge.refuses_growth());
}

TEST_CASE("a large deletion makes room for the history of the next one") {
  GaugedProcess process;
  process.tree = 85;
  process.update();
  CHECK(process.history_room() == 7);
  process.tree = 65;
  process.freed = 20;
  process.update();
  CHECK(process.history_room() == 27);
}

TEST_CASE("neither writers nor the history get the memory that the end of sessions will need") {
  GaugedProcess process;
  process.tree = 60;
  process.reserved = 26;
  process.update();
  CHECK(process.gauge.refuses_growth());
  CHECK(process.history_room() == 6);
}

TEST_CASE("small changes are recorded even above the limit") {
  GaugedProcess process;
  process.tree = 200;
  process.history = 1;
  process.update();
  CHECK(process.gauge.history_room(0) > 2 << 20);
  CHECK_FALSE(process.gauge.must_drop_history());
}

TEST_CASE("with a setting of 0, a control group bounds the history but refuses no write") {
  GaugedProcess process;
  process.gauge.set_configured_limit(0);
  process.group_limit = 100 * GaugedProcess::kUnit;
  process.tree = 90;
  process.update();
  CHECK(process.history_room() == 2);
  CHECK_FALSE(process.gauge.refuses_growth());
  CHECK(process.trims == 0);
}

TEST_CASE("a control group's limit applies unless the setting is lower, and follows a resize") {
  GaugedProcess process;
  process.gauge.set_configured_limit(GENERATE(int64_t{INT64_MAX}, 300 * GaugedProcess::kUnit));
  process.group_limit = 100 * GaugedProcess::kUnit;
  process.tree = 86;
  process.update();
  CHECK(process.gauge.refuses_growth());
  process.group_limit = 200 * GaugedProcess::kUnit;
  process.update(5000);
  CHECK(process.gauge.enforced_limit_bytes() == process.group_limit);
  CHECK_FALSE(process.gauge.refuses_growth());
}

TEST_CASE(
    "without the setting, the machine's memory applies unless the group has less, and follows a resize") {
  GaugedProcess process;
  process.gauge.set_configured_limit(INT64_MAX);
  process.group_limit = GENERATE(int64_t{INT64_MAX}, 1000 * GaugedProcess::kUnit);
  process.has_keyspace = GENERATE(false, true);
  process.tree = 339;
  process.update();
  CHECK(process.gauge.limit_bytes() == process.machine_bytes);
  CHECK(process.gauge.enforced_limit_bytes() == process.machine_bytes);
  CHECK_FALSE(process.gauge.refuses_growth());
  process.tree = 341;
  process.update();
  CHECK(process.gauge.refuses_growth());
  process.machine_bytes *= 2;
  process.update(5000);
  CHECK(process.gauge.enforced_limit_bytes() == process.machine_bytes);
  CHECK_FALSE(process.gauge.refuses_growth());
}

TEST_CASE("the setting replaces the machine's memory") {
  GaugedProcess process;
  process.gauge.set_configured_limit(800 * GaugedProcess::kUnit);
  process.tree = 390;
  process.update();
  CHECK(process.gauge.limit_bytes() == 800 * GaugedProcess::kUnit);
  CHECK_FALSE(process.gauge.refuses_growth());
}

TEST_CASE("without a limit nothing is measured or bounded") {
  GaugedProcess process;
  const bool is_turned_off = GENERATE(true, false);
  process.gauge.set_configured_limit(is_turned_off ? 0 : INT64_MAX);
  if (!is_turned_off) process.machine_bytes = INT64_MAX;
  process.has_keyspace = GENERATE(false, true);
  process.tree = process.history = 1000;
  process.update();
  CHECK(process.gauge.history_room(process.history * GaugedProcess::kUnit) == SIZE_MAX);
  CHECK_FALSE(process.gauge.refuses_growth());
  CHECK_FALSE(process.gauge.must_drop_history());
  CHECK(process.readings + process.trims == 0);
}

TEST_CASE("sockets take the room of the history, and refuse neither writes nor watches") {
  GaugedProcess process;
  process.group_limit = 100 * GaugedProcess::kUnit;
  process.watches = 30;
  process.history = 10;
  process.sockets = 50;
  REQUIRE(process.update());
  CHECK(process.history_room() == 2);
  CHECK(process.trims == 1);
  CHECK_FALSE(process.gauge.must_drop_history());
  process.sockets = 59;
  REQUIRE(process.update(100));
  CHECK(process.gauge.must_drop_history());
  CHECK(process.gauge.data_bytes() == 30 * GaugedProcess::kUnit);
  CHECK_FALSE(process.gauge.refuses_growth());
  CHECK(process.gauge.max_watches_per_connection() == SIZE_MAX);
}

TEST_CASE("sockets count only as far as they do not fit between the setting and the group's limit") {
  const auto [group, counted] = GENERATE(table<int64_t, int64_t>({{0, 0}, {200, 0}, {120, 10}, {90, 30}}));
  GaugedProcess process;
  if (group > 0) process.group_limit = group * GaugedProcess::kUnit;
  process.sockets = 30;
  REQUIRE(process.update());
  CHECK(process.gauge.socket_bytes() == counted * GaugedProcess::kUnit);
}

TEST_CASE("watches are bounded only if memory is short and they take a large part of it") {
  const auto bound = [](int64_t watches, int64_t tree, bool has_keyspace = false) {
    GaugedProcess process;
    process.watches = watches;
    process.tree = tree;
    process.has_keyspace = has_keyspace;
    process.update();
    return process.gauge.max_watches_per_connection();
  };
  CHECK(bound(79, 0) == SIZE_MAX);
  CHECK(bound(80, 0) == 1000);
  CHECK(bound(72, 0, true) == SIZE_MAX);
  CHECK(bound(73, 0, true) == 1000);
  CHECK(bound(6, 85) == SIZE_MAX);
  CHECK(bound(7, 82) == 1000);
  CHECK(bound(7, 83) == 10);
}

TEST_CASE("new watches make a measurement due") {
  GaugedProcess process;
  REQUIRE(process.update());
  CHECK_FALSE(process.update());
  process.watches = 1;
  CHECK(process.update());
}

TEST_CASE("the memory of many watches is returned once, even without a limit") {
  GaugedProcess process;
  process.gauge.set_configured_limit(0);
  process.watches = 50;
  process.update();
  process.watches = 45;
  process.update(1000);
  CHECK(process.trims == 0);
  process.watches = 0;
  process.update(1000);
  process.update(1000);
  CHECK(process.trims == 1);
}

}  // namespace paddock
