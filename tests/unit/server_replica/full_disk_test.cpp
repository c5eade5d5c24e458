#include <catch2/catch.hpp>

#include <algorithm>

#include "ensemble.h"
#include "protocol/client/multi.h"

namespace paddock::replica::testing {
namespace {

bool accepts_growth(Ensemble& ensemble, Member& member) {
  Client client = member.client();
  client.create("/n", 2, std::string(5000, 'v'));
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

enum class Lack : uint8_t { disk, memory };

// An ensemble at its disk reserve or its memory limit, with the smallest budget of twice 1 MiB.
struct Shortage {
  explicit Shortage(Lack lack) : lack(lack) { set(true); }

  void set(bool is_short) {
    if (lack == Lack::memory) return server.replica().set_short_of_memory(is_short);
    set_disks_low(ensemble, {&ensemble.leader(), &ensemble.other_follower()}, is_short);
  }
  // Returns the first error of its operations.
  int32_t multi(Client& client, const std::vector<client::MultiOp>& ops) {
    std::string body;
    jute::Writer writer(body);
    client::encode_multi(writer, ops);
    client.send(OpCode::multi, body);
    REQUIRE(accepted(client) == 1);  // the C client needs the error in the body
    jute::Reader reader(client.replies().back().body);
    std::vector<client::MultiResult> results;
    REQUIRE(client::decode_multi_results(reader, results));
    REQUIRE(results.size() == ops.size());
    for (const client::MultiResult& result : results) {
      const auto* error = std::get_if<client::ErrorResponse>(&result.body);
      if (error != nullptr && error->err != 0) return error->err;
    }
    return 0;
  }
  void use_up_share(Client& client) {
    for (const int32_t flags : {kPersistentNode, kEphemeralNode}) {
      run_away(client, flags, 100);
      do {
        client.create("/" + std::to_string(++nodes), flags);
      } while (accepted(client) == 1);
    }
  }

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

  const Lack lack;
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
  client.set("/a", std::string(4097, 'v'));
  client.set("/a", std::string(4096, 'v'));
  client.get("/a");
  client.create("/member", kEphemeralNode, "data");
  client.create("/large", kEphemeralNode, std::string(5000, 'v'));
  client.create("/value", kPersistentNode, "data");
  client.create("/a", kPersistentNode, "data");
  client.remove("/a");
  client.close_session();
  ensemble.run();
  CHECK(client.heard() ==
        Heard{"1 ok", "2 -1", "3 ok", "4 ok", "5 ok", "6 -1", "7 ok", "8 -110", "9 ok", "10 ok", "closed"});
}

TEST_CASE("shortage: a lock can be taken any number of times, however it was released") {
  Shortage world(GENERATE(Lack::disk, Lack::memory));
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

TEST_CASE("shortage: runaway sessions get a bounded share, and leave room for the locks of others") {
  Shortage world(GENERATE(Lack::disk, Lack::memory));
  const int32_t flags = GENERATE(kPersistentNode, kEphemeralNode, kContainerNode);
  Client first = world.server.client();
  CHECK(world.run_away(first, flags, 400) == 83);
  CHECK(world.run_away(first, flags, 400) == 0);
  for (int session = 0; session < 60; ++session) {
    Client runaway = world.server.client();
    CHECK(world.run_away(runaway, flags, 50) < 50);
  }
  CHECK(world.server.replica().state().tree().data_bytes() < 1 << 20);
  Client client = world.server.client();
  for (int lock = 0; lock < 20; ++lock) CHECK(world.acquires(client));
}

TEST_CASE("shortage: a writer that keeps opening new sessions leaves room for the locks of others") {
  Shortage world(GENERATE(Lack::disk, Lack::memory));
  for (int session = 0; session < 300; ++session) {
    Client runaway = world.server.client();
    world.run_away(runaway, kPersistentNode, 2);
    runaway.close_session();
  }
  Client client = world.server.client();
  CHECK(world.run_away(client, kPersistentNode, 1) == 0);
  CHECK(world.server.replica().state().tree().data_bytes() < 1 << 20);
  CHECK(world.acquires(client));
  CHECK(world.run_away(client, kEphemeralNode, 50) == 50);
}

TEST_CASE("shortage: Hadoop's standby takes over beside a busy writer") {
  Shortage world(GENERATE(Lack::disk, Lack::memory));
  Client standby = world.server.client();
  world.set(false);
  standby.create("/ha");
  standby.create("/ha/crumb", kPersistentNode, std::string(60, '1'));
  REQUIRE(world.accepted(standby) == 2);
  world.set(true);
  Client busy = world.server.client();
  world.use_up_share(busy);
  standby.send(OpCode::set_acl, jute::encoded(client::SetAclRequest{"/ha", world.open_acl, -1}));
  standby.create("/ha/lock", kEphemeralNode, std::string(60, '2'));
  standby.set("/ha/crumb", std::string(61, '2'));
  standby.remove("/ha/crumb");
  CHECK(world.accepted(standby) == 4);
  standby.create("/ha/crumb", kPersistentNode, std::string(60, '1'));
  CHECK(world.accepted(standby) == 1);
}

TEST_CASE("shortage: without any budget, small writes that do not enlarge the tree and releases pass") {
  Shortage world(GENERATE(Lack::disk, Lack::memory));
  Client client = world.server.client();
  const std::string small(4096, 's');
  const std::string large(9000, 'l');
  const std::string_view shorter = std::string_view(large).substr(36);
  const client::Vector<client::Acl> own_acl{{31, {"ip", "127.0.0.1"}}};
  world.set(false);
  client.create("/small", kPersistentNode, small);
  client.create("/large", kPersistentNode, large);
  client.create("/hold-of-a-session");
  client.create_with_acl("/acl", own_acl);
  REQUIRE(world.accepted(client) == 4);
  world.set(true);
  world.use_up_share(client);

  for (char letter = 'a'; letter <= 'z'; ++letter) client.set("/small", std::string(4096, letter));
  client.send(OpCode::set_acl, jute::encoded(client::SetAclRequest{"/acl", own_acl, -1}));
  CHECK(world.accepted(client) == 27);
  client.create("/small");
  world.ensemble.run();
  CHECK(client.heard().back().ends_with(" -110"));
  const auto remove = [](const char* path) {
    return client::MultiOp{OpCode::remove, client::DeleteRequest{path, -1}};
  };
  const auto create = [&](const char* path, std::string_view value) {
    return client::MultiOp{OpCode::create, client::CreateRequest{path, value, world.open_acl, 0}};
  };
  const auto set = [](std::string_view value) {
    return client::MultiOp{OpCode::set_data, client::SetDataRequest{"/large", value, -1}};
  };
  CHECK(world.multi(client, {remove("/small"), create("/moved", small)}) == 0);
  CHECK(world.multi(client, {remove("/hold-of-a-session"), create("/result", small)}) == -1);
  CHECK(world.multi(client, {set(shorter)}) == -1);
  CHECK(world.multi(client, {remove("/hold-of-a-session"), set(large)}) == -1);
  CHECK(world.multi(client, {remove("/large"), create("/large", large)}) == -1);
  CHECK(world.multi(client, {create("/x", ""), remove("/x"), set(shorter)}) == -1);
  CHECK(world.multi(client, {remove("/hold-of-a-session"), set(shorter), create("/delay", "15000")}) == 0);
}

TEST_CASE("shortage: writes in flight neither get around the budget nor use up that of others") {
  Shortage world(GENERATE(Lack::disk, Lack::memory));
  Client client = world.server.client();
  const std::string value(4000, 'v');
  world.set(false);
  for (int node = 0; node < 300; ++node) client.create("/old" + std::to_string(node), kPersistentNode, value);
  REQUIRE(world.accepted(client) == 300);
  world.set(true);
  const int64_t bytes = world.server.replica().state().tree().data_bytes();
  for (int node = 0; node < 300; ++node) {
    client.set("/old" + std::to_string(node), "");
    client.set("/old" + std::to_string(node), value);
  }
  CHECK(world.accepted(client) == 600);
  std::string move;
  jute::Writer writer(move);
  client::encode_multi(
      writer, {{OpCode::remove, client::DeleteRequest{"/old299", -1}},
               {OpCode::create,
                client::CreateRequest{"/new", std::string_view(value).substr(100), world.open_acl, 2}}});
  for (int round = 0; round < 300; ++round) {
    client.send(OpCode::multi, move);
    client.create("/old299", kPersistentNode, value);
  }
  world.ensemble.run();
  CHECK(world.server.replica().state().tree().data_bytes() < bytes + 10'000);
  Client other = world.server.client();
  CHECK(world.acquires(other));
}

TEST_CASE("full disk: while replaced values are filling it, only the busy writer's overwrites are refused") {
  Shortage world(Lack::disk);
  Client busy = world.server.client();
  Client other = world.server.client();
  const std::string value(4000, 'v');
  const auto overwrite = [&](Client& client, int count) {
    for (int i = 0; i < count; ++i) client.set("/a", value);
    return world.accepted(client);
  };
  busy.create("/a", kPersistentNode, value);
  REQUIRE(world.accepted(busy) == 1);
  world.server.replica().set_disk_space(1 << 20, 3 << 20);
  CHECK(overwrite(busy, 300) < 100);
  CHECK(overwrite(other, 10) == 10);
  CHECK(world.acquires(other));
  world.server.replica().set_disk_space(3 << 20, 1 << 20);
  CHECK(overwrite(busy, 300) == 300);
}

TEST_CASE("full disk: a delete in the same multi does not exempt a busy writer's overwrites") {
  Shortage world(Lack::disk);
  Client busy = world.server.client();
  const std::string value(4000, 'v');
  busy.create("/a", kPersistentNode, value);
  for (int i = 0; i < 100; ++i) busy.create("/item" + std::to_string(i));
  REQUIRE(world.accepted(busy) == 101);
  world.server.replica().set_disk_space(1 << 20, 3 << 20);
  const auto consume = [&](int item, std::string_view written) {
    const std::string path = "/item" + std::to_string(item);
    return world.multi(busy, {{OpCode::remove, client::DeleteRequest{path, -1}},
                              {OpCode::set_data, client::SetDataRequest{"/a", written, -1}}});
  };
  int item = 0;
  while (item < 99 && consume(item, value) == 0) ++item;
  CHECK(item > 10);
  CHECK(item < 99);
  CHECK(consume(item, std::string_view(value).substr(36)) == 0);  // as in the release of a lock
}

}  // namespace paddock::replica::testing
