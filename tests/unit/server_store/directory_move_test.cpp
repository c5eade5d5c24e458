// Directories that cannot be renamed: those of an image's lower layer, and mount points.
#include "server/store/directory/directory_move.h"

#include <catch2/catch.hpp>
#include <cerrno>
#include <cstring>
#include <set>
#include <string>
#include <utility>

#include "crash_points.h"
#include "java_data.h"
#include "server/store/java/java_directory.h"
#include "server/store/java/java_export.h"
#include "server/store/java/java_guard.h"

namespace paddock::store {
namespace {

// Rejects the rename of the `fixed` directories with `error`.
class FixedDirectories final : public Env {
 public:
  FixedDirectories(Env& disk, int error, std::set<std::string> fixed)
      : disk_(disk), error_(error), fixed_(std::move(fixed)) {}

  Status rename(const std::string& from, const std::string& to) override {
    if (fixed_.contains(from)) return system_fault(error_, "rename", from);
    return disk_.rename(from, to);
  }
  Result<std::unique_ptr<File>> open(const std::string& path, Open how) override {
    return disk_.open(path, how);
  }
  Status make_directories(const std::string& path) override { return disk_.make_directories(path); }
  Result<std::vector<std::string>> list(const std::string& path) override { return disk_.list(path); }
  Result<bool> exists(const std::string& path) override { return disk_.exists(path); }
  Status remove(const std::string& path) override { return disk_.remove(path); }
  Status link(const std::string& from, const std::string& to) override { return disk_.link(from, to); }
  Status sync_directory(const std::string& path) override { return disk_.sync_directory(path); }
  Result<std::unique_ptr<File>> lock(const std::string& path) override { return disk_.lock(path); }

 private:
  Env& disk_;
  const int error_;
  const std::set<std::string> fixed_;
};

FixedDirectories with_fixed_version_2(Env& disk, int error) {
  return {disk, error, {"/data/version-2", "/log/version-2"}};
}

TEST_CASE("an import that cannot rename version-2 keeps all files together, after a power cut anywhere") {
  const int error = GENERATE(EXDEV, EBUSY);
  const std::string log = GENERATE("/log", "/data");
  const std::string kept = error == EBUSY ? "/version-2/version-2.imported" : "/version-2.imported";
  const std::string kept_data = "/data" + kept;
  const std::string kept_log = log + kept;
  const std::set<std::string> files = {kept_data + "/snapshot.0", kept_data + "/snapshot.10",
                                       kept_data + "/acceptedEpoch", kept_log + "/log.1"};
  FaultyEnv prepared;
  put_java_data(prepared, log);
  prepared.overwrite("/data/version-2/snapshot.10", recorded("snapshot file snapshot.10,"));
  prepared.overwrite("/data/version-2/acceptedEpoch", "0");
  CheckedDisks checked;
  for (uint64_t cut = 1;; ++cut) {
    const auto disk = prepared.after_crash(Fate::keep_all());
    disk->cut_power_at(cut);
    FixedDirectories env = with_fixed_version_2(*disk, error);
    const bool whole = Start(env, takeover_options(log)).fault.empty();
    INFO("cut at " << cut);
    for_each_crash(*disk, [&](FaultyEnv& crashed) {
      if (!checked.is_new(crashed, "")) return;
      const JavaDirectories java{"/data/version-2", fmt::format("{}/version-2", log)};
      if (const auto snapshots = java_snapshots(crashed, java); !snapshots->empty()) {
        REQUIRE(snapshots->back().zxid == Zxid{16});
        REQUIRE(java_logs(crashed, java)->size() == 1);
      }
      FixedDirectories again = with_fixed_version_2(crashed, error);
      const Start after(again, takeover_options(log));
      REQUIRE(after.fault == "");
      REQUIRE(after.recovered.last_logged == Zxid{16});
      REQUIRE(*is_guarded_against_java(crashed, java.data));
      REQUIRE_FALSE(*has_java_data(crashed, java));
      for (const std::string& path : files) REQUIRE(*crashed.exists(path));
    });
    if (whole) break;
    REQUIRE(disk->failed());
  }
}

TEST_CASE("a version-2 that cannot be renamed takes an export, and its kept files reveal late writes") {
  const int error = GENERATE(EXDEV, EBUSY);
  FaultyEnv disk;
  put_java_data(disk);
  FixedDirectories env = with_fixed_version_2(disk, error);
  REQUIRE(Start(env).fault == "");
  REQUIRE(export_to_java(env, takeover_options(), java_options(), "/data").ok());
  const Start back(env);
  REQUIRE(back.fault == "");
  CHECK(back.state.checksum() == checksum_after_whole_log());
  const std::string log =
      error == EBUSY ? "/log/version-2/version-2.imported.2/log.1" : "/log/version-2.imported.2/log.1";
  disk.overwrite(log, disk.content(log) + "more");
  CHECK_THAT(Start(env).fault, Catch::Contains(log + " has changed since the import"));
}

TEST_CASE("a standalone server does not start empty if only its mounted version-2 has survived") {
  FaultyEnv disk;
  put_java_data(disk);
  FixedDirectories env = with_fixed_version_2(disk, EBUSY);
  REQUIRE(Start(env).fault == "");
  REQUIRE(disk.rename("/data/paddock", "/data/lost").ok());
  REQUIRE(disk.rename("/log/paddock", "/log/lost").ok());
  CHECK_THAT(Start(env).fault, Catch::Contains("/data/version-2/version-2.imported was imported, but"));
}

TEST_CASE("a directory of a lower layer is complete under one of its names, after a power cut anywhere") {
  FaultyEnv prepared;
  REQUIRE(prepared.make_directories("/data/old/wal").ok());
  prepared.overwrite("/data/old/FORMAT", "1");
  prepared.overwrite("/data/old/wal/1.log", "log");
  for (uint64_t cut = 1;; ++cut) {
    const auto disk = prepared.after_crash(Fate::keep_all());
    disk->cut_power_at(cut);
    FixedDirectories env(*disk, EXDEV, {"/data/old"});
    const bool whole = move_entry(env, "/data/old", "/data/new").ok();
    INFO("cut at " << cut);
    for_each_crash(*disk, [&](FaultyEnv& crashed) {
      REQUIRE((*crashed.exists("/data/old/wal/1.log") || !*crashed.exists("/data/old/FORMAT")));
      if (!*crashed.exists("/data/new")) {
        FixedDirectories again(crashed, EXDEV, {"/data/old"});
        REQUIRE(move_entry(again, "/data/old", "/data/new").ok());
        REQUIRE(*crashed.list("/data") == std::vector<std::string>{"new"});
      }
      REQUIRE(crashed.content("/data/new/FORMAT") == "1");
      REQUIRE(crashed.content("/data/new/wal/1.log") == "log");
    });
    if (whole) break;
    REQUIRE(disk->failed());
  }
}

TEST_CASE("a member quarantines corrupt data that lies in a lower layer") {
  FaultyEnv disk;
  StoreOptions options = takeover_options("/data");
  options.ensemble = true;
  REQUIRE(Start(disk, options).fault == "");
  disk.overwrite("/data/paddock/epochs", "rubbish");
  FixedDirectories env(disk, EXDEV, {"/data/paddock/wal", "/data/paddock/checkpoint"});
  REQUIRE(Start(env, options).fault == "");
  CHECK(*disk.exists("/data/paddock/damaged-1/checkpoint/CURRENT"));
}

}  // namespace
}  // namespace paddock::store
