// Rule "timeouts are logged".
#include <catch2/catch.hpp>

#include "ensemble.h"
#include "server.h"

namespace paddock::replica {
using namespace testing;

namespace {

client::ConnectRequest with_timeout(const Client& client, int32_t timeout_ms) {
  client::ConnectRequest request = again(client);
  request.timeout_ms = timeout_ms;
  return request;
}

// 0: the session has ended.
int32_t logged_timeout_ms(ClientHost& server, const Client& client) {
  return server.replica().state().session_timeout_ms(client.session()).value_or(0);
}

}  // namespace

TEST_CASE("the current and the next leader honor the timeout of the last connect response") {
  Ensemble ensemble(3, 1);
  const bool grows = GENERATE(false, true);
  const int32_t timeout_ms = grows ? 15'000 : 4'000;
  Client first = ensemble.follower().client(grows ? 4'000 : 15'000);
  first.create("/lock", 1);
  ensemble.pass(300);
  first.disconnect();
  Client second = ensemble.server(GENERATE(1, 2, 3, 4)).come(with_timeout(first, timeout_ms));
  REQUIRE(second.heard() == Heard{"session"});
  CHECK(second.response().timeout_ms == timeout_ms);
  const SessionId session = second.session();
  second.disconnect();
  if (GENERATE(false, true)) {
    ensemble.stop(ensemble.leader());
    ensemble.serve();
  }
  ensemble.pass(timeout_ms - 1'000);
  Client rival = ensemble.leader().client();
  rival.exists("/lock");
  CHECK(rival.heard() == Heard{"1 ok"});
  ensemble.pass(2'500);
  CHECK_FALSE(ensemble.leader().replica().state().has_session(session));
}

TEST_CASE("an unreported touch of the earlier connection does not restore the longer timeout") {
  Ensemble ensemble;
  Member& follower = ensemble.follower();
  Client first = follower.client(15'000);
  first.ping();
  first.disconnect();
  Client second = follower.come(with_timeout(first, 4'000));
  REQUIRE(second.heard() == Heard{"session"});
  const SessionId session = second.session();
  second.disconnect();
  ensemble.pass(7'000);
  CHECK_FALSE(ensemble.leader().replica().state().has_session(session));
}

TEST_CASE("a changed timeout is durable before the client is given it, and an unchanged one is not logged") {
  Server server;
  const Client first = server.client();
  Client second = server.connection();
  second.ask_session(with_timeout(first, 20'000));
  CHECK(second.heard() == Heard{});
  server.persist();
  CHECK(second.heard() == Heard{"session"});
  CHECK(logged_timeout_ms(server, first) == 20'000);
  const size_t logged = server.log().size();
  Client third = server.connection();
  third.ask_session(with_timeout(first, 20'000));
  CHECK(third.heard() == Heard{"session"});
  server.persist();
  CHECK(server.log().size() == logged);
}

TEST_CASE("the logged timeout is not given while a shorter one is proposed") {
  Server server;
  const Client first = server.client();
  server.connection().ask_session(with_timeout(first, 7'000));
  Client last = server.connection();
  last.ask_session(again(first));
  CHECK(last.heard() == Heard{});
  server.persist();
  REQUIRE(last.heard() == Heard{"session"});
  CHECK(last.response().timeout_ms == 10'000);
  CHECK(logged_timeout_ms(server, first) == 10'000);
}

TEST_CASE("a server that the client has left does not shorten its timeout") {
  Ensemble ensemble;
  Client first = ensemble.follower().client(4'000);
  const Client second = ensemble.leader().come(with_timeout(first, 15'000));
  SECTION("by a late request") {
    first.ping();
  }
  SECTION("by a late connect request") {
    Client abandoned = ensemble.other_follower().connection();
    abandoned.ask_session(with_timeout(first, 4'000));
    abandoned.disconnect();
  }
  ensemble.pass(14'000);
  CHECK(logged_timeout_ms(ensemble.leader(), second) == 15'000);
}

TEST_CASE("a connection is closed when its session gets a shorter timeout elsewhere") {
  Ensemble ensemble;
  Client first = ensemble.follower().client(15'000);
  ensemble.leader().come(with_timeout(first, 4'000));
  CHECK(first.heard() == Heard{"closed"});
}

TEST_CASE("a new timeout does not revive a session that is ending") {
  Server server;
  Client first = server.client();
  first.close_session();
  Client second = server.connection();
  second.ask_session(with_timeout(first, 20'000));
  server.persist();
  CHECK(second.heard() == Heard{"refused", "closed"});
  CHECK(logged_timeout_ms(server, first) == 0);
}

TEST_CASE("a handshake that a failover interrupts ends with the logged timeout or a closed connection") {
  Ensemble ensemble;
  Member& follower = ensemble.follower();
  const int32_t timeout_ms = GENERATE(6'000, 15'000);
  const Client first = follower.client();
  Client second = follower.connection();
  second.ask_session(with_timeout(first, timeout_ms));
  ensemble.run(GENERATE(range<size_t>(0, 14)));
  ensemble.stop(ensemble.leader());
  ensemble.serve();
  ensemble.pass(300);
  const Heard heard = second.heard();
  if (heard == Heard{"closed"}) return;
  REQUIRE(heard == Heard{"session"});
  CHECK(second.response().timeout_ms == timeout_ms);
  CHECK(logged_timeout_ms(ensemble.leader(), first) == timeout_ms);
}

TEST_CASE("a local session is upgraded with the timeout of its last connection") {
  Server server;
  server.options.local_sessions = server.options.upgrade_local_sessions = true;
  const Client first = server.client();
  Client second = server.connection();
  second.ask_session(with_timeout(first, 20'000));
  second.create("/lock", 1);
  server.persist();
  CHECK(logged_timeout_ms(server, first) == 20'000);
}

TEST_CASE("the timeout of a reconnect is clamped to the configured range") {
  TestOptions options;
  options.min_session_timeout_ms = 5'000;
  options.max_session_timeout_ms = 12'000;
  Ensemble ensemble(options);
  const Client client = ensemble.follower().client();
  for (const auto& [requested_ms, given_ms] : {std::pair{4'999, 5'000}, std::pair{12'001, 12'000}}) {
    Client resumed = ensemble.other_follower().come(with_timeout(client, requested_ms));
    REQUIRE(resumed.heard() == Heard{"session"});
    CHECK(resumed.response().timeout_ms == given_ms);
  }
}

TEST_CASE("an outage that is longer than the timeout expires no session") {
  Ensemble ensemble;
  Member& survivor = GENERATE(false, true) ? ensemble.leader() : ensemble.follower();
  const Client client = survivor.client(6'000);
  ensemble.pass(3'000);
  for (const int64_t id : {1, 2, 3}) {
    if (id != survivor.id().value) ensemble.stop(ensemble.server(id));
  }
  ensemble.pass(20'000);
  ensemble.start(ensemble.server(2));
  ensemble.serve();
  ensemble.pass(5'800);
  CHECK(logged_timeout_ms(survivor, client) == 6'000);
  ensemble.pass(2'000);
  CHECK(logged_timeout_ms(survivor, client) == 0);
}

}  // namespace paddock::replica
