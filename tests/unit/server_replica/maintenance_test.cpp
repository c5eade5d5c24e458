// A server that is relieved of its clients, and a leader that hands over while they ask on.
#include "server/zookeeper/operators/maintenance.h"

#include <catch2/catch.hpp>

#include "ensemble.h"

namespace paddock::replica::testing {
namespace {

using client::MaintenanceReport;
using client::MaintenanceStage;
using client::MaintenanceTask;

MaintenanceReport ask(Ensemble& ensemble, Client& who, MaintenanceTask task, int64_t value = 0) {
  who.send(OpCode::maintain, jute::encoded(client::MaintenanceRequest{static_cast<int32_t>(task), value}));
  ensemble.run();
  return who.last<MaintenanceReport>();
}

MaintenanceStage stage_of(const MaintenanceReport& report) {
  return static_cast<MaintenanceStage>(report.stage);
}

// What a host does while clients are to go, for three seconds.
int let_go(Ensemble& ensemble, Member& member) {
  int gone = 0;
  for (int i = 0; i < 60 && member.replica().is_letting_go(); ++i) {
    ensemble.pass(50);
    for (const Departure& departure : member.replica().departures(member.now())) {
      member.replica().client_disconnected(departure.connection, member.now());
      member.replica().departed(departure);
      ++gone;
    }
    ensemble.run();
  }
  return gone;
}

client::ConnectRequest operators_request() {
  client::ConnectRequest request = new_session();
  request.protocol_version = client::kProtocolOfOperators;
  return request;
}

}  // namespace

TEST_CASE("a drained follower has let its clients go, and takes in operators alone") {
  Ensemble ensemble;
  Member& member = ensemble.follower();
  Client boss = member.client();
  member.client();
  member.client();
  ensemble.run();
  CHECK(stage_of(ask(ensemble, boss, MaintenanceTask::drain, 10'000)) == MaintenanceStage::asking);
  CHECK(stage_of(ask(ensemble, boss, MaintenanceTask::report)) == MaintenanceStage::letting_go);
  CHECK(let_go(ensemble, member) == 2);
  const MaintenanceReport report = ask(ensemble, boss, MaintenanceTask::report);
  CHECK(stage_of(report) == MaintenanceStage::drained);
  CHECK(report.let_go == 2);
  CHECK(report.cut_short == 0);
  CHECK_FALSE(member.connection().ask_session(new_session()));
  CHECK(member.connection().ask_session(operators_request()));
  CHECK(stage_of(ask(ensemble, boss, MaintenanceTask::undrain)) == MaintenanceStage::in_service);
  CHECK(member.connection().ask_session(new_session()));
}

TEST_CASE("a client that never pauses goes behind its last answer when the patience is over") {
  Ensemble ensemble;
  Member& member = ensemble.follower();
  Client boss = member.client();
  Client busy = member.client();
  ensemble.run();
  ask(ensemble, boss, MaintenanceTask::drain, 100);
  busy.create("/a");
  ensemble.pass(50);
  busy.create("/b");
  CHECK(member.replica().departures(member.now()).empty());
  CHECK_FALSE(member.replica().throttled(busy.connection()));
  member.replica().tick(member.now());
  ensemble.pass(100);
  busy.create("/c");
  CHECK(member.replica().departures(member.now()).empty());
  CHECK(member.replica().throttled(busy.connection()));
  ensemble.run();
  const auto departures = member.replica().departures(member.now());
  REQUIRE(departures.size() == 1);
  CHECK(departures[0].is_cut_short);
  CHECK(busy.heard() == Heard{"1 ok", "2 ok", "3 ok"});
}

TEST_CASE("a server that the others need is not drained, and it is said who is missing") {
  Ensemble ensemble;
  Member& member = ensemble.follower();
  Member& missing = ensemble.other_follower();
  Client boss = member.client();
  Client leaders_boss = ensemble.leader().client();
  ensemble.run();
  ensemble.stop(missing);
  ensemble.run();
  for (Client* client : {&boss, &leaders_boss}) {
    ask(ensemble, *client, MaintenanceTask::drain);
    const MaintenanceReport report = ask(ensemble, *client, MaintenanceTask::report);
    CHECK(stage_of(report) == MaintenanceStage::refused);
    CHECK(report.away.items == std::vector<int64_t>{missing.id().value});
  }
}

TEST_CASE("a second server is not drained where the first one is missing then") {
  Ensemble ensemble;
  Member& first = ensemble.follower();
  Member& second = ensemble.other_follower();
  Client of_first = first.client();
  Client of_second = second.client();
  ensemble.run();
  ask(ensemble, of_first, MaintenanceTask::drain);
  ask(ensemble, of_second, MaintenanceTask::drain);
  const MaintenanceReport report = ask(ensemble, of_second, MaintenanceTask::report);
  CHECK(stage_of(report) == MaintenanceStage::refused);
  CHECK(report.away.items == std::vector<int64_t>{first.id().value});
  ask(ensemble, of_first, MaintenanceTask::undrain);
  ask(ensemble, of_second, MaintenanceTask::drain);
  CHECK(stage_of(ask(ensemble, of_second, MaintenanceTask::report)) >= MaintenanceStage::letting_go);
}

TEST_CASE("a server that has its share turns whoever comes from another one away, once") {
  Ensemble ensemble;
  Member& member = ensemble.follower();
  Client boss = member.client();
  Client away = ensemble.leader().client();
  member.client();
  ensemble.run();
  ask(ensemble, boss, MaintenanceTask::cap, 1);
  CHECK_FALSE(member.connection().ask_session(again(away)));
  CHECK(member.connection().ask_session(new_session()));
  CHECK(member.connection().ask_session(again(away)));
  ask(ensemble, boss, MaintenanceTask::cap, 10);
  CHECK(member.connection().ask_session(again(away)));
}

TEST_CASE("clients are let go in the number that was asked for") {
  Ensemble ensemble;
  Member& member = ensemble.follower();
  Client boss = member.client();
  for (int i = 0; i < 5; ++i) member.client();
  ensemble.run();
  ask(ensemble, boss, MaintenanceTask::let_go, 2);
  CHECK(let_go(ensemble, member) == 2);
  const MaintenanceReport report = ask(ensemble, boss, MaintenanceTask::report);
  CHECK(report.clients == 3);
  CHECK(report.to_go == 0);
  CHECK(stage_of(report) == MaintenanceStage::in_service);
}

TEST_CASE("who lacks a right on the root drains nothing") {
  Ensemble ensemble;
  Member& member = ensemble.follower();
  Client client = member.client();
  ensemble.run();
  client::SetAclRequest read_only{"/", {client::Acl{client::kPermRead, {"world", "anyone"}}}, -1};
  client.send(OpCode::set_acl, jute::encoded(read_only));
  ensemble.run();
  client.heard();
  client.send(OpCode::maintain, jute::encoded(client::MaintenanceRequest{1, 0}));
  CHECK(client.heard() == Heard{"2 -102"});
  CHECK_FALSE(member.replica().is_letting_go());
}

TEST_CASE("the next leader knows who is drained, also where that one follows it first") {
  Ensemble ensemble;
  Member& first = ensemble.leader();
  Member& late = ensemble.follower();
  Client of_first = first.client();
  ensemble.run();
  ask(ensemble, of_first, MaintenanceTask::drain);
  ensemble.pause(late);
  let_go(ensemble, first);
  ensemble.pass(1500);
  ensemble.resume(late);
  ensemble.pass(1500);
  Member& next = ensemble.leader();
  REQUIRE(next.id() != first.id());
  Client of_next = next.client();
  ensemble.run();
  const MaintenanceReport report = ask(ensemble, of_next, MaintenanceTask::drain);
  CHECK(stage_of(report) == MaintenanceStage::refused);
  CHECK(report.away.items == std::vector<int64_t>{first.id().value});
}

TEST_CASE("the leader is drained when another server leads, and follows it") {
  Ensemble ensemble;
  Member& member = ensemble.leader();
  Client boss = member.client();
  ensemble.run();
  ask(ensemble, boss, MaintenanceTask::drain);
  let_go(ensemble, member);
  ensemble.pass(500);
  CHECK(member.mode() == "follower");
  CHECK(ensemble.leader().id() != member.id());
  CHECK(stage_of(ask(ensemble, boss, MaintenanceTask::report)) == MaintenanceStage::drained);
}

TEST_CASE("a leader hands over, and clients of all servers are answered what they have asked for meanwhile") {
  Ensemble ensemble;
  Member& old = ensemble.leader();
  std::vector<Client> clients = {old.client(), ensemble.follower().client(),
                                 ensemble.other_follower().client()};
  ensemble.run();
  for (Client& client : clients) client.exists("/3", true);
  for (Client& client : clients) client.heard();
  old.replica().engine().transfer_leadership();
  // On their way to the old leader, or held by it.
  for (size_t i = 0; i < clients.size(); ++i) {
    clients[i].create("/" + std::to_string(i + 1));
    clients[i].create("/q", 2);
    clients[i].sync("/");
  }
  ensemble.pass(500);
  CHECK(ensemble.leader().id() != old.id());
  for (Client& client : clients) {
    const Heard heard = client.heard();
    CHECK(std::ranges::count(heard, "created /3") == 1);
    CHECK(std::ranges::count(heard, "2 ok") == 1);
    CHECK(std::ranges::count(heard, "3 ok") == 1);
    CHECK(std::ranges::count(heard, "4 ok") == 1);
    CHECK(heard.size() == 4);
  }
  clients[0].children("/");
  CHECK(clients[0].last<client::GetChildrenResponse>().children.size() == 7);
}

TEST_CASE("after a leadership transfer, clients wait at most 5 s and a third of their session timeout") {
  Ensemble ensemble;
  Member& old = ensemble.leader();
  Member& member = ensemble.follower();
  Member& successor = ensemble.other_follower();
  Client short_session = member.client(9'000);
  Client long_session = member.client(20'000);
  for (int packets = 0; packets < 100 && member.mode() == "follower"; ++packets) {
    std::ignore = old.replica().engine().transfer_leadership_to(successor.id(), ensemble.now().monotonic);
    ensemble.run(1);
  }
  REQUIRE(member.mode() != "follower");
  ensemble.stop(successor);
  ensemble.stop(old);
  ensemble.pass(2'800);
  CHECK(short_session.heard() == Heard{});
  ensemble.pass(200);
  CHECK(short_session.heard() == Heard{"closed"});
  ensemble.pass(1'800);
  CHECK(long_session.heard() == Heard{});
  SECTION("and are disconnected if no leader is found") {
    ensemble.pass(200);
    CHECK(long_session.heard() == Heard{"closed"});
  }
  SECTION("and stay connected if one is") {
    ensemble.start(old);
    ensemble.serve();
    long_session.create("/a");
    ensemble.run();
    CHECK(long_session.heard() == Heard{"1 ok"});
  }
}

TEST_CASE("clients that wait for the next leader are let go when none comes") {
  Ensemble ensemble;
  Member& old = ensemble.leader();
  Member& member = ensemble.follower();
  Client client = member.client();
  ensemble.run();
  client.heard();
  old.replica().engine().transfer_leadership();
  Member& other = ensemble.other_follower();
  old.step();
  ensemble.run();
  ensemble.stop(other);
  ensemble.stop(old);
  ensemble.pass(3000);
  CHECK(client.heard() == Heard{"closed"});
}

}  // namespace paddock::replica::testing
