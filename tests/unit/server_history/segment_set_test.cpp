// The segment files, alone and behind the threads of the HistoryStore.
#include "server/history/segment_set.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <chrono>
#include <future>
#include <thread>

#include "protocol/base/random.h"
#include "server/history/hashes.h"
#include "server/history/history_store.h"
#include "tests/support/disks/faulty_env.h"
#include "world.h"

namespace paddock::history {
namespace {

constexpr const char* kDirectory = "/data/history";
constexpr int64_t kDayMs = 86'400'000;

struct Files {
  explicit Files(store::Env& env, uint64_t max_bytes = 64 << 20) : env(env) {
    options = {kDirectory, max_bytes, 24, [this] { return room.load(); }};
  }
  std::unique_ptr<SegmentSet> open() {
    auto set = SegmentSet::open(env, options, [this](const Notice& notice) { notices.push_back(notice); });
    REQUIRE(set.ok());
    return std::move(*set);
  }
  store::Env& env;
  std::atomic<int64_t> room = int64_t{1} << 40;
  SegmentSetOptions options;
  std::vector<Notice> notices;
};

Batch batch_of(int64_t after, size_t bytes, int64_t ms = 1000) {
  const std::string data = incompressible(bytes, static_cast<uint64_t>(after));
  Batch batch{{Zxid{after}, Zxid{after + 1}, ms, ms}, {}, {key_of("/a")}};
  Image before;
  before.data = jute::Buffer(data);
  RecordWriter(batch.records, {batch.span.after, ms})
      .write({Zxid{after + 1}, ms, {}, "/a"}, &before, nullptr, RecordWriter::kNoNumber, 0);
  return batch;
}

bool is_added(SegmentSet& set, const Batch& batch) {
  return set.add({std::make_shared<const Batch>(batch)}).ok();
}

int64_t end_of(const SegmentSet& set) {
  return set.end().value_or(ResumePoint{}).until.value;
}

// The zxids of all records, oldest first.
std::vector<int64_t> zxids_in(store::Env& env, const SegmentSet& set) {
  std::vector<int64_t> zxids;
  if (set.segments().empty()) return zxids;
  ReadCaches caches;
  const auto take = [&](const Record& record, const auto&) {
    zxids.push_back(record.zxid.value);
    return true;
  };
  REQUIRE(Timeline(env, caches, set.segments(), {}).walk_forward({}, kNotHeld, {}, take).ok());
  return zxids;
}

TEST_CASE("synced batches survive every power cut, and those that survive have no gap") {
  store::FaultyEnv env;
  Files files(env);
  const int64_t synced = GENERATE(0, 3, 6);
  const auto set = files.open();
  for (int64_t i = 0; i < 6; ++i) {
    REQUIRE(is_added(*set, batch_of(i, 3000)));
    if (i + 1 == synced) REQUIRE(set->sync().ok());
  }
  for (uint64_t seed = 0; seed < 40; ++seed) {
    const auto crashed =
        env.after_crash(seed % 2 == 0 ? store::Fate::random_subset(seed) : store::Fate::torn(seed));
    Files found(*crashed);
    const auto again = found.open();
    CHECK(end_of(*again) >= synced);
    CHECK(std::ssize(zxids_in(*crashed, *again)) == end_of(*again));
  }
}

TEST_CASE("a power cut at any operation leaves no file that counts as corrupted") {
  for (uint64_t cut = 1;; ++cut) {
    store::FaultyEnv env;
    Files files(env);
    const auto set = files.open();
    env.cut_power_at(env.operations() + cut);
    const bool is_complete =
        is_added(*set, batch_of(0, 3000)) && is_added(*set, batch_of(1, 3000)) && set->seal().ok();
    for (uint64_t seed = 0; seed < 60; ++seed) {
      INFO("cut at " << cut << ", seed " << seed);
      const auto crashed =
          env.after_crash(seed % 2 == 0 ? store::Fate::random_subset(seed) : store::Fate::torn(seed));
      Files found(*crashed);
      const auto again = found.open();
      for (const auto& segment : again->segments()) CHECK(verify_segment(*crashed, *segment).ok());
      for (const Notice& notice : found.notices) CHECK(notice.kind == Notice::Kind::cut);
    }
    if (is_complete) break;
  }
}

TEST_CASE("a file that a start cannot seal is still read") {
  store::FaultyEnv env;
  Files files(env);
  REQUIRE(is_added(*files.open(), batch_of(0, 3000)));
  env.fail_at(env.operations() + 2, "No space left on device");
  const auto set = files.open();
  REQUIRE(env.failed());
  REQUIRE(is_added(*set, batch_of(1, 3000)));
  CHECK(zxids_in(env, *set) == std::vector<int64_t>{1, 2});
  CHECK(files.notices.empty());
}

TEST_CASE("a leftover file within the zxids of another does not displace it") {
  store::FaultyEnv older;
  REQUIRE(is_added(*Files(older).open(), batch_of(2, 100)));
  store::FaultyEnv env;
  Files files(env);
  {
    const auto set = files.open();
    for (int64_t i = 0; i < 5; ++i) REQUIRE(is_added(*set, batch_of(i, 100)));
  }
  for (const std::string& path : older.paths()) env.overwrite(path, older.content(path));
  CHECK(zxids_in(env, *files.open()) == std::vector<int64_t>{1, 2, 3, 4, 5});
}

TEST_CASE("a transaction that spans several blocks survives a power cut whole or not at all") {
  World world;
  world.keeps_model = false;
  std::vector<std::string> paths;
  for (int i = 0; i < 5; ++i)
    world.create(paths.emplace_back("/n" + std::to_string(i)), incompressible(600'000, i));
  const Zxid before = world.now();
  world.recorder->cut();
  world.open_files(512 << 20);
  world.write_files();
  REQUIRE(world.files->sync().ok());
  std::vector<World::Operation> deletions;
  deletions.reserve(paths.size());
  for (const std::string& path : paths) deletions.emplace_back(client::OpCode::remove, txn::DeleteTxn{path});
  world.multi(deletions);
  world.take();
  REQUIRE(world.batches.size() == 3);
  CHECK(world.ask(PastTask::nodes, "/n4", before).value().size() == 600'000);
  world.write_files();
  CHECK(world.ask(PastTask::nodes, "/n4", before).value().size() == 600'000);

  const std::string file = world.files->segments().back()->path;
  const std::string bytes = world.env.content(file);
  const bool is_torn = GENERATE(false, true);
  if (is_torn) world.env.overwrite(file, bytes.substr(0, bytes.size() - 100'000));
  world.open_files();
  CHECK(zxids_in(world.env, *world.files).size() == (is_torn ? 5 : 10));
  CHECK(end_of(*world.files) == (is_torn ? before : world.now()).value);
}

TEST_CASE("the files keep to their size, and shrink on a disk that fills") {
  store::FaultyEnv env;
  Files files(env, 2 << 20);
  const auto set = files.open();
  CHECK(set->size_limit() == client::PastLimit::none);
  for (int64_t i = 0; i < 100; ++i) {
    REQUIRE(is_added(*set, batch_of(i, 60'000)));
    set->enforce_size();
  }
  const auto bytes = [&] {
    uint64_t sum = 0;
    for (const auto& segment : set->segments()) sum += segment->bytes;
    return sum;
  };
  CHECK(bytes() <= 2 << 20);
  CHECK(bytes() > 1 << 20);
  CHECK(set->size_limit() == client::PastLimit::size);
  files.room = 2 << 20;
  set->enforce_size();
  CHECK(bytes() <= 1 << 20);
  CHECK(set->size_limit() == client::PastLimit::disk);
  CHECK_FALSE(is_added(*set, batch_of(100, 10)));
  files.room = int64_t{1} << 40;
  CHECK(is_added(*set, batch_of(100, 10)));
}

TEST_CASE("a quiet history gets new segments by time, so that old values can expire") {
  store::FaultyEnv env;
  Files files(env);
  const auto set = files.open();
  for (int64_t day = 0; day < 3; ++day) REQUIRE(is_added(*set, batch_of(day, 10, day * kDayMs)));
  set->expire(Zxid{2});
  CHECK(zxids_in(env, *set) == std::vector<int64_t>{3});
  set->expire(Zxid{3});
  CHECK(zxids_in(env, *set).empty());
  CHECK(end_of(*files.open()) == 3);
  REQUIRE(is_added(*set, batch_of(3, 10, 5 * kDayMs)));
  CHECK(zxids_in(env, *set) == std::vector<int64_t>{4});
  CHECK(files.notices.empty());
}

TEST_CASE("a gap is reported once and keeps the older segments") {
  store::FaultyEnv env;
  Files files(env);
  const auto set = files.open();
  REQUIRE(is_added(*set, batch_of(0, 100)));
  REQUIRE(is_added(*set, batch_of(7, 100)));
  CHECK(zxids_in(env, *files.open()) == std::vector<int64_t>{1, 8});
  REQUIRE(files.notices.size() == 1);
  CHECK(files.notices[0].kind == Notice::Kind::gap);
  CHECK(files.notices[0].after == Zxid{1});
  CHECK(files.notices[0].until == Zxid{7});
}

TEST_CASE("a start resumes with files of the same base, and not after a snapshot") {
  store::Recovered recovered;
  const BaseInUse base{2, Zxid{5}};
  recovered.checkpoint = Zxid{7};
  recovered.last_logged = Zxid{9};
  CHECK(why_not_resumable({Zxid{8}, 1, 2}, base, recovered, true) == nullptr);
  CHECK(why_not_resumable({Zxid{8}, 1, 1}, base, recovered, true) != nullptr);
  CHECK(why_not_resumable({Zxid{6}, 1, 2}, base, recovered, true) != nullptr);
  CHECK(why_not_resumable({Zxid{10}, 1, 2}, base, recovered, true) == nullptr);
  CHECK(why_not_resumable({Zxid{10}, 1, 2}, base, recovered, false) != nullptr);
  CHECK(why_not_resumable({Zxid::of(1, 0), 1, 2}, base, recovered, false) == nullptr);
  // An earlier version did not store the base.
  CHECK(why_not_resumable({Zxid{8}, 1}, base, recovered, true) == nullptr);
  recovered.checkpoint = Zxid{5};
  CHECK(why_not_resumable({Zxid{5}, 1}, base, recovered, true) != nullptr);
  recovered.damage = "the log is damaged";
  CHECK(why_not_resumable({Zxid{8}, 1, 2}, base, recovered, true) != nullptr);
}

TEST_CASE("a start drops only the changes that the store no longer has") {
  store::FaultyEnv env;
  Files files(env);
  {
    const auto set = files.open();
    for (int64_t i = 0; i < 4; ++i) REQUIRE(is_added(*set, batch_of(i, 100)));
  }
  store::Recovered recovered;
  std::vector<int64_t> expected;
  SECTION("none after a snapshot") {
    recovered.checkpoint = recovered.last_logged = Zxid{9};
    expected = {1, 2, 3, 4};
  }
  SECTION("those beyond the end of the log") {
    recovered.last_logged = Zxid{2};
    expected = {1, 2};
  }
  SECTION("all if the store is empty") {
    recovered.empty = true;
  }
  const auto set = files.open();
  set->reconcile({}, recovered, false);
  CHECK_FALSE(set->resume_point());
  CHECK(zxids_in(env, *set) == expected);
  CHECK(zxids_in(env, *files.open()) == expected);
}

TEST_CASE("a file without a base in its name is read and continued") {
  store::FaultyEnv env;
  Files files(env);
  REQUIRE(is_added(*files.open(), batch_of(0, 100)));
  const std::string path = fmt::format("{}/{:016x}", kDirectory, 0);
  REQUIRE(env.rename(path + ".0.past", path + ".past").ok());
  const auto set = files.open();
  CHECK_FALSE(set->end().value_or(ResumePoint{{}, 0, 0}).base);
  Batch next = batch_of(1, 100);
  next.base = 3;
  REQUIRE(is_added(*set, next));
  CHECK(zxids_in(env, *set) == std::vector<int64_t>{1, 2});
  CHECK(files.notices.empty());
}

TEST_CASE("corruption costs only the corrupted block or file") {
  store::FaultyEnv env;
  Files files(env, 2 << 20);
  auto set = files.open();
  for (int64_t i = 0; i < 9; ++i) REQUIRE(is_added(*set, batch_of(i, 60'000)));
  REQUIRE(set->segments().size() == 3);
  const std::string path = set->segments()[1]->path;
  set->repair(path, "a false alarm");
  CHECK(files.notices.empty());
  std::string bytes = env.content(path);
  SECTION("a block") {
    bytes[90'000] = '?';
    env.overwrite(path, bytes);
    set->repair(path, "a reader found it");
    CHECK(zxids_in(env, *set) == std::vector<int64_t>{1, 2, 3, 4, 6, 7, 8, 9});
  }
  SECTION("a file") {
    env.overwrite(path, std::string(bytes.size(), '?'));
    set = files.open();
    CHECK(zxids_in(env, *set) == std::vector<int64_t>{1, 2, 3, 7, 8, 9});
  }
  CHECK(*env.exists(path + ".aside"));
  REQUIRE(files.notices.size() == 1);
  CHECK(files.notices[0].kind == Notice::Kind::set_aside);
  CHECK(zxids_in(env, *files.open()) == zxids_in(env, *set));
  CHECK_FALSE(*env.exists(path + ".aside"));
}

// --- With threads

struct RunningStore {
  explicit RunningStore(store::FaultyEnv& env, uint64_t max_bytes = 64 << 20) : files(env, max_bytes) {
    HistoryStoreEvents events;
    events.answered = [this](const Response& response) { on_response(response); };
    events.hold_checkpoint = [this](Zxid zxid) { held = zxid.value; };
    history = std::make_unique<HistoryStore>(
        env, files.open(), options, std::move(events), [](const Notice&) {},
        [this] { return WallTime{clock_ms}; });
  }
  template <class Condition>
  void wait_for(Condition condition) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(120);
    while (!condition() && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));  // leaves the CPU to the store's threads
    REQUIRE(condition());
  }
  void write(Batch batch) {
    std::vector<Batch> batches;
    batches.push_back(std::move(batch));
    history->take(std::move(batches), true);
    wait_for([&] { return held == INT64_MAX; });
  }

  Files files;
  znode::Options options;
  std::atomic<int64_t> held = INT64_MAX;
  std::atomic<int64_t> clock_ms = 1000;
  std::function<void(const Response&)> on_response;
  std::unique_ptr<HistoryStore> history;
};

std::vector<Batch> batches_from(int64_t first, int64_t count, size_t bytes) {
  std::vector<Batch> batches;
  for (int64_t i = first; i < first + count; ++i) batches.push_back(batch_of(i, bytes));
  return batches;
}

TEST_CASE("a checkpoint waits until the history is durable") {
  store::FaultyEnv env;
  RunningStore run(env);
  run.history->take(batches_from(0, 5, 1000), false);
  CHECK(run.held == INT64_MAX);
  run.history->take(batches_from(5, 5, 1000), true);
  run.wait_for([&] { return run.held == INT64_MAX; });
  const auto crashed = env.after_crash(store::Fate::lose_all());
  Files found(*crashed);
  CHECK(end_of(*found.open()) == 10);
}

TEST_CASE("a history that cannot be written holds nothing up, and continues when it can") {
  store::FaultyEnv env;
  RunningStore run(env);
  run.files.room = 0;
  run.history->take(batches_from(0, 3, 1000), true);
  run.wait_for([&] { return run.held == INT64_MAX; });
  CHECK(run.history->status().bytes == 0);
  run.files.room = int64_t{1} << 40;
  run.wait_for([&] { return run.history->status().bytes > 3000; });
  run.history->stop();
  CHECK(run.history->status().dropped == 0);
  CHECK(end_of(*run.files.open()) == 3);
}

TEST_CASE("a burst within maxBytes is dropped only if the disk fails") {
  store::FaultyEnv env;
  RunningStore run(env, 512 << 20);
  run.write(batch_of(0, 100));
  const bool fails = GENERATE(false, true);
  if (fails) run.files.room = 32 << 20;
  // Another base needs a new segment, for which the disk must have room.
  run.history->store_asked({store::SnapshotBegin{}, store::SnapshotEnd{}});
  run.history->take(batches_from(1, 10, 8 << 20), true);
  run.wait_for([&] { return run.held == INT64_MAX && (run.history->status().dropped > 0) == fails; });
  run.files.room = int64_t{1} << 40;
  run.history->take(batches_from(11, 1, 1000), false);
  run.history->stop();
  const HistoryStoreStatus status = run.history->status();
  CHECK(status.limit == (fails ? client::PastLimit::gap : client::PastLimit::none));
  CHECK(status.begins_zxid == Zxid{fails ? 11 : 0});
  CHECK(run.files.open()->segments().front()->span.after == Zxid{0});
}

TEST_CASE("the memory of waiting batches is counted until they are written or dropped") {
  store::FaultyEnv env;
  RunningStore run(env);
  run.files.room = 0;
  run.history->take(batches_from(0, 10, 100'000), true);
  CHECK(run.history->memory_bytes() > 1'000'000);
  CHECK(run.history->memory_bytes() < 1'100'000);
  const bool drops = GENERATE(false, true);
  if (drops) run.history->drop_for_memory();
  run.files.room = int64_t{1} << 40;
  run.wait_for([&] { return run.history->memory_bytes() == 0; });
  CHECK(run.history->status().dropped == (drops ? 10 : 0));
}

TEST_CASE("files expire only after the clock has confirmed a jump") {
  store::FaultyEnv env;
  RunningStore run(env);
  run.write(batch_of(0, 100));
  int64_t next = 1;
  // The second write shows that the maintenance after the first one has finished.
  const auto write_at = [&](int64_t ms) {
    run.clock_ms = ms;
    for (int i = 0; i < 2; ++i) run.write(batch_of(next++, 100, ms));
  };
  const std::string oldest = fmt::format("{}/{:016x}.0.past", kDirectory, 0);
  write_at(30 * kDayMs);
  CHECK(run.history->status().limit == client::PastLimit::age);
  write_at(10'000);
  CHECK(*env.exists(oldest));
  write_at(30 * kDayMs);
  write_at(30 * kDayMs + 3'600'000);
  CHECK_FALSE(*env.exists(oldest));
}

TEST_CASE("a stream is answered while other queries occupy their threads") {
  store::FaultyEnv env;
  World world;
  const Zxid first = world.create("/a", "one");
  world.recorder->cut();
  std::promise<void> streamed;
  const std::shared_future<void> has_streamed = streamed.get_future();
  std::atomic<int> reads = 0;
  RunningStore run(env);
  run.clock_ms = world.now_ms;
  run.on_response = [&](const Response& response) {
    if (response.connection == ConnectionId{1}) return streamed.set_value();
    has_streamed.wait();
    if (Told(response.body).value() == "one") ++reads;
  };
  run.history->take(world.recorder->take(), false);
  world.set("/a", "two");
  for (int i = 0; i < 5; ++i) run.history->ask(world.question(PastTask::nodes, {"/a"}, first, user("ann")));
  Query stream = world.question(PastTask::onward, {"/a"}, first, user("ann"));
  stream.connection = ConnectionId{1};
  run.history->ask(stream);
  run.wait_for([&] { return reads == 5; });
}

}  // namespace
}  // namespace paddock::history
