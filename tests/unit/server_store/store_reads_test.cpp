// Reading old history and snapshots from a store that goes on.
#include <pthread.h>

#include <array>
#include <atomic>
#include <catch2/catch.hpp>
#include <thread>

#include "protocol/jute/codec.h"
#include "protocol/quorum/snapshot_stream.h"
#include "server/store/store.h"
#include "store_driver.h"
#include "tests/support/disks/faulty_env.h"

namespace paddock::store {
namespace {

constexpr size_t kReadDataBytes = 3000;

StoreOptions read_options() {
  StoreOptions options;
  options.data_dir = "/data";
  options.data_log_dir = "/log";
  options.wal = {.segment_bytes = 16384, .sync = true, .stamp = 5};
  options.checkpoint_tail_bytes = 0;
  options.checkpoint.delta_bytes = 64 << 10;
  return options;
}

struct Snapshot {
  Zxid zxid;
  std::string stream;
  size_t pieces = 0;
};

Snapshot read_whole(StoreDriver& driver, uint64_t id) {
  Snapshot snapshot;
  for (bool last = false; !last; ++snapshot.pieces) {
    const auto piece = driver.read_snapshot(id);
    INFO(driver.fault());
    REQUIRE(piece);
    CHECK(piece->id == id);
    CHECK(piece->bytes.size() <= CheckpointImage::kPieceBytes);
    snapshot.zxid = piece->zxid;
    snapshot.stream += piece->bytes.view();
    last = piece->last;
  }
  return snapshot;
}

std::string acl_of(const znode::State& state, znode::NodeIndex node) {
  return std::string(state.acls().encoded(state.tree().acl(node)));
}

// Holds what a stream says against the state that it should be of.
struct Comparison final : quorum::SnapshotVisitor {
  explicit Comparison(const znode::State& expected) : state(expected) {
    acls[client::kOpenAclId] = state.acls().encoded(znode::kOpenAcl);
  }
  Status session(const quorum::SessionTimeout& session) override {
    CHECK(state.has_session(SessionId{session.session_id}));
    CHECK(session.timeout_ms == 4000);
    ++sessions;
    return ok_status();
  }
  Status acl(const quorum::SnapshotAcl& acl) override {
    acls[acl.id] = jute::encoded(acl.acl);
    return ok_status();
  }
  Status node(const quorum::SnapshotNode& node) override {
    INFO(node.path.view());
    const znode::NodeIndex found = state.tree().find(node.path.view());
    REQUIRE(found != znode::kNoNode);
    CHECK(state.tree().data(found) == node.data);
    CHECK(state.tree().persisted(found) == node.stat);
    CHECK(acls.at(node.acl_id) == acl_of(state, found));
    ++nodes;
    return ok_status();
  }

  const znode::State& state;
  std::map<int64_t, std::string> acls;
  size_t sessions = 0;
  size_t nodes = 0;
};

void check_is_stream_of(const Snapshot& snapshot, int64_t number) {
  CHECK(snapshot.zxid == Zxid{number});
  znode::State expected({});
  for (int64_t each = 1; each <= number; ++each) apply_to(expected, tree_transaction(each, kReadDataBytes));
  Comparison comparison(expected);
  quorum::SnapshotParser parser(comparison, 1 << 20);
  const auto fed = parser.feed(snapshot.stream);
  INFO((fed.ok() ? "" : fed.fault().message));
  REQUIRE((fed.ok() && parser.ended() && *fed == snapshot.stream.size()));
  CHECK(comparison.sessions == expected.session_count());
  CHECK(comparison.nodes == expected.tree().node_count());
}

void run_until_checkpoint_reaches(StoreDriver& driver, int64_t number) {
  while (driver.submitted() < number) REQUIRE(driver.run_to(driver.submitted() + 1, kReadDataBytes));
  while (driver.store().status().checkpoint < Zxid{number}) std::this_thread::yield();
}

TEST_CASE("history that the log holds is fetched piece by piece; a hole is told as one") {
  FaultyEnv env;
  StoreDriver driver(env, read_options());
  expect_open(driver);
  REQUIRE(driver.run_to(50));
  int64_t after = 10;
  for (bool complete = false; !complete;) {
    const auto got = driver.read_history({.id = 3, .after = Zxid{after}, .last = Zxid{40}, .max_bytes = 300});
    REQUIRE((got && got->contiguous && got->id == 3));
    for (const Append& record : got->records) {
      CHECK(record.zxid == Zxid{++after});
      CHECK(record.txn.view() == tree_transaction(after));
    }
    complete = got->complete;
  }
  CHECK(after == 40);
  const auto hole = driver.read_history({.id = 4, .after = Zxid{60}, .last = Zxid{70}});
  REQUIRE(hole);
  CHECK_FALSE(hole->contiguous);
}

TEST_CASE("history is read right while the log is truncated again and again") {
  FaultyEnv env;
  StoreDriver driver(env, read_options());
  expect_open(driver);
  REQUIRE(driver.run_to(20, kReadDataBytes));
  for (int round = 0; round < 200; ++round) {
    for (int64_t zxid = 21; zxid <= 40; ++zxid) {
      driver.submit(Append{driver.next_seq(), Zxid{zxid}, Bytes(tree_transaction(zxid, kReadDataBytes))});
    }
    driver.store().read_history({.id = 1, .after = Zxid{5}, .last = Zxid{40}});
    driver.submit(Truncate{driver.next_seq(), Zxid{20}});
    const auto got = driver.read_history({.id = 1, .after = Zxid{5}, .last = Zxid{40}});
    INFO(driver.fault());
    REQUIRE((got && got->contiguous && got->records.size() >= 15));
    REQUIRE(driver.next_history());
  }
}

TEST_CASE("a snapshot is the checkpoint at its first read, whatever is written meanwhile") {
  FaultyEnv env;
  StoreDriver driver(env, read_options());
  expect_open(driver);
  run_until_checkpoint_reaches(driver, 3000);
  Snapshot snapshot;
  const auto first = driver.read_snapshot(1);
  REQUIRE(first);
  CHECK_FALSE(first->last);
  run_until_checkpoint_reaches(driver, 3100);
  snapshot = read_whole(driver, 1);
  snapshot.stream.insert(0, first->bytes.view());
  check_is_stream_of(snapshot, 3000);
  check_is_stream_of(read_whole(driver, 2), 3100);
}

// A store of 3000 transactions, each read of whose tables can take longer than an image's turn.
struct SlowTables {
  SlowTables() {
    env.on_read([this](const std::string& path) {
      if (!is_slow || !path.ends_with(".ldb") || !is_read_thread()) return;
      ++reads;
      is_held.wait(true);
      std::this_thread::sleep_for(std::chrono::milliseconds(60));
    });
    expect_open(driver);
    run_until_checkpoint_reaches(driver, 3000);
  }
  ~SlowTables() { is_slow = false; }

  static bool is_read_thread() {
    std::array<char, 16> name{};
    ::pthread_getname_np(::pthread_self(), name.data(), name.size());
    return std::string_view(name.data()) == "paddock-read";
  }
  // Closes the image during its first turn, and returns when the read thread has seen that.
  void give_up_on(const SnapshotRead& read) {
    is_held = true;
    is_slow = true;
    driver.store().read_snapshot(read);
    while (reads == 0) std::this_thread::yield();
    driver.store().read_snapshot({.id = read.id, .close = true});
    is_slow = false;  // the read that is held outlasts the turn
    is_held = false;
    is_held.notify_all();
    REQUIRE(driver.read_history({.id = 9, .after = Zxid{2999}, .last = Zxid{3000}}));
  }

  std::atomic<bool> is_slow = false;
  std::atomic<bool> is_held = false;
  std::atomic<int> reads = 0;
  FaultyEnv env;
  StoreDriver driver{env, read_options()};
};

TEST_CASE("the first pass of an image does not keep other readers waiting") {
  SlowTables slow;
  slow.give_up_on({.id = 1});  // a pass without turns would deliver its piece before the close
  check_is_stream_of(read_whole(slow.driver, 3), 3000);
}

TEST_CASE("an image that has begun gives single bytes while its next piece is slow") {
  SlowTables slow;
  run_until_checkpoint_reaches(slow.driver, 5000);
  std::string begun(slow.driver.read_snapshot(1).value().bytes.view());
  slow.is_slow = true;
  const SnapshotPiece filler = slow.driver.read_snapshot(1).value();
  CHECK(filler.bytes.size() == 1);
  slow.is_slow = false;
  Snapshot snapshot = read_whole(slow.driver, 1);
  snapshot.stream.insert(0, begun + std::string(filler.bytes.view()));
  check_is_stream_of(snapshot, 5000);
}

TEST_CASE("the next learner gets the image that one has given up on, and a backup does not") {
  SlowTables slow;
  StoreDriver& driver = slow.driver;
  slow.give_up_on({.id = 1, .is_for_learner = true});
  for (const int64_t last : {3040, 3080, 3120}) run_until_checkpoint_reaches(driver, last);
  check_is_stream_of(read_whole(driver, 2), 3120);

  const auto first_piece = [&](uint64_t id) {
    driver.store().read_snapshot({.id = id, .is_for_learner = true});
    return driver.next_piece().value();
  };
  const SnapshotPiece first = first_piece(3);
  Snapshot claimed = read_whole(driver, 3);
  claimed.stream.insert(0, first.bytes.view());
  check_is_stream_of(claimed, 3000);
  CHECK(driver.read_history({.id = 9, .after = Zxid{3000}, .last = Zxid{3120}})->complete);
  driver.store().read_snapshot({.id = 3, .close = true});
  CHECK(first_piece(4).zxid == Zxid{3120});
}

TEST_CASE("the log above an image is kept until it is closed") {
  FaultyEnv env;
  StoreDriver driver(env, read_options());
  expect_open(driver);
  run_until_checkpoint_reaches(driver, 20);
  const Snapshot snapshot = read_whole(driver, 7);
  const HistoryRead above{.id = 1, .after = snapshot.zxid, .last = Zxid{60}};
  for (const int64_t last : {60, 100, 140}) run_until_checkpoint_reaches(driver, last);
  CHECK(driver.read_history(above)->contiguous);
  driver.store().read_snapshot({.id = 7, .close = true});
  bool kept = true;
  for (int64_t last = 150; kept && last < 400; last += 10) {
    run_until_checkpoint_reaches(driver, last);
    kept = driver.read_history(above)->contiguous;
  }
  CHECK_FALSE(kept);
}

TEST_CASE("a pinned read keeps the rest of the log and releases what has been read") {
  FaultyEnv env;
  StoreDriver driver(env, read_options());
  expect_open(driver);
  run_until_checkpoint_reaches(driver, 20);
  read_whole(driver, 7);
  for (const int64_t last : {60, 100, 140}) run_until_checkpoint_reaches(driver, last);
  REQUIRE(driver.read_history({.id = 1, .after = Zxid{100}, .last = Zxid{110}, .pin = 7})->complete);
  for (int64_t last = 150; last <= 400; last += 50) run_until_checkpoint_reaches(driver, last);
  CHECK_FALSE(driver.read_history({.id = 2, .after = Zxid{20}, .last = Zxid{30}})->contiguous);
  const auto rest = driver.read_history({.id = 3, .after = Zxid{110}, .last = Zxid{400}, .pin = 7});
  CHECK(rest->records.size() == 290);
}

TEST_CASE("a fresh store gives the snapshot of an empty tree") {
  FaultyEnv env;
  StoreDriver driver(env, read_options());
  expect_open(driver);
  check_is_stream_of(read_whole(driver, 1), 0);
}

TEST_CASE("a store ends with reads under way") {
  FaultyEnv env;
  for (int round = 0; round < 20; ++round) {
    StoreDriver driver(env, read_options());
    expect_open(driver);
    REQUIRE(driver.run_to(driver.submitted() + 10, kReadDataBytes));
    for (uint64_t id = 1; id < 5; ++id) {
      driver.store().read_snapshot({id, false});
      driver.store().read_history({.id = id, .after = Zxid{0}, .last = Zxid{10}});
    }
    driver.store().read_snapshot({2, true});
    driver.close();
    CHECK(driver.fault().empty());
  }
}

}  // namespace
}  // namespace paddock::store
