#include <catch2/catch.hpp>

#include <algorithm>

#include "ensemble.h"
#include "protocol/client/multi.h"

namespace paddock::replica::testing {
namespace {

bool accepts_growth(Ensemble& ensemble, Member& member) {
  Client client = member.client();
  client.create("/n", 2, "value");
  ensemble.run();
  const Heard heard = client.heard();
  if (heard != Heard{"1 ok"}) REQUIRE(heard == Heard{"1 -1"});
  return heard == Heard{"1 ok"};
}

void set_disks_low(Ensemble& ensemble, std::initializer_list<Member*> members, bool is_low = true) {
  for (Member* member : members) member->replica().set_disk_low(is_low);
  ensemble.pass(100);
}

// The flags of a create.
constexpr int32_t kPersistentNode = 0;
constexpr int32_t kEphemeralNode = 1;
constexpr int32_t kContainerNode = 4;

// An ensemble at its reserve, with the smallest allowance of 1 MiB.
struct AtReserve {
  AtReserve() { set_disks_low(ensemble, {&ensemble.leader(), &ensemble.other_follower()}); }

  // The number of responses since the last call that were no refusal.
  int64_t accepted(Client& client) {
    ensemble.run();
    return std::ranges::count_if(client.heard(),
                                 [](const std::string& line) { return line.ends_with(" ok"); });
  }
  // Sends creates of about 3 KiB each without waiting.
  int64_t run_away(Client& client, int32_t flags, int count) {
    for (int i = 0; i < count; ++i) {
      const std::string path = "/" + std::to_string(++nodes) + std::string(3000, 'x');
      client.send(flags == kContainerNode ? OpCode::create_container : OpCode::create,
                  jute::encoded(client::CreateRequest{path, "", open_acl, flags}));
    }
    return accepted(client);
  }
  // The writes of a semaphore on a new path.
  bool acquires(Client& client) {
    const std::string path = "/lock" + std::to_string(++nodes);
    client.create(path);
    client.set(path, "3");
    client.send(OpCode::create_container,
                jute::encoded(client::CreateRequest{path + "/c", "", open_acl, kContainerNode}));
    client.create(path + "/c/holder", kEphemeralNode, std::string(200, 'i'));
    return accepted(client) == 4;
  }

  Ensemble ensemble;
  Member& server = ensemble.follower();
  const client::Vector<client::Acl> open_acl{{31, {"world", "anyone"}}};
  int nodes = 0;
};

}  // namespace

TEST_CASE("full disk: all servers refuse growth while the voters with room are no quorum") {
  Ensemble ensemble(3, 1);
  Member& first = GENERATE(true, false) ? ensemble.leader() : ensemble.follower();
  Member& second = ensemble.other_follower();
  set_disks_low(ensemble, {&first, &ensemble.server(4)});
  for (const int id : {1, 2, 3, 4}) CHECK(accepts_growth(ensemble, ensemble.server(id)));
  set_disks_low(ensemble, {&second});
  for (const int id : {1, 2, 3, 4}) CHECK_FALSE(accepts_growth(ensemble, ensemble.server(id)));
  set_disks_low(ensemble, {&second}, false);
  for (const int id : {1, 2, 3, 4}) CHECK(accepts_growth(ensemble, ensemble.server(id)));
}

TEST_CASE("full disk: a voter that is down has no room, also under the next leader") {
  Ensemble ensemble;
  Member& leader = ensemble.leader();
  Member& with_room = ensemble.other_follower();
  set_disks_low(ensemble, {&ensemble.follower()});
  ensemble.stop(leader);
  ensemble.pass(2000);
  CHECK_FALSE(accepts_growth(ensemble, with_room));
  ensemble.start(leader);
  ensemble.pass(2000);
  CHECK(accepts_growth(ensemble, with_room));
}

TEST_CASE("full disk: reads, deletes, sessions and small writes continue") {
  Ensemble ensemble;
  Client client = ensemble.follower().client();
  client.create("/a", 0, "12345");
  set_disks_low(ensemble, {&ensemble.leader(), &ensemble.other_follower()});
  client.set("/a", std::string(33, 'v'));
  client.set("/a", "123456");
  client.get("/a");
  client.create("/member", kEphemeralNode, "data");
  client.create("/large", kEphemeralNode, std::string(5000, 'v'));
  client.create("/value", kPersistentNode, "data");
  client.create("/a", kPersistentNode, "data");
  client.remove("/a");
  client.close_session();
  ensemble.run();
  CHECK(client.heard() ==
        Heard{"1 ok", "2 -1", "3 ok", "4 ok", "5 ok", "6 -1", "7 -1", "8 -110", "9 ok", "10 ok", "closed"});
}

TEST_CASE("full disk: a lock can be taken any number of times, however it was released") {
  AtReserve world;
  const std::string identifier(3000, 'i');
  Client client = world.server.client();
  Client other = world.ensemble.leader().client();
  for (int round = 0; round < 400; ++round) {
    client.create("/lock", kEphemeralNode, identifier);
    client.create("/missing/lock", kEphemeralNode, identifier);
    REQUIRE(world.accepted(client) == 1);
    client.set("/lock", identifier + "more");
    REQUIRE(world.accepted(client) == 1);
    Client& releaser = round % 2 == 0 ? client : other;
    releaser.remove("/lock");
    REQUIRE(world.accepted(releaser) == 1);

    Client passing = world.server.client();
    passing.create("/lock", kEphemeralNode, identifier);
    passing.close_session();
    REQUIRE(world.accepted(passing) == 2);
  }
}

TEST_CASE("full disk: runaway sessions get a bounded share, and leave room for the locks of others") {
  AtReserve world;
  const int32_t flags = GENERATE(kPersistentNode, kEphemeralNode, kContainerNode);
  Client first = world.server.client();
  CHECK(world.run_away(first, flags, 400) == 82);
  CHECK(world.run_away(first, flags, 400) <= 1);  // a write in flight counts with its whole record
  for (int session = 0; session < 60; ++session) {
    Client runaway = world.server.client();
    CHECK(world.run_away(runaway, flags, 50) < 50);
  }
  CHECK(world.server.replica().state().tree().data_bytes() < 1 << 20);
  Client client = world.server.client();
  for (int lock = 0; lock < 20; ++lock) CHECK(world.acquires(client));
}

TEST_CASE("full disk: persistent nodes of any number of sessions take nothing from ephemeral ones") {
  AtReserve world;
  for (int session = 0; session < 300; ++session) {
    Client runaway = world.server.client();
    world.run_away(runaway, kPersistentNode, 2);
    runaway.close_session();
  }
  Client client = world.server.client();
  CHECK(world.run_away(client, kPersistentNode, 1) == 0);
  CHECK(world.server.replica().state().tree().data_bytes() < 1 << 20);
  CHECK(world.run_away(client, kEphemeralNode, 50) == 50);
}

TEST_CASE("full disk: a multi that trades a lock's node for lasting data fails at that operation") {
  AtReserve world;
  Client client = world.server.client();
  client.create("/lock", kEphemeralNode, std::string(3000, 'i'));
  REQUIRE(world.accepted(client) == 1);
  const std::string value(2000, 'v');
  std::string multi;
  jute::Writer writer(multi);
  client::encode_multi(writer, {{OpCode::remove, client::DeleteRequest{"/lock", -1}},
                                {OpCode::create, client::CreateRequest{"/data", value, world.open_acl, 0}}});
  client.send(OpCode::multi, multi);
  world.ensemble.run();
  // The C client needs a result for each operation.
  const Reply& reply = client.replies().back();
  CHECK(reply.header.err == 0);
  jute::Reader reader(reply.body);
  std::vector<client::MultiResult> results;
  REQUIRE(client::decode_multi_results(reader, results));
  CHECK(results == std::vector<client::MultiResult>{{OpCode::error, client::ErrorResponse{0}},
                                                    {OpCode::error, client::ErrorResponse{-1}}});
}

TEST_CASE("full disk: a renewal passes after the session's share is used up") {
  Ensemble ensemble(1);
  Client client = ensemble.leader().client();
  client.create("/session", 0, "record");
  client.create("/receipt", 1, "9");
  set_disks_low(ensemble, {&ensemble.leader()});
  for (int i = 0; i < 400; ++i) {
    client.create("/" + std::string(3000, 'e'), 3);
    ensemble.run();
  }
  CHECK(client.heard().back() == "402 -1");
  CHECK(ensemble.leader().replica().state().tree().data_bytes() < 1 << 20);
  std::string multi;
  jute::Writer writer(multi);
  client::encode_multi(writer, {{OpCode::set_data, client::SetDataRequest{"/session", "record", -1}},
                                {OpCode::set_data, client::SetDataRequest{"/receipt", "10", -1}}});
  client.send(OpCode::multi, multi);
  ensemble.run();
  CHECK(client.heard() == Heard{"403 ok"});
}

}  // namespace paddock::replica::testing
