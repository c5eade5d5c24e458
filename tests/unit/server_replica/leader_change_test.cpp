// Clients of surviving servers during a leader change.
#include <catch2/catch.hpp>
#include <string>

#include "ensemble.h"

namespace paddock::replica {
using namespace testing;

namespace {

FailoverStats failover_stats(Member& member) {
  return member.replica().status(member.now()).stats.failover;
}

bool has_node(Member& member, const std::string& path) {
  return member.replica().state().tree().find(path) != znode::kNoNode;
}

// The leader commits what `member` has forwarded, and fails before `member` hears of it.
void fail_after_commit(Ensemble& ensemble, Member& member) {
  Member& leader = ensemble.leader();
  ensemble.pause(member);
  ensemble.run();
  ensemble.stop(leader);
  ensemble.resume(member);
  ensemble.serve();
}

}  // namespace

TEST_CASE("writes that never reached the failed leader are resubmitted in order") {
  Ensemble ensemble(3, 1);
  // One of the followers becomes the leader.
  Member& member = ensemble.server(GENERATE(1, 2, 4));
  REQUIRE(member.mode() != "leader");
  Client client = member.client();
  client.create("/a");
  client.exists("/a/b");
  client.create("/a/b");
  client.create("/a");
  client.sync("/");
  ensemble.stop(ensemble.leader());
  ensemble.serve();
  CHECK(client.heard() == Heard{"1 ok", "2 -101", "3 ok", "4 -110", "5 ok"});
  const FailoverStats stats = failover_stats(member);
  CHECK(stats.connections_held == 1);
  CHECK(stats.connections_closed == 0);
  CHECK(stats.writes_answered == 0);
  CHECK(stats.writes_resubmitted == 3);
}

TEST_CASE("a write that the failed leader committed is answered from the log, after its watch events") {
  Ensemble ensemble(3, 1);
  Member& member = GENERATE(false, true) ? ensemble.server(4) : ensemble.follower();
  Client writer = member.client();
  Client watcher = member.client();
  watcher.exists("/a", true);
  watcher.exists("/later", true);
  writer.exists("/a", true);
  watcher.heard();
  writer.heard();
  writer.create("/a");
  writer.get("/a");
  fail_after_commit(ensemble, member);
  CHECK(writer.heard() == Heard{"created /a", "2 ok", "3 ok"});
  CHECK(watcher.heard() == Heard{"created /a"});
  CHECK(failover_stats(member).writes_answered == 1);
  CHECK(failover_stats(member).writes_resubmitted == 0);
  writer.create("/later");
  ensemble.run();
  CHECK(watcher.heard() == Heard{"created /later"});
}

TEST_CASE("each write is applied exactly once, wherever in its path the leader fails") {
  const size_t packets = GENERATE(range(size_t{1}, size_t{12}));
  Ensemble ensemble;
  Client first = ensemble.follower().client();
  Client second = ensemble.other_follower().client();
  for (const char* name : {"a", "b", "c", "d"}) {
    first.create(std::string("/first-") + name);
    second.create(std::string("/second-") + name);
  }
  ensemble.run(packets);
  ensemble.stop(ensemble.leader());
  ensemble.serve();
  CHECK(first.heard() == Heard{"1 ok", "2 ok", "3 ok", "4 ok"});
  CHECK(second.heard() == Heard{"1 ok", "2 ok", "3 ok", "4 ok"});
}

TEST_CASE("a deposed leader that rejoins in time resubmits the writes that only it had logged") {
  Ensemble ensemble;
  Member& deposed = ensemble.leader();
  Client client = deposed.client();
  client.create("/a");
  ensemble.pause(deposed);
  ensemble.reset_links(deposed);
  ensemble.serve();
  REQUIRE_FALSE(has_node(ensemble.leader(), "/a"));
  ensemble.resume(deposed);
  ensemble.serve();
  CHECK(deposed.mode() == "follower");
  CHECK(client.heard() == Heard{"1 ok"});
  CHECK(has_node(ensemble.leader(), "/a"));
}

TEST_CASE("a deposed leader disconnects clients whose sessions another leader may have expired") {
  Ensemble ensemble;
  Member& deposed = ensemble.leader();
  Client short_session = deposed.client(6'000);
  Client long_session = deposed.client(20'000);
  ensemble.pause(deposed);
  ensemble.pass(5'000);
  ensemble.resume(deposed);
  ensemble.serve();
  CHECK(short_session.heard() == Heard{"closed"});
  CHECK(long_session.heard() == Heard{});
}

TEST_CASE("a failover reports how many connections it closes, and why") {
  Ensemble ensemble;
  Member& member = ensemble.follower();
  for (const int32_t timeout_ms : {3'000, 3'000, 20'000}) member.client(timeout_ms);
  ensemble.stop(ensemble.other_follower());
  ensemble.stop(ensemble.leader());
  ensemble.pass(2'500);
  std::vector<std::string> reports;
  for (const zookeeper::Remark& remark : member.remarks()) {
    if (const auto* closed = std::get_if<FailoverClosed>(&remark))
      reports.push_back(fmt::format("{}: {}", closed->connections, closed->reason));
  }
  CHECK(reports == std::vector<std::string>{"2: the election has taken a third of the session timeout",
                                            "1: this server has found no leader within 2 s"});
}

TEST_CASE("a connect request in flight is answered after the leader fails") {
  Ensemble ensemble;
  Member& member = ensemble.follower();
  const Client earlier = ensemble.other_follower().client();
  client::ConnectRequest request = GENERATE(false, true) ? again(earlier) : new_session();
  request.read_only = false;
  Client client = member.connection();
  REQUIRE(client.ask_session(request));
  SECTION("before it has reached the leader") {
    ensemble.stop(ensemble.leader());
    ensemble.serve();
  }
  SECTION("after the leader has processed it") {
    fail_after_commit(ensemble, member);
  }
  CHECK(client.heard() == Heard{"session"});
}

TEST_CASE("a lost closeSession is resubmitted although its client has disconnected") {
  Ensemble ensemble;
  Client client = ensemble.follower().client();
  client.create("/ephemeral", 1);
  ensemble.run();
  client.create("/lost");
  client.close_session();
  client.disconnect();
  ensemble.stop(ensemble.leader());
  ensemble.serve();
  CHECK_FALSE(has_node(ensemble.leader(), "/ephemeral"));
  CHECK_FALSE(has_node(ensemble.leader(), "/lost"));
}

TEST_CASE("without a quorum, clients wait at most 2 s and at most a third of their session timeout") {
  Ensemble ensemble;
  Member& alone = ensemble.follower();
  Client short_session = alone.client(3'000);
  Client long_session = alone.client(20'000);
  ensemble.stop(ensemble.other_follower());
  ensemble.stop(ensemble.leader());
  ensemble.run();
  ensemble.pass(800);
  CHECK(short_session.heard() == Heard{});
  CHECK(alone.replica().throttled(short_session.connection()));
  ensemble.pass(200);
  CHECK(short_session.heard() == Heard{"closed"});
  SECTION("until the limit") {
    ensemble.pass(800);
    CHECK(long_session.heard() == Heard{});
    ensemble.pass(200);
  }
  SECTION("or until the server shuts down") {
    alone.replica().drain(ensemble.now());
    alone.step();
  }
  CHECK(long_session.heard() == Heard{"closed"});
  CHECK(failover_stats(alone).connections_closed == 2);
}

TEST_CASE("a server that catches up by a snapshot disconnects its clients") {
  Ensemble ensemble(3, 0, 0);
  Member& member = ensemble.follower();
  Client client = member.client();
  client.create("/a");
  ensemble.purge_logs();
  fail_after_commit(ensemble, member);
  REQUIRE(member.disk().base.has_value());
  CHECK(client.heard() == Heard{"closed"});
}

TEST_CASE("a follower that rejoins the same leader closes only connections with a write of the same epoch") {
  TestOptions options;
  const bool starts_next_epoch = GENERATE(false, true);
  if (starts_next_epoch) options.engine.last_counter = 10;
  Ensemble ensemble(options);
  Member& member = ensemble.follower();
  Client idle = member.client();
  Client in_doubt = member.client();
  Client other = ensemble.leader().client();
  in_doubt.create("/in-doubt");
  ensemble.pause(member);
  ensemble.reset_links(member);
  for (int i = 0; i < 10; ++i) other.create("/n" + std::to_string(i));
  ensemble.run();
  ensemble.resume(member);
  ensemble.serve();
  idle.create("/a");
  ensemble.pass(200);  // the counter may be exhausted again
  CHECK(in_doubt.heard() == Heard{starts_next_epoch ? "1 ok" : "closed"});
  CHECK(idle.heard() == Heard{"1 ok"});
  CHECK(has_node(member, "/in-doubt") == starts_next_epoch);
}

TEST_CASE("a write that a session left behind is not resubmitted after the session has moved") {
  Ensemble ensemble(7);
  Member& first = ensemble.server(1);
  Member& second = ensemble.server(2);
  Client left = first.client();
  left.create("/left-behind");
  ensemble.pause(first);
  ensemble.reset_links(first);
  if (GENERATE(false, true)) {
    ensemble.stop(ensemble.leader());
    ensemble.serve();
  }
  Client moved = second.come(again(left));
  SECTION("and written with the same xid") {
    moved.create("/later");
  }
  SECTION("and written with a later xid") {
    moved.send(OpCode::set_data, jute::encoded(client::SetDataRequest{"/", "later", -1}), 100);
  }
  SECTION("and only synced") {
    moved.sync("/");
  }
  ensemble.run();
  REQUIRE(moved.heard().size() == 2);
  REQUIRE(moved.replies().back().header.err == 0);
  ensemble.stop(ensemble.leader());
  ensemble.serve();
  ensemble.resume(first);
  ensemble.serve();
  CHECK(left.heard() == Heard{"closed"});
  CHECK_FALSE(has_node(ensemble.leader(), "/left-behind"));
  moved.create("/next");
  ensemble.run();
  CHECK(has_node(first, "/next"));
}

TEST_CASE("an idle connection whose session has written elsewhere does not survive a leader change") {
  Ensemble ensemble;
  Client left = ensemble.follower().client();
  Client moved = ensemble.other_follower().come(again(left));
  moved.send(OpCode::set_data, jute::encoded(client::SetDataRequest{"/", "later", -1}), 100);
  ensemble.run();
  REQUIRE(left.heard() == Heard{});
  ensemble.stop(ensemble.leader());
  ensemble.serve();
  CHECK(left.heard() == Heard{"closed"});
  CHECK(moved.heard() == Heard{"session", "100 ok"});
}

TEST_CASE("only the first sync after a reconnect adds a transaction") {
  Ensemble ensemble;
  Member& leader = ensemble.leader();
  const auto transactions_of_sync = [&](Client& client) {
    const Zxid before = leader.replica().state().last_applied();
    client.sync("/");
    ensemble.run();
    return leader.replica().state().last_applied().value - before.value;
  };
  Client client = ensemble.follower().client();
  CHECK(transactions_of_sync(client) == 0);
  Client moved = (GENERATE(false, true) ? leader : ensemble.other_follower()).come(again(client));
  CHECK(transactions_of_sync(moved) == 1);
  CHECK(transactions_of_sync(moved) == 0);
  CHECK(moved.heard() == Heard{"session", "1 ok", "2 ok"});
}

TEST_CASE("a local session and its upgrade survive a leader failure") {
  TestOptions options;
  options.local_sessions = options.upgrade_local_sessions = true;
  Ensemble ensemble(options);
  Member& member = GENERATE(false, true) ? ensemble.other_follower() : ensemble.follower();
  Client local = member.client();
  Client upgraded = member.client();
  local.create("/local");
  upgraded.create("/before");
  upgraded.create("/ephemeral", 1);
  ensemble.stop(ensemble.leader());
  ensemble.serve();
  local.exists("/ephemeral");
  CHECK(local.heard() == Heard{"1 ok", "2 ok"});
  CHECK(upgraded.heard() == Heard{"1 ok", "2 ok"});
  CHECK(member.replica().state().has_session(upgraded.session()));
  CHECK_FALSE(member.replica().state().has_session(local.session()));
}

TEST_CASE("without transparent failover, a leader failure disconnects every client") {
  TestOptions options;
  options.transparent_failover = false;
  Ensemble ensemble(options);
  Client client = ensemble.follower().client();
  ensemble.stop(ensemble.leader());
  ensemble.run();
  CHECK(client.heard() == Heard{"closed"});
}

TEST_CASE("a session of 6 s stays connected while a frozen leader is replaced") {
  Ensemble ensemble(3, 1);
  ensemble.detect_stalls();
  Client client = ensemble.server(GENERATE(1, 2, 4)).client(6'000);
  ensemble.pass(500);
  ensemble.pause(ensemble.leader());
  client.create("/a");
  ensemble.pass(1'500);
  CHECK(client.heard() == Heard{"1 ok"});
}

}  // namespace paddock::replica
