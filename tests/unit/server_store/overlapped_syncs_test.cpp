// The writes that the log thread overlaps: the lineage of an accepted epoch, and a disk test.
#include <catch2/catch.hpp>
#include <string>

#include "crash_points.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/lineage_file.h"
#include "store_driver.h"

namespace paddock::store {
namespace {

std::string lineage_of(uint32_t epoch) {
  return epoch == 0 ? "" : "lineage " + std::to_string(epoch);
}

// The lineage of an even epoch changes between the promise and the entry, as under an Apache leader.
WriteEpochs acceptance(DiskSeq seq, uint32_t epoch) {
  return {
      .seq = seq, .epochs = {epoch, epoch - 1}, .next_lineage = epoch % 2 == 0 ? "guess" : lineage_of(epoch)};
}

// Returns false if the power was cut. `promised` has what was reported as durable.
bool change_leaders(StoreDriver& driver, Epochs& promised) {
  for (uint32_t epoch = 1; epoch <= 3; ++epoch) {
    driver.submit(acceptance(driver.next_seq(), epoch));
    if (!driver.wait()) return false;
    promised.accepted = epoch;
    driver.submit(WriteEpochs{driver.next_seq(), {epoch, epoch}, lineage_of(epoch), true});
    if (!driver.wait()) return false;
    promised.current = epoch;
    driver.submit_to(epoch);
    driver.submit(WriteEpochs{.seq = driver.next_seq(), .epochs = promised, .is_disk_test = true});
    if (!driver.settle()) return false;
  }
  return true;
}

}  // namespace

TEST_CASE("a power cut among overlapped syncs leaves every promise, and the lineage of the current epoch") {
  CheckedDisks checked;
  bool is_complete = false;
  for (uint64_t cut = 1; !is_complete; ++cut) {
    FaultyEnv env;
    StoreDriver driver(env, small_options());
    REQUIRE(driver.open());
    env.cut_power_at(env.operations() + cut);
    Epochs promised;
    is_complete = change_leaders(driver, promised);
    driver.close();
    const std::string expected =
        fmt::format("{} {} {}", promised.accepted, promised.current, driver.promised().value);
    for_each_crash(env, [&](FaultyEnv& crashed) {
      if (!checked.is_new(crashed, expected)) return;
      StoreDriver next(crashed, small_options());
      INFO("cut at " << cut);
      REQUIRE(next.open());
      REQUIRE(next.recovered.epochs.accepted >= promised.accepted);
      REQUIRE(next.recovered.epochs.current >= promised.current);
      REQUIRE(next.recovered.lineage == lineage_of(next.recovered.epochs.current));
      REQUIRE(next.recovered.last_logged >= driver.promised());
    });
  }
}

TEST_CASE("entering an epoch writes no lineage that was stored with its promise") {
  FaultyEnv env;
  REQUIRE(env.make_directories("/data").ok());
  REQUIRE(write_epochs(env, "/data", {3, 2}).ok());
  REQUIRE(note_next_lineage(env, "/data", acceptance({}, 3)).ok());
  const uint64_t operations = env.operations();
  REQUIRE(note_lineage(env, "/data", {{}, {3, 3}, lineage_of(3)}).ok());
  CHECK(env.operations() == operations);
  CHECK(*read_lineage(*env.after_crash(Fate::lose_all()), "/data", 3) == lineage_of(3));
}

}  // namespace paddock::store
