// Data of a Java server beside ours, and what keeps a Java server from beginning anew there.
#include <catch2/catch.hpp>

#include "crash_points.h"
#include "java_data.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/seeding.h"
#include "server/store/java/java_directory.h"
#include "server/store/java/java_export.h"
#include "server/store/java/java_guard.h"
#include "server/store/java/java_manifest.h"
#include "tree_history.h"

namespace paddock::store {
namespace {

bool has(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

std::string log_up_to(const std::string& whole, int64_t last) {
  auto cursor = JavaLogCursor::open(whole);
  for (auto entry = cursor->next(); *entry && (*entry)->zxid.value < last; entry = cursor->next()) {
  }
  return whole.substr(0, cursor->offset());
}

void write_own(Env& env, int64_t zxid) {
  znode::State state(java_options());
  auto opened = open_store(env, takeover_options(), state);
  REQUIRE(opened.ok());
  const Append record{{}, Zxid{zxid}, Bytes(tree_transaction(zxid))};
  REQUIRE(opened->wal->append_group({&record, 1}, {}, {}).ok());
}

// The stored state becomes that of the log's end: what was before cannot be known any more.
void store_state(Env& env) {
  znode::State state(java_options());
  auto opened = open_store(env, takeover_options(), state);
  REQUIRE(opened.ok());
  state.record_changes(true);
  for (const Append& record : opened->recovered.tail) apply_to(state, record.txn.view());
  REQUIRE(opened->checkpoint->write(state.take_delta()).ok());
}

// The log of the recorded server up to a transaction.
std::string recorded_log_up_to(int64_t last) {
  return log_up_to(recorded("log file log.1"), last);
}

// Paddock has taken over the first ten transactions.
void take_over_ten(FaultyEnv& env) {
  put_java_data(env);
  env.overwrite("/log/version-2/log.1", recorded_log_up_to(10));
  const Start start(env);
  INFO(start.fault);
  REQUIRE(start.fault.empty());
  REQUIRE(start.recovered.last_logged == Zxid{10});
}

TEST_CASE("what Apache ZooKeeper has written since is taken over where it continues our history") {
  FaultyEnv env;
  take_over_ten(env);
  put_java_data(env);
  env.overwrite("/data/version-2/acceptedEpoch", "3");
  env.overwrite("/data/version-2/currentEpoch", "2");
  const Start start(env);
  INFO(start.fault);
  REQUIRE(start.fault.empty());
  CHECK(start.recovered.last_logged == Zxid{16});
  CHECK(start.recovered.epochs == Epochs{3, 2});
  CHECK(start.state.checksum() == checksum_after_whole_log());
  CHECK(is_guarded(env, "/data/version-2"));
  CHECK(*env.exists("/data/version-2.imported.2/snapshot.0"));
  CHECK(*env.exists("/log/version-2.imported.2/log.1"));
  const Start again(env);
  CHECK(again.fault.empty());
  CHECK(again.state.checksum() == start.state.checksum());
}

TEST_CASE("epochs that this server has promised stay promised when it takes Java's data over again") {
  FaultyEnv env;
  take_over_ten(env);
  REQUIRE(write_epochs(env, "/data/paddock", {9, 0}).ok());
  put_java_data(env);
  const Start start(env);
  INFO(start.fault);
  REQUIRE(start.fault.empty());
  CHECK(start.recovered.last_logged == Zxid{16});
  CHECK(start.recovered.epochs == Epochs{9, 0});
}

TEST_CASE("an older copy of our own history is put aside") {
  FaultyEnv env;
  put_java_data(env);
  REQUIRE(Start(env).fault.empty());
  put_java_data(env);
  SECTION("up to a transaction") {
    env.overwrite("/log/version-2/log.1", recorded_log_up_to(10));
  }
  SECTION("all of it") {}
  SECTION("of a server that has written nothing") {
    REQUIRE(env.remove("/log/version-2/log.1").ok());
  }
  const Start start(env);
  INFO(start.fault);
  REQUIRE(start.fault.empty());
  CHECK(start.recovered.last_logged == Zxid{16});
  CHECK(start.state.checksum() == checksum_after_whole_log());
  CHECK(is_guarded(env, "/data/version-2"));
}

void empty_version_2(FaultyEnv& env) {
  REQUIRE(remove_directory(env, "/data/version-2").ok());
  REQUIRE(env.make_directories("/data/version-2").ok());
}

// Turns the import record into that of release 0.2.0.
void forget_snapshot_ends(FaultyEnv& env) {
  ImportRecord record = read_import_record(env, "/data/paddock")->value_or(ImportRecord{});
  REQUIRE_FALSE(record.manifest.snapshot_ends.empty());
  record.manifest.snapshot_ends.clear();
  REQUIRE(write_import_record(env, "/data/paddock", record).ok());
}

std::string foreseen_fault(const FaultyEnv& env) {
  const auto scratch = env.after_crash(Fate::keep_all());
  return rehearse_start(*scratch, takeover_options(), java_options(), /*is_running=*/false).reason.message;
}

// The snapshot of a server with one node.
std::string snapshot_with_node(char name) {
  FaultyEnv env;
  znode::State state(java_options());
  txn::CreateTxn create;
  const std::string path = {'/', name};
  create.path = path;
  create.acl = {client::Acl{client::kPermAll, {"world", "anyone"}}};
  state.apply({{1, 1, 1, 0, static_cast<int32_t>(client::OpCode::create)}, create, std::nullopt});
  REQUIRE(seed_directories(env, {"/data", "/log"}, state, "", takeover_options().wal).ok());
  REQUIRE(export_to_java(env, takeover_options(), java_options(), "/target").ok());
  return env.content("/target/version-2/snapshot.1");
}

TEST_CASE(
    "a snapshot that an operator puts into version-2 stops the start, which names the restore command") {
  FaultyEnv env;
  put_java_data(env);
  const bool has_later_snapshots = GENERATE(false, true);
  if (has_later_snapshots) REQUIRE(env.remove("/data/version-2/snapshot.0").ok());
  if (has_later_snapshots)
    env.overwrite("/data/version-2/snapshot.10", recorded("snapshot file snapshot.10,"));
  REQUIRE(Start(env).fault.empty());
  write_own(env, 17);
  if (GENERATE(false, true)) empty_version_2(env);
  const std::string path = fmt::format("/data/version-2/snapshot.{}", GENERATE("0", "1", "10", "ff"));
  const bool is_imported = has_later_snapshots && path.ends_with(".10");
  env.overwrite(path, is_imported ? snapshot_with_node('a') : recorded("snapshot file snapshot.10,"));
  StoreOptions options = takeover_options();
  options.ensemble = GENERATE(false, true);
  const std::string foreseen = foreseen_fault(env);
  const Start start(env, options);
  CHECK(has(start.fault, "`paddock restore --from SNAPSHOT --data-dir /data --log-dir /log`"));
  CHECK(foreseen == start.fault);
  REQUIRE(env.remove(path).ok());
  CHECK(Start(env, options).recovered.last_logged == Zxid{17});
}

TEST_CASE("a whole backup of version-2 beside the guard stops the start if its snapshot was never imported") {
  FaultyEnv env;
  put_java_data(env);
  REQUIRE(env.remove("/data/version-2/snapshot.0").ok());
  env.overwrite("/data/version-2/snapshot.10", recorded("snapshot file snapshot.10,"));
  REQUIRE(Start(env).fault.empty());
  write_own(env, 17);
  put_java_data(env);
  env.overwrite("/log/version-2/log.1", recorded_log_up_to(10));
  const std::string foreseen = foreseen_fault(env);
  const Start start(env);
  CHECK(has(start.fault, "`paddock restore --from SNAPSHOT --data-dir /data --log-dir /log`"));
  CHECK(foreseen == start.fault);
  CHECK(*env.exists("/data/version-2/snapshot.0"));
}

TEST_CASE("the files of an import before the last one stop no start beside the guard") {
  FaultyEnv env;
  take_over_ten(env);
  put_java_data(env);
  env.overwrite("/data/version-2/snapshot.10", recorded("snapshot file snapshot.10,"));
  REQUIRE(Start(env).fault.empty());
  // As if ZooKeeper had purged the first snapshot before the second import.
  ImportRecord record = read_import_record(env, "/data/paddock")->value_or(ImportRecord{});
  REQUIRE(record.manifest.files.erase("snapshot.0") == 1);
  REQUIRE(write_import_record(env, "/data/paddock", record).ok());
  REQUIRE(env.remove("/data/version-2.imported.2/snapshot.0").ok());
  put_java_data(env);
  env.overwrite("/log/version-2/log.1", recorded_log_up_to(10));
  const Start start(env);
  CHECK(start.fault == "");
  CHECK(start.recovered.last_logged == Zxid{16});
}

TEST_CASE("a snapshot with the name and size of the imported one counts as imported only with its content") {
  FaultyEnv env;
  REQUIRE(env.make_directories("/data/version-2").ok());
  env.overwrite("/data/version-2/snapshot.0", snapshot_with_node('a'));
  REQUIRE(Start(env).fault.empty());
  SECTION("by the record") {
    REQUIRE(remove_directory(env, "/data/version-2.imported").ok());
  }
  SECTION("by the kept file") {
    forget_snapshot_ends(env);
  }
  if (GENERATE(false, true)) empty_version_2(env);
  REQUIRE(snapshot_with_node('b').size() == snapshot_with_node('a').size());
  env.overwrite("/data/version-2/snapshot.0", snapshot_with_node('b'));
  CHECK(has(Start(env).fault, "/data/version-2/snapshot.0 would be ignored"));
  env.overwrite("/data/version-2/snapshot.0", snapshot_with_node('a'));
  CHECK(Start(env).fault == "");
}

TEST_CASE("imported files that return to version-2 stop no start, whichever release has imported them") {
  FaultyEnv env;
  take_over_ten(env);
  write_own(env, 12);
  const bool has_record = GENERATE(false, true);
  if (has_record) forget_snapshot_ends(env);
  if (!has_record) REQUIRE(env.remove("/data/paddock/IMPORTED").ok());
  if (GENERATE(false, true)) {
    REQUIRE(remove_directory(env, "/data/version-2.imported").ok());
    REQUIRE(remove_directory(env, "/log/version-2.imported").ok());
  }
  if (GENERATE(false, true)) empty_version_2(env);
  put_java_data(env);
  env.overwrite("/log/version-2/log.1", recorded_log_up_to(10));
  CHECK(foreseen_fault(env) == "");
  const Start start(env);
  CHECK(start.fault == "");
  CHECK(start.recovered.last_logged == Zxid{12});
}

TEST_CASE("an export whose uncommitted end was truncated is no snapshot to restore") {
  FaultyEnv env;
  REQUIRE(Start(env).fault.empty());
  for (int64_t zxid = 1; zxid <= 8; ++zxid) write_own(env, zxid);
  REQUIRE(export_to_java(env, takeover_options(), java_options(), "/data").ok());
  env.overwrite("/log/version-2/log.1", log_up_to(env.content("/log/version-2/log.1"), 6));
  CHECK(Start(env).fault == "");
}

TEST_CASE("histories of which none continues the other are both left as they are, whatever the numbers say") {
  FaultyEnv env;
  take_over_ten(env);
  std::string why;
  SECTION("each has gone its way") {
    write_own(env, 12);
    put_java_data(env);
    why = "at zxid 0xc their content differs";
  }
  SECTION("Java's begins behind the end of ours") {
    put_java_data(env);
    env.overwrite("/data/version-2/snapshot.10", recorded("snapshot file snapshot.10,"));
    REQUIRE(env.remove("/data/version-2/snapshot.0").ok());
    why = "has no snapshot at or before zxid 0xa";
  }
  const Start start(env);
  CHECK(has(start.fault, "/data/version-2"));
  CHECK(has(start.fault, "/data/paddock"));
  CHECK(has(start.fault, why));
  CHECK(*env.exists("/log/version-2/log.1"));
  CHECK(*env.exists("/data/paddock/FORMAT"));
}

TEST_CASE("a power cut at any operation leaves what Java has written since beside ours, or taken over") {
  const auto expected = checksum_after_whole_log();
  FaultyEnv prepared;
  take_over_ten(prepared);
  put_java_data(prepared);
  for (uint64_t cut = 1;; ++cut) {
    const auto env = prepared.after_crash(Fate::keep_all());
    env->cut_power_at(cut);
    const bool whole = Start(*env).fault.empty();
    INFO("cut at " << cut);
    for_each_crash(*env, [&](FaultyEnv& crashed) {
      const Start after(crashed);
      INFO(after.fault);
      REQUIRE(after.fault.empty());
      REQUIRE(after.recovered.last_logged == Zxid{16});
      REQUIRE(after.state.checksum() == expected);
      REQUIRE(is_guarded(crashed, "/data/version-2"));
    });
    if (whole) break;
  }
}

TEST_CASE(
    "an export into the server's own dataDir takes the place of the guard, and no place of anything else") {
  FaultyEnv env;
  const std::string log = GENERATE("/log", "/data");
  put_java_data(env, log);
  REQUIRE(Start(env, takeover_options(log)).fault.empty());
  REQUIRE(is_guarded(env, "/data/version-2"));
  const auto exported = export_to_java(env, takeover_options(log), java_options(), "/data");
  INFO((exported.ok() ? "" : exported.fault().message));
  REQUIRE(exported.ok());
  CHECK(*env.exists("/data/version-2/snapshot.0"));
  CHECK(*env.exists(log + "/version-2/log.1"));
  CHECK_FALSE(export_to_java(env, takeover_options(log), java_options(), "/data").ok());
  const Start back(env, takeover_options(log));
  INFO(back.fault);
  CHECK(back.fault.empty());
  CHECK(back.state.checksum() == checksum_after_whole_log());
}

TEST_CASE("an export that was never used is put aside, however far our history has gone since") {
  FaultyEnv env;
  REQUIRE(Start(env).fault.empty());
  for (int64_t zxid = 1; zxid <= 8; ++zxid) write_own(env, zxid);
  REQUIRE(export_to_java(env, takeover_options(), java_options(), "/data").ok());
  REQUIRE(env.rename("/data/version-2", "/data/exported").ok());
  REQUIRE(env.rename("/log/version-2", "/log/exported").ok());
  for (int64_t zxid = 9; zxid <= 12; ++zxid) write_own(env, zxid);
  store_state(env);
  REQUIRE(env.make_directories("/log/version-2").ok());
  env.overwrite("/data/version-2/snapshot.0", env.content("/data/exported/snapshot.0"));
  const std::string log = env.content("/log/exported/log.1");
  SECTION("as it was") {
    env.overwrite("/log/version-2/log.1", log);
    const Start start(env);
    INFO(start.fault);
    REQUIRE(start.fault.empty());
    CHECK(start.recovered.last_logged == Zxid{12});
    CHECK(is_guarded(env, "/data/version-2"));
  }
  SECTION("with less in it") {
    env.overwrite("/log/version-2/log.1", log_up_to(log, 6));
    CHECK(has(Start(env).fault, "the log of this server does not reach zxid 0x6"));
  }
}

TEST_CASE("a power cut at any operation of an export leaves all of it to Java, or a guard, and ours whole") {
  const std::string log = GENERATE("/log", "/data");
  const StoreOptions options = takeover_options(log);
  FaultyEnv prepared;
  put_java_data(prepared, log);
  REQUIRE(Start(prepared, options).fault.empty());
  for (uint64_t cut = 1;; ++cut) {
    const auto env = prepared.after_crash(Fate::keep_all());
    env->cut_power_at(cut);
    const bool whole = export_to_java(*env, options, java_options(), "/data").ok();
    INFO("cut at " << cut);
    for_each_crash(*env, [&](FaultyEnv& crashed) {
      if (!*is_guarded_against_java(crashed, "/data/version-2")) {
        const JavaDirectories java{"/data/version-2", log + "/version-2"};
        REQUIRE(newest_java_snapshot(crashed, java)->file.zxid == Zxid{0});
        REQUIRE(java_logs(crashed, java)->size() == 1);
        REQUIRE(read_java_epochs(crashed, java, Zxid{16}).ok());
      }
      const Start after(crashed, options);
      INFO(after.fault);
      REQUIRE(after.fault.empty());
      REQUIRE(after.recovered.last_logged == Zxid{16});
      REQUIRE(is_guarded(crashed, "/data/version-2"));
      REQUIRE(export_to_java(crashed, options, java_options(), "/data").ok());
    });
    if (whole) break;
  }
}

TEST_CASE("Java's files in the wrong one of two directories are refused by name, and nothing is taken over") {
  FaultyEnv env;
  put_java_data(env, "/data");
  REQUIRE(env.make_directories("/log/version-2").ok());
  std::string expected = "/data/version-2/log.1: ";
  SECTION("logs where snapshots belong") {}
  SECTION("nothing but logs") {
    REQUIRE(env.remove("/data/version-2/snapshot.0").ok());
  }
  SECTION("snapshots where logs belong") {
    REQUIRE(env.rename("/data/version-2/log.1", "/log/version-2/log.1").ok());
    REQUIRE(env.rename("/data/version-2/snapshot.0", "/log/version-2/snapshot.0").ok());
    expected = "/log/version-2/snapshot.0: ";
  }
  StoreOptions options = takeover_options();
  options.trusts_missing_snapshot = GENERATE(false, true);
  options.ensemble = GENERATE(false, true);
  const Start start(env, options);
  CHECK(start.fault.starts_with(expected));
  CHECK(has(start.fault, "Correct dataDir and dataLogDir"));
  CHECK_FALSE(*env.exists("/data/paddock/FORMAT"));
}

TEST_CASE("a dataLogDir that is set later is no damage: our log is where it was") {
  FaultyEnv env;
  StoreOptions options = takeover_options("/data");
  options.ensemble = GENERATE(false, true);
  REQUIRE(Start(env, options).fault.empty());
  options.data_log_dir = "/log";
  const Start start(env, options);
  CHECK(has(start.fault, "/data/paddock holds this server's log, but dataLogDir now points to /log/paddock"));
  CHECK_FALSE(*env.exists("/data/paddock/DAMAGE"));
  REQUIRE(env.make_directories("/log/paddock").ok());
  REQUIRE(env.rename("/data/paddock/wal", "/log/paddock/wal").ok());
  env.overwrite("/log/paddock/FORMAT", env.content("/data/paddock/FORMAT"));
  CHECK(Start(env, options).fault.empty());
}

}  // namespace
}  // namespace paddock::store
