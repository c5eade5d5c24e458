#include "client/program/shell/backups/backup_catalog.h"

#include <catch2/catch.hpp>

#include "client/program/shell/backups/admin_discovery.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kOneDayMs = 86'400'000;

int64_t day(int64_t number) {
  return (20'000 + number) * kOneDayMs;
}

// Backups "a", "b", ... with these time stamps in days, and the zxids 10, 20, ...
Catalog stamped(const std::vector<int64_t>& days) {
  Catalog catalog;
  for (const int64_t number : days) {
    const auto index = static_cast<int64_t>(catalog.size());
    catalog.push_back({std::string(1, static_cast<char>('a' + index)), day(number), 10 * (index + 1)});
    catalog.back().written_ms = day(number);
  }
  return catalog;
}

std::string ordered(const Catalog& entries, const std::vector<std::string>& recorded, int64_t today) {
  std::string names;
  for (const CatalogEntry& entry : order_backups(entries, recorded, day(today))) names += entry.name;
  return names;
}

std::string selected(const Catalog& catalog, const PastPoint& point, int64_t today) {
  std::string names;
  for (const CatalogEntry* const entry : select_backup(catalog, point, day(today))) names += entry->name;
  return names;
}

PastPoint noon(int64_t number) {
  return {0, day(number) + kOneDayMs / 2};
}

std::string expired(const Catalog& catalog, int64_t keep_days, int64_t today) {
  std::string names;
  for (const std::string& name : expired_backups(catalog, day(today - keep_days), day(today))) names += name;
  return names;
}

TEST_CASE("backups are in the recorded order, and otherwise in the order of their zxids") {
  CHECK(ordered(stamped({1, 900, 3, -900}), {}, 4) == "abcd");
  Catalog rebuilt = stamped({1, 2, 3, 4});
  rebuilt[2].zxid = 1;
  CHECK(ordered(rebuilt, {"a", "b", "gone", "c"}, 5) == "abcd");
  rebuilt[3].zxid = 2;
  CHECK(ordered(rebuilt, {}, 5) == "abcd");  // two backups with low zxids are a new ensemble
  CHECK(ordered(stamped({1, 2, 3}), {"b", "c"}, 5) == "abc");
}

TEST_CASE("a rebuilt ensemble's backups come last, whichever host wrote the recorded order") {
  Catalog rebuilt = stamped({1, 2, 3, 4, 5, 6});
  for (size_t i = 3; i < rebuilt.size(); ++i) rebuilt[i].zxid = static_cast<int64_t>(i);
  CHECK(ordered(rebuilt, {"d", "e", "f"}, 7) == "abcdef");
  CHECK(ordered(rebuilt, {"d", "e"}, 7) == "abcdef");
  CHECK(ordered(rebuilt, {"d"}, 7) == "abcdef");
  CHECK(ordered(rebuilt, {"a", "b", "c"}, 7) == "abcdef");
  CHECK(ordered(rebuilt, {"a", "b"}, 7) == "abcdef");
  rebuilt[0].zxid = 1;  // the former ensemble was still empty at its first backup
  CHECK(ordered(rebuilt, {"d", "e", "f"}, 7) == "abcdef");
}

TEST_CASE("a wrong clock is no rebuilt ensemble") {
  CHECK(ordered(stamped({1, 2, -900}), {"a", "b"}, 4) == "abc");
  CHECK(ordered(stamped({900, 2, 3}), {"a"}, 4) == "abc");
  CHECK(ordered(stamped({3, 1, 2, 4}), {"b", "c", "d"}, 5) == "abcd");
}

TEST_CASE("the latest backup that is not after a point is selected") {
  const Catalog catalog = stamped({1, 2, 3});
  CHECK(selected(catalog, {}, 4) == "c");
  CHECK(selected(catalog, {0, day(2)}, 4) == "b");
  CHECK(selected(catalog, {0, day(2) - 1}, 4) == "a");
  CHECK(selected(catalog, noon(0), 4).empty());
  CHECK(selected(catalog, {29, 0}, 4) == "b");
  CHECK(selected(catalog, {9, 0}, 4).empty());
}

TEST_CASE("a stray time stamp makes no time ambiguous") {
  for (const int64_t stray : {-900, 7, 900}) {
    const Catalog catalog = stamped({1, 2, stray, 4, 5});
    CAPTURE(stray);
    CHECK(selected(catalog, {}, 9) == "e");
    CHECK(selected(catalog, noon(0), 9).empty());
    CHECK(selected(catalog, noon(1), 9) == "a");
    CHECK(selected(catalog, noon(2), 9) == "b");
    CHECK(selected(catalog, noon(4), 9) == "d");
    CHECK(selected(catalog, noon(8), 9) == "e");
  }
}

TEST_CASE("a time that the clock passed twice has two candidates") {
  const Catalog catalog = stamped({1, 3, 5, 7, 4, 6, 8});
  CHECK(selected(catalog, noon(3), 9) == "b");
  CHECK(selected(catalog, noon(5), 9) == "ce");
  CHECK(selected(catalog, noon(8), 9) == "g");
}

TEST_CASE("a pre-restore backup is selected only by its own time or zxid") {
  Catalog catalog = stamped({1, 2});
  catalog[1].is_pre_restore = true;
  CHECK(selected(catalog, {}, 3) == "a");
  CHECK(selected(catalog, noon(2), 3) == "a");
  CHECK(selected(catalog, {25, 0}, 3) == "a");
  CHECK(selected(catalog, {0, day(2)}, 3) == "b");
  CHECK(selected(catalog, {20, 0}, 3) == "b");
  catalog[1].zxid = 10;  // of an empty ensemble after a total loss
  CHECK(selected(catalog, {10, 0}, 3) == "a");
}

TEST_CASE("backups expire by their true age despite stray time stamps") {
  CHECK(expired(stamped({1, 2, 50, 60}), 30, 60) == "ab");
  CHECK(expired(stamped({1, 2}), 30, 60) == "a");
  CHECK(expired(stamped({50, -900, 52}), 30, 60).empty());
  CHECK(expired(stamped({1, 900, 3, 60}), 30, 60) == "abc");
  CHECK(expired(stamped({1, 900, 50, 60}), 30, 60) == "a");
  Catalog restored = stamped({1, 2, 60});
  restored[2].is_pre_restore = true;
  CHECK(expired(restored, 30, 60) == "a");
}

TEST_CASE("a clock that jumps ahead is trusted only by the second run") {
  const Catalog nightly = stamped({1, 2, 3});
  CHECK(plausible_now(nightly, 0, day(4)) == day(4));
  CHECK(plausible_now(nightly, 0, day(400)) == day(5));
  CHECK(plausible_now(nightly, day(400), day(401)) == day(401));
  CHECK(plausible_now(stamped({0, 7, 14}), 0, day(21)) == day(21));
}

TEST_CASE("the admin port is tried on the named host first, and then at its bound address") {
  const ServerIdentity identity =
      parse_server_identity("Mode: leader\nInstance: 1f\nCluster: c\nAdmin: https://[::1]:9090/zk\n");
  CHECK((identity.instance == "1f" && identity.cluster == "c" && identity.mode == "leader"));
  const auto candidates = admin_candidates("zk1", identity);
  REQUIRE(candidates.size() == 2);
  CHECK(candidates[0].hosts == std::vector<HostPort>{{"zk1", 9090}});
  CHECK(candidates[1].hosts == std::vector<HostPort>{{"::1", 9090}});
  CHECK((candidates[0].is_secure && candidates[0].commands == "/zk"));
  const auto open = admin_candidates("zk1", parse_server_identity("Admin: http://0.0.0.0:8080\n"));
  REQUIRE(open.size() == 1);
  CHECK(open[0].commands.empty());
  CHECK(admin_candidates("zk1", parse_server_identity("Admin: none\n")).empty());
}

}  // namespace
}  // namespace paddock::client::shell
