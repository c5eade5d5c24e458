#include <catch2/catch.hpp>

#include "ensemble.h"
#include "protocol/client/multi.h"

namespace paddock::replica::testing {
namespace {

bool accepts_growth(Ensemble& ensemble, Member& member) {
  Client client = member.client();
  client.create("/n", 2);
  ensemble.run();
  const Heard heard = client.heard();
  if (heard != Heard{"1 ok"}) REQUIRE(heard == Heard{"1 -127"});
  return heard == Heard{"1 ok"};
}

void set_disks_low(Ensemble& ensemble, std::initializer_list<Member*> members, bool is_low = true) {
  for (Member* member : members) member->replica().set_disk_low(is_low);
  ensemble.pass(100);
}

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

TEST_CASE("full disk: reads, deletes, sessions and small writes of the same size continue") {
  Ensemble ensemble;
  Client client = ensemble.follower().client();
  client.create("/a", 0, "12345");
  set_disks_low(ensemble, {&ensemble.leader(), &ensemble.other_follower()});
  client.set("/a", "123456");
  client.set("/a", "54321");
  client.get("/a");
  client.create("/lock", 1);
  client.create("/member", 1, "data");
  client.remove("/a");
  client.close_session();
  ensemble.run();
  CHECK(client.heard() ==
        Heard{"1 ok", "2 -127", "3 ok", "4 ok", "5 ok", "6 -127", "7 ok", "8 ok", "closed"});
}

TEST_CASE("full disk: bookkeeping is bounded, and a renewal passes even then") {
  Ensemble ensemble(1);
  Client client = ensemble.leader().client();
  client.create("/session", 0, "record");
  client.create("/receipt", 1, "9");
  set_disks_low(ensemble, {&ensemble.leader()});
  for (int i = 0; i < 400; ++i) {
    client.create("/" + std::string(3000, 'e'), 3);
    ensemble.run();
  }
  CHECK(client.heard().back() == "402 -127");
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
