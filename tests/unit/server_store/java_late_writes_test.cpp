// An Apache ZooKeeper server that writes during or after an import.
#include <catch2/catch.hpp>
#include <utility>

#include "java_data.h"
#include "server/store/directory/durable_file.h"
#include "server/store/java/java_export.h"
#include "server/store/java/java_import.h"
#include "server/store/java/java_manifest.h"

namespace paddock::store {
namespace {

using Catch::Contains;

// Padded to a fixed size, as ZooKeeper preallocates it.
std::string padded_log_up_to(int64_t last) {
  std::string log = recorded("log file log.1");
  const size_t padded = log.size() + 500;
  auto cursor = JavaLogCursor::open(log);
  for (int64_t zxid = 1; zxid <= last; ++zxid) REQUIRE(cursor->next().ok());
  log.resize(cursor->offset());
  log.resize(padded);
  return log;
}

void put_ten_transactions(FaultyEnv& env) {
  put_java_data(env);
  env.overwrite("/log/version-2/log.1", padded_log_up_to(10));
}

void import_ten_transactions(FaultyEnv& env) {
  put_ten_transactions(env);
  REQUIRE(Start(env).recovered.last_logged == Zxid{10});
}

TEST_CASE("an import whose source changes is abandoned, and the next one gets all transactions") {
  FaultyEnv env;
  put_ten_transactions(env);
  REQUIRE(env.make_directories("/data/paddock").ok());
  REQUIRE(env.make_directories("/log/paddock").ok());
  JavaImport import(env, {"/data/version-2", "/log/version-2"}, {"/data/paddock", "/log/paddock"},
                    takeover_options().wal);
  REQUIRE(import.observe().ok());
  const auto [path, content] = GENERATE(table<std::string, std::string>({
      {"/log/version-2/log.1", padded_log_up_to(16)},
      {"/log/version-2/log.b", ""},
      {"/data/version-2/snapshot.a", "ZKSN"},
      {"/data/version-2/acceptedEpoch", "1"},
  }));
  env.overwrite(path, content);
  const Status done = import.run();
  REQUIRE_FALSE(done.ok());
  CHECK_THAT(done.fault().message, Contains(path + " changed during the import"));
  CHECK(env.list("/log/paddock")->empty());
  CHECK(*env.list("/data/paddock") == std::vector<std::string>{"IMPORTING"});
  env.overwrite("/log/version-2/log.1", padded_log_up_to(16));
  CHECK(Start(env).state.checksum() == checksum_after_whole_log());
}

TEST_CASE("writes to the renamed log stop starts and exports until the files are moved back or removed") {
  FaultyEnv env;
  import_ten_transactions(env);
  if (GENERATE(false, true)) REQUIRE(env.remove("/data/paddock/IMPORTED").ok());  // as an earlier version
  env.overwrite("/log/version-2.imported/log.1", padded_log_up_to(16));
  StoreOptions options = takeover_options();
  options.ensemble = GENERATE(false, true);
  CHECK_THAT(Start(env, options).fault,
             Contains("/log/version-2.imported/log.1 has changed since the import"));
  CHECK_FALSE(*env.exists("/data/paddock/DAMAGE"));
  CHECK_FALSE(export_to_java(env, options, java_options(), "/target").ok());

  SECTION("moved back") {
    REQUIRE(env.make_directories("/log/version-2").ok());
    REQUIRE(env.rename("/log/version-2.imported/log.1", "/log/version-2/log.1").ok());
    REQUIRE(env.rename("/data/version-2.imported/snapshot.0", "/data/version-2/snapshot.0").ok());
    CHECK(Start(env, options).state.checksum() == checksum_after_whole_log());
  }
  SECTION("removed") {
    REQUIRE(env.remove("/log/version-2.imported/log.1").ok());
  }
  CHECK(Start(env, options).fault.empty());
}

TEST_CASE("a log that ZooKeeper begins beside the guard files stops the start and stays in place") {
  FaultyEnv env;
  import_ten_transactions(env);
  constexpr size_t kHeader = 16;
  const std::string whole = recorded("log file log.1");
  const size_t eleventh = padded_log_up_to(10).find_last_not_of('\0') + 1;
  REQUIRE(env.make_directories("/log/version-2").ok());
  env.overwrite("/log/version-2/log.b", whole.substr(0, kHeader) + whole.substr(eleventh));
  CHECK_THAT(Start(env).fault, Contains("/log/version-2/log.b has changed since the import"));
  CHECK(*env.exists("/log/version-2/log.b"));
}

TEST_CASE("housekeeping in version-2.imported does not stop a start") {
  FaultyEnv env;
  import_ten_transactions(env);
  SECTION("compression") {
    REQUIRE(env.remove("/log/version-2.imported/log.1").ok());
    env.overwrite("/log/version-2.imported/log.1.gz", "compressed");
  }
  SECTION("deletion") {
    REQUIRE(remove_directory(env, "/data/version-2.imported").ok());
  }
  SECTION("a note") {
    env.overwrite("/data/version-2.imported/README", "delete in June");
  }
  SECTION("a corrupt record") {
    env.overwrite("/data/paddock/IMPORTED", env.content("/data/paddock/IMPORTED").substr(0, 70));
  }
  CHECK(Start(env).fault.empty());
}

TEST_CASE("transactions that ZooKeeper logs after an interrupted import are imported") {
  for (uint64_t cut = 1;; ++cut) {
    FaultyEnv env;
    put_ten_transactions(env);
    env.cut_power_at(cut);
    const Start interrupted(env);
    const auto crashed = env.after_crash(Fate::keep_all());
    if (!*crashed->exists("/data/version-2/snapshot.0")) break;  // ZooKeeper no longer starts
    crashed->overwrite("/log/version-2/log.1", padded_log_up_to(16));
    const Start next(*crashed);
    INFO("cut at " << cut << ": " << next.fault);
    REQUIRE(next.recovered.last_logged == Zxid{16});
  }
}

TEST_CASE("an export neither quarantines corrupt files nor imports ZooKeeper's") {
  FaultyEnv env;
  import_ten_transactions(env);
  StoreOptions options = takeover_options();
  options.ensemble = true;
  std::string untouched = "/data/paddock/epochs";
  SECTION("corrupt") {
    env.overwrite(untouched, "rubbish");
  }
  SECTION("ZooKeeper is ahead") {
    put_java_data(env);
    untouched = "/log/version-2/log.1";
  }
  const std::string before = env.content(untouched);
  CHECK_FALSE(export_to_java(env, options, java_options(), "/target").ok());
  REQUIRE(*env.exists(untouched));
  CHECK(env.content(untouched) == before);
  CHECK_FALSE(*env.exists("/target/version-2"));
}

}  // namespace
}  // namespace paddock::store
