// The start of a member without data: db.autocreate, and the operator's file `initialize`.
#include <catch2/catch.hpp>

#include "store_driver.h"
#include "tests/support/disks/faulty_env.h"

namespace paddock::store {
namespace {

struct EmptyMember {
  EmptyMember() {
    options.data_dir = "/data";
    options.data_log_dir = "/log";
    options.wal = {.segment_bytes = 4096, .stamp = 5};
    options.ensemble = true;
    options.autocreates_database = false;
  }

  Recovered start() {
    StoreDriver driver(env, options);
    expect_open(driver);
    return driver.recovered;
  }
  void enter_epoch() {
    StoreDriver driver(env, options);
    expect_open(driver);
    driver.submit(WriteEpochs{driver.next_seq(), {1, 1}});
    REQUIRE(driver.wait());
  }
  void log_transaction() {
    StoreDriver driver(env, options);
    expect_open(driver);
    driver.submit_to(1);
    REQUIRE(driver.wait());
  }
  void initialize(const std::string& directory) {
    REQUIRE(env.make_directories(directory).ok());
    REQUIRE(env.open(directory + "/initialize", Env::Open::create).ok());
  }

  FaultyEnv env;
  StoreOptions options;
};

TEST_CASE_METHOD(EmptyMember,
                 "with db.autocreate=false an empty member does not vote, and names the remedy") {
  CHECK_THAT(start().damage, Catch::Contains("/data/initialize"));
  options.autocreates_database = true;
  CHECK(start().damage.empty());
  options.autocreates_database = false;
  CHECK_FALSE(start().damage.empty());
  enter_epoch();
  CHECK(start().damage.empty());
}

TEST_CASE_METHOD(EmptyMember, "an initialize file declares a member new for as long as its store exists") {
  const std::string where = GENERATE("/data", "/log");
  options.autocreates_database = GENERATE(true, false);
  initialize(where);
  for (int starts = 0; starts < 2; ++starts) {
    const Recovered recovered = start();
    CHECK(recovered.damage.empty());
    CHECK(recovered.initialized);
    CHECK_FALSE(*env.exists(where + "/initialize"));
  }
  REQUIRE(env.remove("/data/paddock/INITIALIZED").ok());
  CHECK_FALSE(start().initialized);
  CHECK(start().damage.empty() == options.autocreates_database);
}

TEST_CASE_METHOD(EmptyMember, "an initialize file applies until the first transaction, also after an epoch") {
  enter_epoch();
  initialize("/data");
  CHECK(start().initialized);
  CHECK(start().initialized);
  log_transaction();
  CHECK_FALSE(start().initialized);
}

TEST_CASE_METHOD(EmptyMember,
                 "a member with data removes an initialize file, so that it declares nothing later") {
  enter_epoch();
  log_transaction();
  initialize("/data");
  CHECK_FALSE(start().initialized);
  CHECK_FALSE(*env.exists("/data/initialize"));
  CHECK_FALSE(*env.exists("/data/paddock/INITIALIZED"));
}

}  // namespace
}  // namespace paddock::store
