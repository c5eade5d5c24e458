// A copy of a stopped server over an older copy, as rsync without --delete makes it.
#include <catch2/catch.hpp>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "java_data.h"
#include "protocol/base/random.h"
#include "server/store/directory/base.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/seeding.h"
#include "store_driver.h"
#include "tests/support/disks/faulty_env.h"
#include "wal_history_script.h"

namespace paddock::store {
namespace {

constexpr size_t kLeftoverDataBytes = 600;

std::unique_ptr<FaultyEnv> copy_of(const FaultyEnv& env) {
  return env.after_crash(Fate::keep_all());
}

std::unique_ptr<FaultyEnv> laid_over(const FaultyEnv& newer, const FaultyEnv& older) {
  auto both = copy_of(newer);
  for (const std::string& path : older.paths()) {
    if (*both->exists(path)) continue;
    REQUIRE(both->make_directories(path.substr(0, path.rfind('/'))).ok());
    both->overwrite(path, older.content(path));
  }
  return both;
}

StoreOptions member_options(bool has_log_directory) {
  StoreOptions options = small_options();
  if (!has_log_directory) options.data_log_dir.clear();
  options.wal = {.segment_bytes = 4096};
  options.ensemble = true;
  return options;
}

// A server to which everything happens that removes or replaces a file. It is copied while it runs.
class EventfulLife {
 public:
  EventfulLife(uint64_t seed, StoreOptions options) : random_(seed), options_(std::move(options)) {
    restart();
    enter_epoch();
    for (int step = 0; step < 10; ++step) {
      const uint64_t kind = random_.below(8);
      if (kind == 0) restart();
      if (kind == 1 || kind == 2) truncate();
      if (kind == 3) take_snapshot();
      if (kind == 4) abandon_snapshot();
      if (kind == 5) lose_data();
      for (uint64_t rounds = 1 + random_.below(6); rounds > 0; --rounds)
        REQUIRE(driver_->run_to(last += draw(12), kLeftoverDataBytes));
      copy();
    }
    driver_.reset();
  }

  FaultyEnv env;
  std::vector<std::unique_ptr<FaultyEnv>> copies;
  int64_t last = 0;

 private:
  int64_t draw(uint64_t most) { return static_cast<int64_t>(1 + random_.below(most)); }
  void copy() { copies.push_back(copy_of(env)); }

  void restart() {
    driver_.reset();
    driver_ = std::make_unique<StoreDriver>(env, options_);
    expect_open(*driver_);
  }

  void enter_epoch() {
    ++epoch_;
    driver_->submit(WriteEpochs{driver_->next_seq(), {epoch_, epoch_}});
    REQUIRE(driver_->wait());
  }

  // The next leader's zxids are higher than the discarded ones.
  void truncate() {
    const int64_t discarded = draw(16);
    for (int64_t i = 1; i <= discarded; ++i) {
      driver_->submit_to(last + i, 3000);
      REQUIRE(driver_->wait());
    }
    copy();
    REQUIRE(driver_->truncate_unsettled());
    REQUIRE(driver_->run_to(last += discarded + 1, kLeftoverDataBytes));
  }

  void take_snapshot() {
    last += draw(20);
    driver_->submit_snapshot(last, last, kLeftoverDataBytes);
    REQUIRE(driver_->install_snapshot(kLeftoverDataBytes));
    copy();
  }

  void abandon_snapshot() {
    driver_->submit(SnapshotBegin{driver_->next_seq(), Zxid{last + 1}});
    enter_epoch();
    copy();
    driver_->submit(SnapshotAbandon{driver_->next_seq()});
  }

  void lose_data() {
    driver_.reset();
    env.overwrite("/data/paddock/epochs", "corrupt");
    restart();
    copy();
    take_snapshot();
    enter_epoch();
  }

  Random random_;
  const StoreOptions options_;
  uint32_t epoch_ = 0;
  std::unique_ptr<StoreDriver> driver_;
};

TEST_CASE("the files of any older copy are no damage, and are reported only once") {
  TreeHistory history(kLeftoverDataBytes);
  std::set<std::string> kinds;
  for (uint64_t seed = 0; seed < 16; ++seed) {
    const StoreOptions options = member_options(seed % 2 == 0);
    const EventfulLife life(seed, options);
    for (size_t copy = 0; copy < life.copies.size(); ++copy) {
      INFO("seed " << seed << ", copy " << copy);
      const auto both = laid_over(life.env, *life.copies[copy]);
      for (const int64_t last : {life.last, life.last + 30}) {
        StoreDriver driver(*both, options);
        expect_open(driver);
        REQUIRE(driver.recovered.damage == "");
        REQUIRE(driver.state->checksum() == history.after(last));
        for (const std::string& path : driver.store().leftovers()) {
          for (const char* kind : {".log", ".ignored", "/wal", "/checkpoint", "/snapshot.", "DAMAGE"}) {
            if (path.find(kind, path.rfind('/')) != std::string::npos) kinds.insert(kind);
          }
          // A stop can interrupt a merge or the filling of a checkpoint.
          if (last != life.last) CHECK_THAT(path, Catch::Contains("/checkpoint"));
        }
        REQUIRE(driver.run_to(last + 30, kLeftoverDataBytes));
      }
    }
  }
  CHECK(kinds.size() == 6);
}

TEST_CASE("truncated transactions do not come back, even if nothing was written after the truncation") {
  const StoreOptions options = member_options(true);
  for (int64_t kept = 1; kept < 16; ++kept) {
    INFO("kept " << kept);
    FaultyEnv env;
    StoreDriver driver(env, options);
    expect_open(driver);
    for (int64_t last = 1; last <= 30; ++last) {
      driver.submit_to(last, kLeftoverDataBytes);
      REQUIRE(driver.wait());
    }
    const auto older = copy_of(env);
    driver.submit(Truncate{driver.next_seq(), Zxid{kept}});
    driver.close();
    const auto both = laid_over(env, *older);
    StoreDriver again(*both, options);
    expect_open(again);
    CHECK(again.recovered.damage == "");
    CHECK(again.recovered.last_logged == Zxid{kept});
    REQUIRE_FALSE(again.store().leftovers().empty());
    for (const std::string& path : again.store().leftovers()) CHECK(*both->exists(path));
  }
}

TEST_CASE("a gap that the checkpoint does not cover is damage, and no leftover is removed") {
  StoreOptions options = member_options(true);
  options.ensemble = false;
  FaultyEnv env;
  std::unique_ptr<FaultyEnv> older;
  for (int64_t last = 20; last <= 100; last += 20) {
    StoreDriver driver(env, options);
    expect_open(driver);
    if (!older) older = copy_of(env);
    REQUIRE(driver.run_to(last, kLeftoverDataBytes));
  }
  {
    StoreDriver driver(env, options);
    expect_open(driver);
    for (int64_t last = 101; last <= 140; ++last) {
      driver.submit_to(last, kLeftoverDataBytes);
      REQUIRE(driver.wait());
    }
  }
  const auto both = laid_over(env, *older);
  const std::vector<std::string> segments = segments_in(*both, "/log/paddock/wal");
  REQUIRE_FALSE(*env.exists(segments.front()));
  REQUIRE(both->remove(segments[segments.size() - GENERATE(1, 2, 3)]).ok());
  StoreDriver driver(*both, options);
  REQUIRE_FALSE(driver.open());
  CHECK(segments_in(*both, "/log/paddock/wal").size() == segments.size() - 1);
}

TEST_CASE("the BASE of data that was set aside does not displace the data of a new start") {
  FaultyEnv replaced;
  FaultyEnv env;
  {
    StoreDriver before(replaced, small_options());
    expect_open(before);
    before.submit_snapshot(50, 50);
    REQUIRE(before.install_snapshot());
    StoreDriver after(env, small_options());
    expect_open(after);
    REQUIRE(after.run_to(5));
  }
  const auto both = laid_over(env, replaced);
  StoreDriver driver(*both, small_options());
  expect_open(driver);
  CHECK(driver.state->checksum() == TreeHistory().after(5));
}

TEST_CASE("a repeated restore does not inherit the isolation of the interrupted one") {
  FaultyEnv env;
  znode::State state({});
  apply_to(state, tree_transaction(1));
  REQUIRE(seed_directories(env, {"/data", "/log"}, state, "", small_options().wal, true).ok());
  REQUIRE(*env.exists("/data/paddock/ISOLATED"));
  env.overwrite("/data/paddock/RESTORING", "/log/");
  REQUIRE(seed_directories(env, {"/data", "/log"}, state, "", small_options().wal, false).ok());
  CHECK_FALSE(*env.exists("/data/paddock/ISOLATED"));
}

TEST_CASE(
    "the mark of a finished restore neither stops a start nor lets another restore overwrite the data") {
  FaultyEnv env;
  znode::State state({});
  for (int64_t number = 1; number <= 9; ++number) apply_to(state, tree_transaction(number));
  REQUIRE(seed_directories(env, {"/data", "/log"}, state, "", small_options().wal).ok());
  {
    StoreDriver driver(env, small_options());
    expect_open(driver);
    driver.submit(WriteEpochs{driver.next_seq(), {1, 1}});
    REQUIRE(driver.run_to(20));
  }
  env.overwrite("/data/paddock/RESTORING", "/log/");
  CHECK_FALSE(expect_seedable(env, {"/data", "/log"}).ok());
  StoreDriver driver(env, small_options());
  expect_open(driver);
  CHECK(driver.state->checksum() == TreeHistory().after(20));
  CHECK_FALSE(*env.exists("/data/paddock/RESTORING"));
}

TEST_CASE(
    "files of Apache ZooKeeper from before the import are set aside, however far the data has moved on") {
  const std::string log = GENERATE("/data", "/log");
  FaultyEnv env;
  put_java_data(env, log);
  const auto older = copy_of(env);
  REQUIRE(older->make_directories("/data/paddock").ok());
  if (GENERATE(false, true)) older->overwrite("/data/paddock/IMPORTING", "");
  {
    StoreDriver driver(env, takeover_options(log));
    expect_open(driver);
    driver.submit_snapshot(100, 100);
    REQUIRE(driver.install_snapshot());
  }
  const bool keeps_imported = GENERATE(true, false);
  if (!keeps_imported) REQUIRE(remove_directory(env, log + "/version-2.imported").ok());
  const auto both = laid_over(env, *older);
  const Start start(*both, takeover_options(log));
  REQUIRE(start.fault == "");
  CHECK(start.recovered.last_logged == Zxid{100});
  CHECK_FALSE(start.recovered.from_zookeeper);
  CHECK(is_guarded(*both, "/data/version-2"));
  CHECK(*both->exists(log + "/version-2.imported/log.1") == keeps_imported);
  CHECK(*both->exists(log + "/version-2.imported.2/log.1"));
}

}  // namespace
}  // namespace paddock::store
