// A start and a leader's snapshot on a disk that is nearly full.
#include <algorithm>
#include <atomic>
#include <catch2/catch.hpp>
#include <memory>
#include <optional>
#include <string>

#include "crash_points.h"
#include "server/store/checkpoint/table_set.h"
#include "server/store/snapshot/snapshot_load.h"
#include "store_driver.h"
#include "tests/support/disks/faulty_env.h"

namespace paddock::store {
namespace {

constexpr size_t kLargeDataBytes = 4000;
constexpr int64_t kOwnEnd = 200;

// It does not fail writes. It notes when the files have exceeded its size.
struct SmallVolume {
  explicit SmallVolume(FaultyEnv& disk) : env(disk) {}

  uint64_t free_bytes() {
    const uint64_t used = env.used_bytes();
    if (used > size) has_overflowed = true;
    return size - std::min<uint64_t>(size, used);
  }
  StoreOptions options() {
    StoreOptions options = small_options();
    options.data_log_dir.clear();
    options.checkpoint.delta_bytes = 16 << 10;
    options.free_log_bytes = options.checkpoint.free_bytes = [this] { return free_bytes(); };
    return options;
  }

  FaultyEnv& env;
  std::atomic<uint64_t> size = uint64_t{1} << 40;
  std::atomic<bool> has_overflowed = false;
};

// The checkpoint holds everything, and the log next to nothing.
std::unique_ptr<FaultyEnv> disk_with(int64_t last) {
  auto env = std::make_unique<FaultyEnv>();
  SmallVolume volume(*env);
  for (const int64_t end : {std::max<int64_t>(0, last - 2), std::max<int64_t>(0, last - 1), last}) {
    StoreDriver driver(*env, volume.options());
    expect_open(driver);
    REQUIRE(driver.run_to(end, kLargeDataBytes));
  }
  return env;
}

// Installs the snapshot, or returns what is missing.
std::optional<uint64_t> receive(StoreDriver& driver, int64_t zxid) {
  const std::optional<uint64_t> missing = driver.offer_snapshot(zxid, kLargeDataBytes);
  const bool is_done = missing ? driver.abandon_snapshot() : driver.install_snapshot(kLargeDataBytes);
  INFO(driver.fault());
  REQUIRE(is_done);
  return missing;
}

TEST_CASE("a snapshot is installed or refused without filling the disk, and the missing amount is enough") {
  TreeHistory history(kLargeDataBytes);
  const int64_t own = GENERATE(0, kOwnEnd);
  const int64_t zxid = GENERATE(30, 320);
  const auto before = disk_with(own);
  int refusals = 0;
  for (uint64_t spare = 2 << 10; spare < 1200 << 10; spare += spare / 2) {
    INFO(spare << " spare bytes for " << zxid << " after " << own);
    const auto env = before->after_crash(Fate::keep_all());
    SmallVolume volume(*env);
    StoreDriver driver(*env, volume.options());
    expect_open(driver);
    volume.size = env->used_bytes() + spare;
    if (const auto missing = receive(driver, zxid)) {
      ++refusals;
      CHECK(driver.state->checksum() == history.after(own));
      volume.size += *missing;
      REQUIRE(receive(driver, zxid).value_or(0) == 0);
    }
    CHECK(volume.free_bytes() > 0);
    CHECK_FALSE(volume.has_overflowed);
    volume.size = uint64_t{1} << 40;
    REQUIRE(driver.run_to(zxid + 10, kLargeDataBytes));
    driver.close();
    StoreDriver again(*env, volume.options());
    expect_open(again);
    CHECK(again.state->checksum() == history.after(zxid + 10));
  }
  CHECK((refusals > 0) == (zxid > own));  // the space of the old log suffices for a smaller tree
}

TEST_CASE("a snapshot needs room only for what differs from the present checkpoint") {
  const auto env = disk_with(kOwnEnd);
  SmallVolume volume(*env);
  StoreDriver driver(*env, volume.options());
  expect_open(driver);
  volume.size = env->used_bytes() + tree_snapshot(kOwnEnd, kLargeDataBytes).size() / 2;
  CHECK_FALSE(receive(driver, kOwnEnd + 20));
  CHECK_FALSE(volume.has_overflowed);
}

TEST_CASE("a scrub finds the manifest of a directly written checkpoint intact before the first delta") {
  const auto env = disk_with(kOwnEnd);
  const auto checkpoint = open_patched_checkpoint(*env, "/data/paddock/checkpoint", {}, [] { return false; });
  REQUIRE(checkpoint.ok());
  CHECK((*checkpoint)->tables().verify_manifest().ok());
}

TEST_CASE("a power cut at any operation leaves the old base or the one that shares its tables") {
  TreeHistory history(kLargeDataBytes);
  const int64_t zxid = GENERATE(44, 70);
  const auto before = disk_with(60);
  CheckedDisks checked;
  for (uint64_t cut = 1;; ++cut) {
    INFO("cut at " << cut);
    const auto env = before->after_crash(Fate::keep_all());
    SmallVolume volume(*env);
    StoreDriver driver(*env, volume.options());
    expect_open(driver);
    volume.size = env->used_bytes() + (64 << 10);
    env->cut_power_at(env->operations() + cut);
    REQUIRE_FALSE(driver.offer_snapshot(zxid, kLargeDataBytes));
    const bool is_installed = driver.install_snapshot(kLargeDataBytes);
    driver.close();
    for_each_crash(*env, [&](FaultyEnv& crashed) {
      if (!checked.is_new(crashed, is_installed ? "new" : "either")) return;
      SmallVolume roomy(crashed);
      StoreDriver again(crashed, roomy.options());
      expect_open(again);
      const int64_t found = again.state->last_applied().value;
      REQUIRE((found == zxid || (found == 60 && !is_installed)));
      REQUIRE(again.state->checksum() == history.after(found));
    });
    if (!env->failed()) break;
  }
}

TEST_CASE("a start on a full disk first removes temporary files, and never quarantined or imported data") {
  const auto env = disk_with(kOwnEnd);
  const auto put = [&](const std::string& path) {
    REQUIRE(env->make_directories(path.substr(0, path.rfind('/'))).ok());
    env->overwrite(path, std::string(8192, 'x'));
  };
  const auto temporary = {"snapshot.7", "wal.7/0000000000000001.log", "checkpoint.7/000002.ldb",
                          "spare.log",  "checkpoint/009999.ldb",      "wal/00000000000000ff.log.used"};
  const auto kept = {"paddock/damaged-1/wal/1.log", "paddock/diverged-1", "paddock-old/snapshot.1",
                     "version-2.imported/log.1"};
  for (const char* name : temporary) put(std::string("/data/paddock/") + name);
  for (const char* name : kept) put(std::string("/data/") + name);
  SmallVolume volume(*env);
  volume.size = env->used_bytes();
  env->fill(true);  // whatever is removed, so that the start ends at its first write
  CHECK_FALSE(StoreDriver(*env, volume.options()).open());
  for (const char* name : temporary) CHECK_FALSE(*env->exists(std::string("/data/paddock/") + name));
  env->fill(false);
  StoreDriver driver(*env, volume.options());
  expect_open(driver);
  CHECK(driver.state->checksum() == TreeHistory(kLargeDataBytes).after(kOwnEnd));
  for (const char* name : kept) CHECK(*env->exists(std::string("/data/") + name));
}

}  // namespace
}  // namespace paddock::store
