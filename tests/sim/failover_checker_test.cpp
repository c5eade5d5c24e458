#include "tests/sim/failover_checker.h"

#include <catch2/catch.hpp>

#include "tests/sim/history_fixture.h"
#include "tests/sim/violation.h"

namespace paddock::sim {
namespace {

constexpr SessionId kSession{7};
constexpr int32_t kSync = 7;

// Transaction 1:1 opens the session. Its requests 5 and 6 are writes, and 7 is a sync.
struct Scene : Told {
  FailoverChecker checker{chronicle};

  Scene() {
    checker.committed(session(kSession.value));
    checker.write_received(kSession, 5);
    checker.write_received(kSession, 6);
    checker.sync_received(kSession, kSync);
  }
  void succeeds(int32_t xid) {
    const std::string path = "/n" + std::to_string(next.counter());
    checker.committed(
        commit(kSession.value, txn::OpCode::create, txn::CreateTxn{path, "", {}, false, -1}, xid));
  }
  void fails(int32_t xid, ErrorCode err) {
    checker.committed(
        commit(kSession.value, txn::OpCode::error, txn::ErrorTxn{static_cast<int32_t>(err)}, xid));
  }
  void responds(int32_t xid, uint32_t counter, ErrorCode err = ErrorCode::ok) {
    checker.responds(kSession, {xid, Zxid::of(1, counter).value, static_cast<int32_t>(err)});
  }
};

}  // namespace

TEST_CASE("the response to a write must be the outcome of its own transaction") {
  Scene scene;
  scene.succeeds(5);
  CHECK_NOTHROW(scene.responds(5, 2));
  CHECK_THROWS_AS(scene.responds(5, 2, ErrorCode::node_exists), Violation);
  CHECK_THROWS_AS(scene.responds(6, 2), Violation);
  scene.fails(6, ErrorCode::node_exists);
  CHECK_NOTHROW(scene.responds(6, 3, ErrorCode::node_exists));
  CHECK_THROWS_AS(scene.responds(6, 3), Violation);
  CHECK_THROWS_AS(scene.responds(5, 3), Violation);
}

TEST_CASE("a write must not become a second transaction, even one that fails") {
  Scene scene;
  scene.succeeds(5);
  SECTION("successful") {
    CHECK_THROWS_AS(scene.succeeds(5), Violation);
  }
  SECTION("failed") {
    CHECK_THROWS_AS(scene.fails(5, ErrorCode::node_exists), Violation);
  }
}

TEST_CASE("a write must not take effect after a later write or sync of its session") {
  Scene scene;
  SECTION("after a write that failed") {
    scene.fails(6, ErrorCode::no_node);
    CHECK_THROWS_AS(scene.succeeds(5), Violation);
  }
  SECTION("after a sync") {
    scene.responds(kSync, 1);
    CHECK_THROWS_AS(scene.succeeds(5), Violation);
  }
  SECTION("after the zxid of a sync that is answered later") {
    scene.succeeds(5);
    CHECK_THROWS_AS(scene.responds(kSync, 1), Violation);
  }
}

TEST_CASE("a write that is rejected because its session has moved may come in any order") {
  Scene scene;
  SECTION("late") {
    scene.succeeds(6);
    scene.responds(kSync, 2);
    CHECK_NOTHROW(scene.fails(5, ErrorCode::session_moved));
  }
  SECTION("early") {
    scene.fails(6, ErrorCode::session_moved);
    CHECK_NOTHROW(scene.succeeds(5));
  }
}

}  // namespace paddock::sim
