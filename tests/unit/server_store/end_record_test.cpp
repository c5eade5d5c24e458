// That the end record never leads is tested in wal_crash_test.cpp, with a power cut at every operation.
#include "server/store/log/end_record.h"

#include <catch2/catch.hpp>
#include <thread>

#include "server/store/log/wal_renewal.h"
#include "server/store/scrub/store_parts.h"
#include "store_driver.h"
#include "tests/support/disks/faulty_env.h"
#include "wal_history_script.h"

namespace paddock::store {
namespace {

// A log of two segments.
struct RecordedLog {
  explicit RecordedLog(bool records_end = true) {
    script.records_end = records_end;
    REQUIRE(script.open());
    for (int i = 0; i < 10; ++i) REQUIRE(script.group(2, 100));
    newest = segments_in(env, "/log").back();
    content = env.content(newest);
  }
  // Starts on a copy of the disk. A start that fails must have changed nothing.
  Result<WalContents> recover() const {
    const auto copy = env.after_crash(Fate::keep_all());
    WalContents contents;
    const auto wal = Wal::open(*copy, "/log", options, {}, contents);
    if (wal.ok()) return contents;
    REQUIRE(copy->operations() == 0);
    return wal.fault();
  }

  const WalOptions options{.segment_bytes = 4096, .sync = true, .stamp = 77};
  const std::string record = std::string("/log/") + kEndRecordName;
  FaultyEnv env;
  LogScript script{env, options};
  std::string newest;
  std::string content;
};

TEST_CASE("a log that is truncated at any offset is damaged, even after writes that are not recorded yet") {
  RecordedLog log;
  log.script.records_end = false;
  REQUIRE(log.script.group(1));
  const std::string content = log.env.content(log.newest);
  for (size_t size = 0; size < content.size(); ++size) {
    log.env.overwrite(log.newest, content.substr(0, size));
    const auto found = log.recover();
    INFO(size);
    REQUIRE_FALSE(found.ok());
    REQUIRE(found.fault().message.starts_with(log.newest));
  }
}

TEST_CASE("a log whose tail is zeroed from any offset is damaged") {
  RecordedLog log;
  for (size_t size = 0; size <= log.content.find_last_not_of('\0'); ++size) {
    log.env.overwrite(log.newest, log.content.substr(0, size).append(log.content.size() - size, '\0'));
    INFO(size);
    REQUIRE_FALSE(log.recover().ok());
  }
}

TEST_CASE("a log without its newest segments is damaged") {
  RecordedLog log;
  while (!segments_in(log.env, "/log").empty()) {
    REQUIRE(log.env.remove(segments_in(log.env, "/log").back()).ok());
    const auto found = log.recover();
    REQUIRE_FALSE(found.ok());
    CHECK_THAT(found.fault().message, Catch::Contains("0000000000000002.log is missing"));
  }
}

TEST_CASE("an append takes one write and one sync, and a record that lags loses nothing") {
  RecordedLog log(false);
  const uint64_t before = log.env.operations();
  REQUIRE(log.script.group(1));
  CHECK(log.env.operations() == before + 2);
  CHECK(log.recover()->last == Zxid{21});
}

TEST_CASE("either slot of the end record suffices, and neither leads after a truncation") {
  RecordedLog log;
  REQUIRE(log.script.truncate(Zxid{5}));
  std::string slots = log.env.content(log.record);
  slots[GENERATE(size_t{20}, size_t{4116})] ^= 1;
  log.env.overwrite(log.record, slots);
  CHECK(log.recover()->last == Zxid{5});
  log.env.overwrite(log.record, std::string(slots.size(), '\0'));
  CHECK_FALSE(log.recover().ok());
}

TEST_CASE("a truncation to the start of an epoch lowers the end record to the last transaction") {
  RecordedLog log;
  const Append later{{}, Zxid::of(2, 1), Bytes(std::string("later"))};
  Wal& wal = log.script.wal();
  REQUIRE(wal.append_group({&later, 1}, {Zxid{20}}, {}).ok());
  REQUIRE(wal.end_record().flush().ok());
  REQUIRE(wal.truncate(Zxid::of(2, 0)).ok());
  CHECK(log.recover()->last == Zxid{20});
  CHECK(log.recover()->commit_point == Zxid{20});  // only the truncated group had noted it
}

TEST_CASE("a log that release 0.1.0 has opened and cut is accepted") {
  RecordedLog log;
  REQUIRE(log.record.ends_with(kUnfinishedSegment));  // that release deletes such files
  REQUIRE((log.env.remove(log.record).ok() && log.env.remove(log.newest).ok()));
  CHECK(log.recover()->last == Zxid{14});
}

TEST_CASE("one flush of the end record covers a lone write and its commit point") {
  FaultyEnv env;
  StoreOptions options = small_options();
  options.repairs = true;
  StoreDriver driver(env, options);
  REQUIRE(driver.open());
  driver.submit_to(1);
  REQUIRE(driver.wait());
  LogThread& log = driver.store().parts().log;
  EndRecord* record = nullptr;
  log.maintain([&](Wal& wal, Zxid) {
    record = &wal.end_record();
    return ok_status();
  });
  const uint64_t syncs = log.syncs();
  // A follower can learn of commits that it has not logged yet.
  driver.store().submit({}, {Zxid{GENERATE(1, 5)}});
  const LogExtent flushed = record->latest();
  REQUIRE(record->flush().ok());
  CHECK(flushed.commit == Zxid{1});

  const auto crashed = env.after_crash(Fate::lose_all());
  StoreDriver restarted(*crashed, options);
  REQUIRE(restarted.open());
  CHECK(restarted.recovered.commit_point == Zxid{1});

  // The empty group still confirms the write, and leaves nothing to flush.
  while (log.syncs() == syncs) std::this_thread::yield();
  CHECK(record->latest() == flushed);
}

TEST_CASE("a standalone store records its end when it stops, and does not start with less") {
  FaultyEnv env;
  StoreOptions options;
  options.data_dir = "/data";
  options.wal.segment_bytes = 1 << 16;
  std::string wal = "/data/paddock/wal";
  {
    StoreDriver driver(env, options);
    REQUIRE(driver.open());
    if (GENERATE(false, true)) {
      driver.submit_snapshot(5, 8);
      REQUIRE(driver.install_snapshot());
      wal += ".1";
    }
    driver.submit_to(20);
    REQUIRE(driver.wait());
  }
  const std::string newest = segments_in(env, wal).back();
  const std::string content = env.content(newest);
  env.overwrite(newest, content.substr(0, content.find(tree_transaction(20))));
  StoreDriver driver(env, options);
  REQUIRE_FALSE(driver.open());
  CHECK_THAT(driver.fault(), Catch::Contains("synced up to zxid 0x14"));
}

}  // namespace
}  // namespace paddock::store
