#include "server/zookeeper/requests/delay_queue.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <string>

#include "protocol/client/server_question.h"
#include "server.h"

namespace paddock::replica {
using namespace testing;

namespace {

// Alice may ask for four nodes below /app a second, and bob for what he likes.
struct BrakedServer : Server {
  BrakedServer() {
    bob.create("/app");
    persist();
    bob.heard();
    limit({insight::Limit::Of::subtree, "/app", 4});
  }
  void limit(const insight::Limit& limit) {
    REQUIRE(replica().activity().limits.add(limit, "", now().monotonic).has_value());
  }
  void limit_nothing() { REQUIRE(replica().activity().limits.remove(insight::Limit::Of::subtree, "/app")); }
  // The host's timer goes off in each quarter of a second.
  void live(int64_t ms) {
    for (; ms > 0; ms -= 250) {
      pass(250);
      replica().let_braked_go(now());
      step();
      persist();
    }
  }
  insight::LimitStatus status() { return replica().activity().limits.list(now().monotonic).at(0); }

  Client bob = client();
  Client alice = client();
};

}  // namespace

TEST_CASE("a limited subtree is slowed down, in order, and nothing else is") {
  BrakedServer server;
  for (int i = 0; i < 3; ++i) server.alice.get("/app");
  server.alice.get("/");
  CHECK(server.alice.heard() == Heard{"1 ok"});
  server.bob.get("/");
  CHECK(server.bob.heard() == Heard{"2 ok"});
  CHECK(server.status().waiting == 2);
  server.live(250);
  CHECK(server.alice.heard() == Heard{"2 ok"});
  server.live(250);
  CHECK(server.alice.heard() == Heard{"3 ok", "4 ok"});  // the last one only stood behind
  CHECK_FALSE(server.replica().is_braking());
  CHECK(server.status().passed == 3);
  CHECK(server.status().delayed == 2);
  CHECK(server.status().waiting == 0);
  CHECK(server.status().longest_wait_ms == 500);
}

TEST_CASE("what waits goes on in turns, so nobody has all that is allowed") {
  BrakedServer server;
  server.bob.get("/app");
  for (int i = 0; i < 3; ++i) server.alice.get("/app");
  for (int i = 0; i < 3; ++i) server.bob.get("/app");
  server.alice.heard();
  server.bob.heard();
  server.live(1000);
  CHECK(server.alice.heard().size() == 2);
  CHECK(server.bob.heard().size() == 2);
}

TEST_CASE("a ping is answered at once, and a proof is heard, while requests wait") {
  BrakedServer server;
  server.alice.set("/app", "1");
  server.alice.set("/app", "2");
  server.alice.ping();
  server.alice.auth("digest", "alice:secret");
  CHECK(server.alice.heard() == Heard{"-2 ok", "-4 ok"});
  server.persist();
  CHECK(server.alice.heard() == Heard{"1 ok"});
  server.live(250);
  CHECK(server.alice.heard() == Heard{"2 ok"});
}

TEST_CASE(
    "a flood is not read any more, and its session lives: one request goes on in a quarter of its timeout") {
  BrakedServer server;
  server.limit_nothing();
  server.limit({insight::Limit::Of::subtree, "/app", 1});
  server.limit({insight::Limit::Of::client, "127.0.0.1", 0, 1});  // a byte a second: nothing would ever go
  int asked = 0;
  size_t answered = 0;
  for (int second = 0; second < 60; ++second) {
    while (!server.replica().throttled(server.alice.connection())) {
      server.alice.get("/app");
      ++asked;
    }
    server.live(1000);
    const Heard heard = server.alice.heard();
    answered += heard.size();
    REQUIRE(std::ranges::find(heard, "closed") == heard.end());
  }
  CHECK(answered >= 24);
  CHECK(answered <= 26);
  CHECK(asked <= 126);
}

TEST_CASE("who says nothing any more is closed, though much of it waits") {
  BrakedServer server;
  server.limit_nothing();
  server.limit({insight::Limit::Of::subtree, "/app", 0, 1});
  for (int i = 0; i < 50; ++i) server.alice.get("/app");
  server.alice.heard();
  server.live(9000);
  CHECK(server.alice.heard().size() == 1);  // then it is left without responses, so that it pings
  server.live(1250);
  CHECK(server.alice.heard().back() == "closed");
  CHECK_FALSE(server.replica().is_braking());
}

TEST_CASE("a session with a backlog lives as long as its client is heard, and no longer") {
  BrakedServer server;
  const SessionId session = server.alice.session();
  // As the host does: it delivers old frames whenever there is room, and reports whether bytes arrived.
  const auto live_with_backlog = [&](int seconds, bool heard) {
    for (; seconds > 0; --seconds) {
      while (!server.replica().throttled(server.alice.connection())) server.alice.get("/app");
      server.replica().client_backlog(server.alice.connection(), heard, true, server.now());
      server.live(1000);
    }
  };
  live_with_backlog(30, true);
  CHECK(server.alice.heard().size() >= 120);
  live_with_backlog(4, false);
  server.alice.heard();
  live_with_backlog(3, false);
  CHECK(server.alice.heard().empty());
  SECTION("a client that pings only when it receives nothing gets a response and goes on") {
    server.replica().client_backlog_pings(server.alice.connection(), 1, server.now());
    live_with_backlog(1, true);
    const Heard heard = server.alice.heard();
    REQUIRE(heard.size() > 1);
    CHECK(heard.front() == "-2 ok");
    live_with_backlog(8, false);
    CHECK(server.replica().state().has_session(session));
  }
  SECTION("bytes that are no ping get no ping response") {
    live_with_backlog(1, true);
    const Heard heard = server.alice.heard();
    CHECK_FALSE(heard.empty());
    CHECK(std::ranges::count(heard, "-2 ok") == 0);
  }
  SECTION("a dead client expires one timeout and one tick after it was last heard") {
    live_with_backlog(3, false);
    CHECK_FALSE(server.replica().state().has_session(session));
  }
}

TEST_CASE("what waits goes on when the limit is removed, or the server ends") {
  BrakedServer server;
  for (int i = 0; i < 3; ++i) server.alice.set("/app", "x");
  server.persist();
  CHECK(server.alice.heard() == Heard{"1 ok"});
  SECTION("removed") {
    server.limit_nothing();
    server.replica().let_braked_go(server.now());
    server.step();
  }
  SECTION("ended") {
    server.replica().drain(server.now());
    server.step();
    CHECK_FALSE(server.replica().idle());
  }
  server.persist();
  CHECK(server.alice.heard() == Heard{"2 ok", "3 ok"});
}

TEST_CASE("a session that is to end ends, though its connection has gone while that waited") {
  BrakedServer server;
  server.alice.get("/app");
  server.alice.set("/app", "x");
  server.alice.close_session();
  const auto same = again(server.alice);
  server.alice.disconnect();
  server.persist();
  CHECK_FALSE(server.replica().is_braking());
  Client back = server.connection();
  REQUIRE(back.ask_session(same));
  CHECK(back.heard() == Heard{"refused", "closed"});
}

TEST_CASE("an operator's tool is not held back by the limits that it is to remove") {
  BrakedServer server;
  server.limit({insight::Limit::Of::client, "127.0.0.1", 1});
  client::ConnectRequest request = new_session();
  request.protocol_version = client::kProtocolOfOperators;
  Client tool = server.connection();
  REQUIRE(tool.ask_session(request));
  server.persist();
  tool.heard();
  for (int i = 0; i < 5; ++i) tool.get("/app");
  CHECK(tool.heard().size() == 5);
}

TEST_CASE("a client that announces an operator's tool is limited until it has all permissions on the root") {
  BrakedServer server;
  server.bob.auth("digest", "admin:secret");
  const client::SetAclRequest guarded{
      "/", {client::Acl{client::kPermAll, {"auth", ""}}, client::Acl{client::kPermRead, {"world", "anyone"}}}, -1};
  server.bob.send(OpCode::set_acl, jute::encoded(guarded));
  server.persist();
  REQUIRE(server.bob.heard().back() == "2 ok");

  client::ConnectRequest request = new_session();
  request.protocol_version = client::kProtocolOfOperators;
  Client tool = server.connection();
  REQUIRE(tool.ask_session(request));
  server.persist();
  const std::string login = GENERATE("", "admin:guess", "admin:secret");
  CAPTURE(login);
  if (!login.empty()) tool.auth("digest", login);
  tool.heard();
  for (int i = 0; i < 5; ++i) tool.get("/app");
  CHECK(tool.heard().size() == (login == "admin:secret" ? 5U : 1U));
}

TEST_CASE("only a client whose input cannot be read gets an early ping response that it has not requested") {
  BrakedServer server;
  Client client = server.client();
  const bool is_blocked = GENERATE(false, true);
  server.live(1000);
  if (is_blocked) server.replica().client_unread(client.connection(), true, server.now());
  for (int i = 0; i < 20; ++i) {
    server.replica().client_backlog(client.connection(), i == 0 || is_blocked, true, server.now());
    server.live(250);
  }
  CHECK(client.heard() == (is_blocked ? Heard{"-2 ok"} : Heard{}));
}

TEST_CASE("a ping that was answered from the backlog is not answered again when it is delivered") {
  BrakedServer server;
  for (int i = 0; i < 3; ++i) server.alice.get("/app");
  server.replica().client_backlog_pings(server.alice.connection(), 1, server.now());
  server.live(1000);
  server.alice.ping();
  CHECK(server.alice.heard() == Heard{"1 ok", "-2 ok", "2 ok", "3 ok"});
  server.alice.ping();
  CHECK(server.alice.heard() == Heard{"-2 ok"});
}

}  // namespace paddock::replica
