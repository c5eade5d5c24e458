// How much the checkpoint writes and keeps, whether its merges are safe, and whether LevelDB shares its
// format.
#include <leveldb/db.h>
#include <leveldb/write_batch.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <filesystem>
#include <map>
#include <random>

#include "crash_points.h"
#include "server/store/checkpoint/checkpoint.h"
#include "server/store/little_endian.h"
#include "tests/support/disks/faulty_env.h"
#include "tests/support/files/temporary_directory.h"
#include "tree_history.h"

namespace paddock::store {
namespace {

constexpr char kTablesDirectory[] = "/data/checkpoint";
const CheckpointOptions kScaledDown{.delta_bytes = 32 << 10};

// A state that changes node by node, and its checkpoint.
struct CheckpointedTree {
  CheckpointedTree(Env& env_in, const CheckpointOptions& options_in,
                   std::string directory_in = kTablesDirectory)
      : env(env_in), options(options_in), directory(std::move(directory_in)) {}

  Status open() {
    checkpoint.reset();
    auto opened = Checkpoint::open(env, directory, options);
    if (!opened.ok()) return opened.fault();
    checkpoint = std::move(*opened);
    const auto loaded = checkpoint->load(state, {});
    if (!loaded.ok()) return loaded.fault();
    state.record_changes(true);
    return *loaded ? ok_status() : checkpoint->write(state.full_delta());
  }
  bool has(const std::string& path) const { return state.tree().find(path) != znode::kNoNode; }
  void put(const std::string& path, size_t bytes) {
    std::string data = std::to_string(state.last_applied().value);
    data.resize(bytes, '.');
    value_bytes += bytes;
    if (has(path)) return apply(client::OpCode::set_data, txn::SetDataTxn{path, data, 1});
    apply(client::OpCode::create,
          txn::CreateTxn{path, data, {client::Acl{client::kPermAll, {"world", "anyone"}}}, false, -1});
  }
  void remove(const std::string& path) { apply(client::OpCode::remove, txn::DeleteTxn{path}); }
  void apply(client::OpCode type, txn::TxnBody body) {
    txn::Txn made;
    made.header.zxid = state.last_applied().value + 1;
    made.header.type = static_cast<int32_t>(type);
    made.body = std::move(body);
    apply_to(state, txn::encode_txn(made));
  }
  Status flush() {
    const Status written = checkpoint->write(state.take_delta());
    return written.ok() ? checkpoint->await_merges() : written;
  }
  void flush_if_due() {
    if (state.pending_delta_bytes() >= options.delta_bytes) REQUIRE(flush().ok());
  }

  double amplification() const {
    return static_cast<double>(checkpoint->written_bytes()) / static_cast<double>(value_bytes);
  }
  // The sizes of the files whose names end with `suffix`.
  std::vector<uint64_t> files(std::string_view suffix = "") const {
    std::vector<uint64_t> sizes;
    for (const std::string& name : *env.list(directory)) {
      if (!name.ends_with(suffix)) continue;
      sizes.push_back(*(*env.open(directory + "/" + name, Env::Open::existing))->size());
    }
    return sizes;
  }
  uint64_t disk_bytes() const {
    uint64_t bytes = 0;
    for (const uint64_t size : files()) bytes += size;
    return bytes;
  }
  void check_reload() {
    REQUIRE(flush().ok());
    const znode::StateChecksum expected = state.checksum();
    const Zxid zxid = state.last_applied();
    const Status opened = open();
    INFO((opened.ok() ? "" : opened.fault().message));
    REQUIRE(opened.ok());
    CHECK(state.last_applied() == zxid);
    CHECK(state.checksum() == expected);
  }

  Env& env;
  const CheckpointOptions options;
  const std::string directory;
  znode::State state{znode::Options{}};
  std::unique_ptr<Checkpoint> checkpoint;
  uint64_t value_bytes = 0;
};

znode::StateChecksum checksum_of_image(CheckpointImage& image) {
  std::string stream;
  while (!image.at_end()) {
    while (!image.has_piece()) REQUIRE(image.advance().ok());
    stream += image.take_piece().view();
  }
  znode::State state({});
  StateFromStream::load(state, stream, image.zxid());
  return state.checksum();
}

TEST_CASE("new nodes are written to the checkpoint once, in whatever order their names come") {
  FaultyEnv env;
  CheckpointedTree tree(env, {.delta_bytes = 256 << 10});
  REQUIRE(tree.open().ok());
  const bool is_random = GENERATE(false, true);
  std::mt19937_64 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  for (uint64_t number = 0; number < 2000; ++number) {
    tree.put(fmt::format("/{:x}", is_random ? random() : number), 4096);
    tree.flush_if_due();
  }
  CHECK(tree.amplification() < 1.1);
  tree.check_reload();
}

TEST_CASE("nodes that are deleted in the order of their creation are not rewritten, nor is the stable rest") {
  FaultyEnv env;
  CheckpointedTree tree(env, {.delta_bytes = 128 << 10});
  REQUIRE(tree.open().ok());
  constexpr size_t kLiveBytes = size_t{2} * 200 * 4096;
  for (int number = 0; number < 3000; ++number) {
    tree.put(fmt::format("/{:x}", number), 4096);
    if (number >= 400) tree.remove(fmt::format("/{:x}", number - 200));
    tree.flush_if_due();
    if (number % 50 == 0) REQUIRE(tree.disk_bytes() < kLiveBytes * 5 / 2);
  }
  CHECK(tree.amplification() < 1.15);
  tree.check_reload();
}

TEST_CASE("random overwrites cost less than twice their size, and the checkpoint stays near twice the tree") {
  FaultyEnv env;
  CheckpointedTree tree(env, {.delta_bytes = 64 << 10});
  REQUIRE(tree.open().ok());
  constexpr size_t kNodes = 400;
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  for (int number = 0; number < 3000; ++number) {
    tree.put(fmt::format("/{}", random() % kNodes), 4096);
    tree.flush_if_due();
    if (number % 50 == 0) REQUIRE(tree.disk_bytes() < kNodes * 4096 * 5 / 2);
  }
  CHECK(tree.amplification() < 2);
  tree.check_reload();
}

TEST_CASE("on a small volume, garbage is collected before it fills the free space") {
  FaultyEnv env;
  constexpr size_t kNodes = 400;
  constexpr uint64_t kVolumeBytes = kNodes * 4096 * 2;
  std::atomic<uint64_t> used = 0;
  CheckpointedTree tree(env, {.delta_bytes = 16 << 10, .free_bytes = [&] { return kVolumeBytes - used; }});
  REQUIRE(tree.open().ok());
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  for (int number = 0; number < 2000; ++number) {
    tree.put(fmt::format("/{}", random() % kNodes), 4096);
    tree.flush_if_due();
    used = tree.checkpoint->live_bytes();
    REQUIRE(used < kVolumeBytes * 4 / 5);
  }
  tree.check_reload();
}

TEST_CASE("on a nearly full volume, a delta waits until the garbage is less than the free space") {
  FaultyEnv env;
  constexpr size_t kNodes = 400;
  constexpr uint64_t kFreeBytes = kNodes * 4096 / 8;
  CheckpointedTree tree(env, {.delta_bytes = 16 << 10, .free_bytes = [] { return kFreeBytes; }});
  REQUIRE(tree.open().ok());
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  for (size_t number = 0; number < 3 * kNodes; ++number) {
    tree.put(fmt::format("/{}", number < kNodes ? number : random() % kNodes), 4096);
    tree.flush_if_due();
    REQUIRE(tree.checkpoint->live_bytes() < kNodes * 4096 + 3 * kFreeBytes / 2);
  }
  tree.check_reload();
}

TEST_CASE("deleting the tree frees the checkpoint's files without further writes, also after a restart") {
  FaultyEnv env;
  CheckpointedTree tree(env, {.delta_bytes = 4 << 10});
  REQUIRE(tree.open().ok());
  for (int number = 0; number < 3000; ++number) {
    tree.put(fmt::format("/{:040}", number), 10);
    tree.flush_if_due();
  }
  tree.check_reload();
  for (int number = 0; number < 3000; ++number) {
    tree.remove(fmt::format("/{:040}", number));
    tree.flush_if_due();
  }
  REQUIRE(tree.flush().ok());
  CHECK(tree.disk_bytes() < 8 * tree.options.delta_bytes);
  tree.check_reload();
}

TEST_CASE("the number of tables is bounded, whether the deltas are tiny or large") {
  FaultyEnv env;
  CheckpointedTree tree(env, {.delta_bytes = 4 << 10, .max_tables = 20, .merge_width = 4});
  REQUIRE(tree.open().ok());
  const bool is_tiny = GENERATE(false, true);
  for (int number = 0; number < 100; ++number) {
    tree.put(fmt::format("/{}", number), is_tiny ? 1 : 4096);
    REQUIRE(tree.flush().ok());
    REQUIRE(tree.files(".ldb").size() <= (is_tiny ? 10 : 20));
  }
  tree.check_reload();
}

TEST_CASE("merges that run beside the writes keep the newest values and revive no deleted node") {
  FaultyEnv env;
  CheckpointedTree tree(env, {.delta_bytes = 1 << 10, .max_tables = 12, .merge_width = 3});
  REQUIRE(tree.open().ok());
  std::mt19937 random(GENERATE(1U, 2U, 3U));
  for (int number = 1; number <= 1500; ++number) {
    // Some values take several blocks, and some paths are longer than the bounds in the manifest.
    const auto id = random() % 60;
    const std::string path = fmt::format("/{:z>{}}", id, id % 10 == 0 ? 300 : 1);
    if (tree.has(path) && random() % 2 == 0) {
      tree.remove(path);
    } else {
      tree.put(path, random() % 20 == 0 ? 70'000 : random() % 3000);
    }
    if (random() % 4 == 0) REQUIRE(tree.checkpoint->write(tree.state.take_delta()).ok());
    if (number % 100 == 0) tree.check_reload();
  }
}

TEST_CASE("an open image keeps the tables that merges replace, until it is closed") {
  FaultyEnv env;
  CheckpointedTree tree(env, kScaledDown);
  REQUIRE(tree.open().ok());
  const auto overwrite_all = [&] {
    for (int number = 0; number < 100; ++number) {
      tree.put(fmt::format("/{}", number), 4096);
      tree.flush_if_due();
    }
    REQUIRE(tree.flush().ok());
  };
  overwrite_all();
  const znode::StateChecksum expected = tree.state.checksum();
  std::unique_ptr<CheckpointImage> image = tree.checkpoint->open_image();
  for (int round = 0; round < 4; ++round) overwrite_all();
  CHECK(checksum_of_image(*image) == expected);
  CHECK(checksum_of_image(*tree.checkpoint->open_image()) == tree.state.checksum());
  CHECK(tree.disk_bytes() > tree.checkpoint->live_bytes() + 400'000);
  image.reset();
  REQUIRE(tree.flush().ok());
  CHECK(tree.disk_bytes() < tree.checkpoint->live_bytes() + 4000);
}

// Overwrites and deletes a few nodes, so that both kinds of merges run. Stops at the first fault.
struct MergeScript {
  static CheckpointOptions options() { return {.delta_bytes = 256, .max_tables = 5, .merge_width = 2}; }

  Status play(Env& env) {
    CheckpointedTree tree(env, options());
    states[0] = tree.state.checksum();
    if (Status done = tree.open(); !done.ok()) return done;
    for (int number = 0; number < 14; ++number) {
      tree.put(fmt::format("/{}", number % 3), number < 8 ? 100 : 3000);
      if (number == 0 || number == 10) tree.put("/short-lived", 500);
      if (number == 6 || number == 11) tree.remove("/short-lived");
      if (number == 11) tree.remove("/0");
      if (number == 12) tree.remove("/1"), tree.remove("/2");
      states[tree.state.last_applied().value] = tree.state.checksum();
      Status done = tree.flush();
      durable = tree.checkpoint->applied();
      if (!done.ok()) return done;
    }
    disk_bytes = tree.checkpoint->live_bytes();
    return ok_status();
  }
  void check_recovery(Env& env) const {
    CheckpointedTree tree(env, options());
    const Status opened = tree.open();
    INFO((opened.ok() ? "" : opened.fault().message));
    REQUIRE(opened.ok());
    REQUIRE(tree.state.last_applied() >= durable);
    REQUIRE(tree.state.checksum() == states.at(tree.state.last_applied().value));
    uint64_t table_bytes = 0;
    for (const uint64_t size : tree.files(".ldb")) table_bytes += size;
    REQUIRE(table_bytes == tree.checkpoint->live_bytes());
  }

  std::map<int64_t, znode::StateChecksum> states;
  Zxid durable;
  uint64_t disk_bytes = 0;
};

TEST_CASE("merges survive a power cut at every operation, and the next start removes their leftovers") {
  FaultyEnv whole;
  MergeScript uncut;
  REQUIRE(uncut.play(whole).ok());
  REQUIRE(uncut.disk_bytes < 15'000);  // of 18,000 bytes of large values
  CheckedDisks checked;
  for (uint64_t cut = 1; cut <= whole.operations(); ++cut) {
    FaultyEnv env;
    env.cut_power_at(cut);
    MergeScript script;
    (void)script.play(env);
    INFO("cut at " << cut);
    for_each_crash(env, [&](FaultyEnv& crashed) {
      if (checked.is_new(crashed, std::to_string(script.durable.value))) script.check_recovery(crashed);
    });
  }
}

TEST_CASE("an error in a merge stops the checkpoint, and a restart followed by a power cut loses nothing") {
  for (uint64_t failing = 1;; ++failing) {
    FaultyEnv env;
    env.fail_at(failing);
    MergeScript script;
    const Status played = script.play(env);
    if (!env.failed()) break;
    INFO("operation " << failing);
    REQUIRE_FALSE(played.ok());
    REQUIRE(played.fault().message.find("/data") != std::string::npos);
    env.restore_power();
    CheckpointedTree restarted(env, MergeScript::options());
    REQUIRE(restarted.open().ok());
    script.durable = restarted.state.last_applied();
    restarted.checkpoint.reset();
    script.check_recovery(*env.after_crash(Fate::lose_all()));
  }
}

TEST_CASE("a merge that reads a corrupt table fails and replaces nothing") {
  FaultyEnv env;
  CheckpointedTree tree(env, kScaledDown);
  REQUIRE(tree.open().ok());
  tree.put("/stable", 4096);
  REQUIRE(tree.flush().ok());
  const std::string path = std::string(kTablesDirectory) + "/000003.ldb";
  std::string content = env.content(path);
  content[2000] = 'x';
  env.overwrite(path, content);
  Status done = ok_status();
  for (int round = 0; round < 10 && done.ok(); ++round) {
    tree.put("/hot", 64 << 10);
    done = tree.flush();
  }
  REQUIRE_FALSE(done.ok());
  CHECK_THAT(done.fault().message, Catch::Contains(path));
  CHECK(env.content(path) == content);
  CHECK_FALSE(tree.flush().ok());
}

// The checkpoint as earlier versions keep it.
class EarlierCheckpoint {
 public:
  explicit EarlierCheckpoint(const std::string& directory) {
    leveldb::Options options;
    options.create_if_missing = options.paranoid_checks = true;
    options.write_buffer_size = 64 << 10;
    options.compression = leveldb::kNoCompression;
    leveldb::DB* opened = nullptr;
    const leveldb::Status status = leveldb::DB::Open(options, directory, &opened);
    db_.reset(opened);
    REQUIRE(status.ToString() == "OK");
  }
  void write(const znode::Delta& delta) {
    std::string mark;
    append_to(mark, uint32_t{1});
    append_to(mark, delta.applied.value);
    append_to(mark, delta.checksum);
    append_to(mark, checksum_of(mark));
    leveldb::WriteBatch batch;
    batch.Put("!applied", mark);
    for (const znode::Delta::Entry& entry : delta.entries) {
      if (entry.value) {
        batch.Put(std::string(entry.key), std::string(*entry.value));
      } else {
        batch.Delete(std::string(entry.key));
      }
    }
    REQUIRE(db_->Write({}, &batch).ok());
  }
  void compact() { db_->CompactRange(nullptr, nullptr); }
  void check_holds(const znode::State& expected) {
    std::string mark;
    REQUIRE(db_->Get({}, "!applied", &mark).ok());
    CHECK(load<int64_t>(mark.data() + 4) == expected.last_applied().value);
    znode::State state({});
    state.begin_load();
    leveldb::ReadOptions reading;
    reading.verify_checksums = true;
    const std::unique_ptr<leveldb::Iterator> entry(db_->NewIterator(reading));
    for (entry->Seek("n"); entry->Valid(); entry->Next()) {
      REQUIRE(znode::load_entry(state, entry->key().ToString(), entry->value().ToString()).ok());
    }
    REQUIRE(entry->status().ok());
    CHECK(state.finish_load(expected.last_applied(), expected.checksum()).ok());
  }

 private:
  std::unique_ptr<leveldb::DB> db_;
};

void change_randomly(CheckpointedTree& tree, std::mt19937& random) {
  for (int change = 0; change < 10; ++change) {
    const auto id = random() % 100;
    const std::string path = fmt::format("/{:z>{}}", id, id % 10 == 0 ? 300 : 1);
    if (tree.has(path) && random() % 3 == 0) {
      tree.remove(path);
    } else {
      tree.put(path, random() % 50 == 0 ? 70'000 : 2000);
    }
  }
}

TEST_CASE("LevelDB and the checkpoint take turns on one directory") {
  const tests::TemporaryDirectory directory;
  CheckpointedTree tree(posix_env(), {.delta_bytes = 8 << 10, .max_tables = 8, .merge_width = 3},
                        directory.path());
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  EarlierCheckpoint(directory.path()).write(tree.state.full_delta());
  tree.state.record_changes(true);
  for (int turn = 0; turn < 4; ++turn) {
    {
      EarlierCheckpoint earlier(directory.path());
      earlier.check_holds(tree.state);
      for (int delta = 0; delta < 20; ++delta) {
        change_randomly(tree, random);
        earlier.write(tree.state.take_delta());
        if (delta == 10 + 3 * turn) earlier.compact();
      }
    }
    const znode::StateChecksum expected = tree.state.checksum();
    REQUIRE(tree.open().ok());
    CHECK_FALSE(tree.checkpoint->is_broken());
    REQUIRE(tree.state.checksum() == expected);
    CHECK(tree.files(".log").empty());
    for (int delta = 0; delta < (turn % 2 == 0 ? 15 : 0); ++delta) {
      change_randomly(tree, random);
      REQUIRE(tree.flush().ok());
    }
    tree.checkpoint.reset();
  }
  EarlierCheckpoint(directory.path()).check_holds(tree.state);
}

// Appends 1,000 nodes of repetitive data to a queue, and removes those that exceed `length`.
void run_queue(CheckpointedTree& tree, int length, size_t value_bytes) {
  REQUIRE(tree.open().ok());
  for (int number = 0; number < 1000; ++number) {
    tree.put(fmt::format("/{}", number), value_bytes);
    if (number >= length) tree.remove(fmt::format("/{}", number - length));
    tree.flush_if_due();
  }
  REQUIRE(tree.flush().ok());
}

CheckpointOptions on_volume_with(uint64_t free_bytes) {
  return {.delta_bytes = 32 << 10, .free_bytes = [free_bytes] { return free_bytes; }};
}

TEST_CASE("the deltas of a short queue are compressed, and LevelDB reads them") {
  const tests::TemporaryDirectory directory;
  CheckpointedTree tree(posix_env(), on_volume_with(1 << 30), directory.path());
  run_queue(tree, 100, 1024);
  CHECK(tree.amplification() < 0.4);
  tree.check_reload();
  tree.checkpoint.reset();
  EarlierCheckpoint(directory.path()).check_holds(tree.state);
}

TEST_CASE("growth, a large state, small values and a small volume each prevent compression") {
  const auto amplification = [](const CheckpointOptions& options, int length, size_t value_bytes) {
    FaultyEnv env;
    CheckpointedTree tree(env, options);
    run_queue(tree, length, value_bytes);
    return tree.amplification();
  };
  CHECK(amplification(on_volume_with(1 << 30), 1000, 1024) > 1);
  CHECK(amplification(on_volume_with(1 << 30), 300, 4096) > 1);
  CHECK(amplification(on_volume_with(1 << 30), 150, 200) > 1);
  CHECK(amplification(on_volume_with(4 << 20), 100, 1024) > 1);
}

TEST_CASE("garbage collection among compressed tables keeps the newest values and revives no deleted node") {
  FaultyEnv env;
  CheckpointedTree tree(env, on_volume_with(1 << 30));
  REQUIRE(tree.open().ok());
  std::mt19937 random(GENERATE(1U, 2U, 3U));
  for (int round = 1; round <= 200; ++round) {
    change_randomly(tree, random);
    tree.flush_if_due();
  }
  CHECK(tree.amplification() < 1);
  CHECK(tree.disk_bytes() < tree.checkpoint->written_bytes() / 4);
  tree.check_reload();
}

// A database of LevelDB with several levels, and with its last two deltas in the log.
struct EarlierFiles {
  EarlierFiles() {
    const tests::TemporaryDirectory directory;
    {
      CheckpointedTree tree(posix_env(), {});
      EarlierCheckpoint earlier(directory.path());
      earlier.write(tree.state.full_delta());
      tree.state.record_changes(true);
      for (int number = 1; number <= 4; ++number) {
        tree.put(fmt::format("/{}", number), 1000);
        earlier.write(tree.state.take_delta());
        if (number <= 2) earlier.compact();
      }
    }
    REQUIRE(env.make_directories(kTablesDirectory).ok());
    for (const auto& found : std::filesystem::directory_iterator(directory.path())) {
      const std::string path = fmt::format("{}/{}", kTablesDirectory, found.path().filename().string());
      const auto file = env.open(path, Env::Open::create);
      REQUIRE(((*file)->write_at(0, tests::content_of(found.path())).ok() && (*file)->sync_data().ok()));
      if (path.ends_with(".log")) log = path;
    }
    REQUIRE(env.sync_directory(kTablesDirectory).ok());
  }

  FaultyEnv env;
  std::string log;
};

TEST_CASE("the first start on LevelDB's files survives a power cut at every operation") {
  const EarlierFiles files;
  for (uint64_t cut = 1;; ++cut) {
    const auto env = files.env.after_crash(Fate::keep_all());
    env->cut_power_at(env->operations() + cut);
    if (CheckpointedTree(*env, {}).open().ok()) break;
    INFO("cut at " << cut);
    REQUIRE(env->failed());
    for_each_crash(*env, [](FaultyEnv& crashed) {
      CheckpointedTree tree(crashed, {});
      REQUIRE(tree.open().ok());
      REQUIRE(tree.state.last_applied() == Zxid{4});
    });
  }
}

TEST_CASE(
    "a bad record in LevelDB's log gives the state before it, unless the transaction log knows better") {
  EarlierFiles files;
  const bool is_corrupt = GENERATE(false, true);
  std::string content = files.env.content(files.log);
  content.resize(content.size() - 20);
  if (is_corrupt) content += std::string(20, 'x');
  files.env.overwrite(files.log, content);
  const auto checkpoint = Checkpoint::open(files.env, kTablesDirectory);
  REQUIRE(checkpoint.ok());
  CHECK((*checkpoint)->is_broken() == is_corrupt);
  znode::State state({});
  CHECK_FALSE((*checkpoint)->load(state, Zxid{4}).ok());
  CHECK(files.env.content(files.log) == content);
  REQUIRE((*checkpoint)->load(state, Zxid{3}).ok());
  CHECK(state.last_applied() == Zxid{3});
}

TEST_CASE("LevelDB reads a manifest that spans several blocks") {
  const tests::TemporaryDirectory directory;
  FaultyEnv env;
  CheckpointedTree tree(env, {.delta_bytes = 1});
  REQUIRE(tree.open().ok());
  for (int number = 0; number < 250; ++number) {
    tree.put(fmt::format("/{:0>200}", number), 300);
    REQUIRE(tree.flush().ok());
  }
  REQUIRE(tree.files("MANIFEST-000001").at(0) > 32 << 10);
  tree.check_reload();
  for (const std::string& name : *env.list(kTablesDirectory)) {
    directory.write(name, env.content(fmt::format("{}/{}", kTablesDirectory, name)));
  }
  EarlierCheckpoint(directory.path()).check_holds(tree.state);
}

}  // namespace
}  // namespace paddock::store
