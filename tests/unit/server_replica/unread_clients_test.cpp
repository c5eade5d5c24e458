// Rules "unread clients get ping responses" and "delayed requests have a common bound".
#include <algorithm>
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "ensemble.h"
#include "server.h"

namespace paddock::replica {
using namespace testing;

namespace {

using Times = std::vector<int64_t>;

// Reports the client as the host does while its input is unread. Returns when it got ping responses, in ms.
template <class Pass>
Times stay_unread(ClientHost& host, Client& client, int64_t ms, bool is_acknowledged, const Pass& pass) {
  Times times;
  host.replica().client_unread(client.connection(), true, host.now());
  for (int64_t passed = 100; passed <= ms; passed += 100) {
    host.replica().client_backlog(client.connection(), is_acknowledged, true, host.now());
    pass(100);
    for (const std::string& frame : client.heard()) {
      if (frame == "-2 ok") times.push_back(passed);
    }
  }
  return times;
}

// Four requests a second pass below /app. Sessions have a timeout of 10 s.
struct ThrottlingServer : Server {
  explicit ThrottlingServer(size_t delayed_bytes = SIZE_MAX) {
    options.delayed_bytes = delayed_bytes;
    client().create("/app");
    persist();
    REQUIRE(replica().activity().limits.add({insight::Limit::Of::subtree, "/app", 4}, "", now().monotonic));
  }
  Client come(const client::ConnectRequest& request) {
    Client client = connection();
    REQUIRE(client.ask_session(request));
    persist();
    REQUIRE(client.heard() == Heard{"session"});
    return client;
  }
  Client aiozk() {
    client::ConnectRequest request = new_session();
    request.password = std::string_view("\0", 1);
    return come(request);
  }
  void fill(Client& client) {
    while (!replica().throttled(client.connection())) client.get("/app");
  }
  void live(int64_t ms) {
    pass(ms);
    replica().let_braked_go(now());
    step();
    persist();
  }
  Times unread(Client& client, int64_t ms, bool is_acknowledged = true) {
    return stay_unread(*this, client, ms, is_acknowledged, [this](int64_t step_ms) { live(step_ms); });
  }
  void catch_up(Client& client, int64_t ms) {
    replica().client_unread(client.connection(), false, now());
    for (; ms > 0; ms -= 100) {
      replica().client_backlog(client.connection(), true, true, now());
      live(100);
    }
    REQUIRE(std::ranges::count(client.heard(), "-2 ok") == 0);
  }
};

}  // namespace

TEST_CASE("an unread client gets ping responses when kazoo needs them, whatever else it receives") {
  ThrottlingServer server;
  Client client = server.client();
  server.fill(client);
  CHECK(server.unread(client, 12'000) == Times{5400, 7100, 8800, 10'500});
  CHECK(server.replica().state().has_session(client.session()));
  server.replica().client_backlog_pings(client.connection(), 1, server.now());
  server.step();
  CHECK(client.heard() == Heard{"-2 ok"});
}

TEST_CASE("the wait for the first ping response begins again only if the input has stayed read") {
  ThrottlingServer server;
  Client client = server.client();
  server.fill(client);
  CHECK(server.unread(client, 5000).empty());
  const bool has_stayed_read = GENERATE(false, true);
  server.catch_up(client, has_stayed_read ? 2000 : 600);
  CHECK(server.unread(client, 1000) == (has_stayed_read ? Times{} : Times{100}));
}

TEST_CASE("an unread client whose host acknowledges nothing expires after its timeout") {
  ThrottlingServer server;
  Client client = server.client();
  server.fill(client);
  server.unread(client, 6000);
  CHECK(server.unread(client, 9000, false).size() <= 1);
  CHECK(server.replica().state().has_session(client.session()));
  server.unread(client, 4000, false);
  CHECK_FALSE(server.replica().state().has_session(client.session()));
}

TEST_CASE("an unread client that cannot be kazoo gets no ping response among its other responses") {
  ThrottlingServer server;
  Client client = server.aiozk();
  bool may_be_kazoo = false;
  SECTION("a new session") {}
  SECTION("a resumed session") {
    may_be_kazoo = GENERATE(false, true);
    client = server.come(again(client));
    client.ping();
    client.send(OpCode::exists, jute::encoded(client::PathWatchRequest{"/", false}), may_be_kazoo ? 1 : 7);
    client.heard();
  }
  server.fill(client);
  CHECK(server.unread(client, 15'000).empty() != may_be_kazoo);
  CHECK(server.replica().state().has_session(client.session()));
}

TEST_CASE("aiozk gets one response for each ping that was hidden while it received nothing") {
  ThrottlingServer server;
  Client client = server.aiozk();
  client.set("/", "x");
  CHECK(stay_unread(server, client, 11'000, true, [&](int64_t ms) { server.pass(ms); }) ==
        Times{5000, 10'000});
  server.replica().client_unread(client.connection(), false, server.now());
  server.replica().client_backlog(client.connection(), true, false, server.now());
  client.ping();
  client.ping();
  server.persist();
  CHECK(client.heard() == Heard{"1 ok"});
  client.ping();
  CHECK(client.heard() == Heard{"-2 ok"});
}

TEST_CASE("every kind of server keeps an unread client, but not after it is cut off") {
  Ensemble ensemble(3, 1);
  Member& member = ensemble.server(GENERATE(1, 3, 4));
  Client client = member.client();
  const auto pass = [&](int64_t ms) { ensemble.pass(ms); };
  CHECK(stay_unread(member, client, 15'000, true, pass).size() == 6);
  CHECK(ensemble.leader().replica().state().has_session(client.session()));
  for (const int64_t id : {1, 2, 3, 4}) {
    if (ServerId{id} != member.id()) ensemble.pause(ensemble.server(id));
  }
  // The session lasts for 10 s from now, and the client trusts it for 6.7 s after each response.
  for (const int64_t ms : stay_unread(member, client, 15'000, true, pass)) CHECK(ms <= 3300);
}

TEST_CASE("an unread client gets no ping responses while the ensemble commits none of its writes") {
  Ensemble ensemble;
  Member& leader = ensemble.leader();
  Client client = leader.client();
  leader.replica().delay_writes(true, leader.now());
  client.set("/", "x");
  const auto pass = [&](int64_t ms) { ensemble.pass(ms); };
  const int64_t sync_limit_ms = leader.replica().session_host().settings().sync_limit_ms;
  stay_unread(leader, client, sync_limit_ms + 100, true, pass);
  CHECK(stay_unread(leader, client, 8000, true, pass).empty());
}

TEST_CASE("beyond the common bound, each connection keeps one delayed request and its turn") {
  ThrottlingServer server(10'000);
  Client first = server.client();
  Client second = server.client();
  Client third = server.client();
  const std::string value(6000, 'x');
  for (int i = 0; i < 3; ++i) {
    REQUIRE_FALSE(server.replica().throttled(first.connection()));
    first.set("/app", value);
  }
  CHECK(server.replica().throttled(first.connection()));
  CHECK_FALSE(server.replica().throttled(second.connection()));
  second.get("/app");
  CHECK(server.replica().throttled(second.connection()));
  third.get("/");
  CHECK(third.heard() == Heard{"1 ok"});
  SECTION("the requests proceed") {
    server.live(250);
    server.live(250);
    CHECK(second.heard() == Heard{"1 ok"});
  }
  SECTION("a client leaves") {
    first.disconnect();
  }
  second.get("/app");
  CHECK_FALSE(server.replica().throttled(second.connection()));
}

TEST_CASE("a silent client expires while others keep the common bound exceeded") {
  ThrottlingServer server(100'000);
  Client silent = server.client();
  Client writer = server.client();
  for (int i = 0; i < 90; ++i) silent.get("/app");
  REQUIRE_FALSE(server.replica().throttled(silent.connection()));
  const std::string value(60'000, 'x');
  for (int64_t ms = 0; ms < 25'000; ms += 250) {
    while (!server.replica().throttled(writer.connection())) writer.set("/app", value);
    if (ms == 0) REQUIRE(server.replica().throttled(silent.connection()));
    server.replica().client_backlog(writer.connection(), true, true, server.now());
    server.live(250);
  }
  CHECK_FALSE(server.replica().state().has_session(silent.session()));
  CHECK(server.replica().state().has_session(writer.session()));
}

TEST_CASE("the requests that the request throttle holds count against the common bound") {
  Server server;
  server.options.delayed_bytes = 10'000;
  server.options.request_throttle.max_requests = 1;
  Client first = server.client();
  Client second = server.client();
  first.set("/", "x");
  second.set("/", std::string(6000, 'x'));
  CHECK_FALSE(server.replica().throttled(second.connection()));
  second.set("/", std::string(6000, 'x'));
  CHECK(server.replica().throttled(second.connection()));
  CHECK(server.replica().is_rate_limited(second.connection()));
  server.persist();
  CHECK(second.heard() == Heard{"1 ok", "2 ok"});
  CHECK_FALSE(server.replica().throttled(second.connection()));
}

}  // namespace paddock::replica
