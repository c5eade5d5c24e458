// Clients of observers that follow a follower: what they ask goes through two servers, and comes back.
#include "server/replica/learner/observer_requests.h"

#include <catch2/catch.hpp>

#include "ensemble.h"
#include "protocol/jute/codec.h"
#include "protocol/quorum/records.h"

namespace paddock::replica {
using namespace testing;

namespace {

TestOptions with_masters() {
  TestOptions options;
  options.engine.observer_master_port = 2191;
  return options;
}

// Servers 1 to 3 and the observers 4 and 5, each of which follows a follower.
class Masters : public Ensemble {
 public:
  Masters() : Ensemble(with_masters(), 3, 2) {
    REQUIRE(master_of(4).mode() == "follower");
    REQUIRE(master_of(5).mode() == "follower");
  }
  Member& master_of(int64_t observer) {
    return server(server(observer).replica().engine().status().observer_master()->value);
  }
};

}  // namespace

TEST_CASE("writes, reads and syncs of an observer's clients and of its master's keep each client's order") {
  Masters ensemble;
  Client a = ensemble.server(4).client();
  Client b = ensemble.master_of(4).client();
  a.create("/a");
  a.sync("/a");
  b.sync("/a");
  a.set("/a", "1");
  a.sync("/a");
  b.create("/b");
  b.sync("/b");
  a.get("/a");
  b.get("/b");
  ensemble.run();
  CHECK(a.heard() == Heard{"1 ok", "2 ok", "3 ok", "4 ok", "5 ok"});
  CHECK(b.heard() == Heard{"1 ok", "2 ok", "3 ok", "4 ok"});
  CHECK(ensemble.server(4).checksum() == ensemble.leader().checksum());
}

TEST_CASE("behind a sync an observer has what others wrote before it was asked for") {
  Masters ensemble;
  Client writer = ensemble.leader().client();
  Client reader = ensemble.server(4).client();
  writer.create("/late");
  reader.sync("/");
  reader.exists("/late");
  ensemble.run();
  CHECK(reader.heard() == Heard{"1 ok", "2 ok"});
}

TEST_CASE("a session of an observer lives while its client calls, and ends with it") {
  Masters ensemble;
  Client owner = ensemble.server(4).client(4'000);
  Client witness = ensemble.leader().client(40'000);
  owner.create("/e", 1);
  ensemble.run();
  witness.exists("/e", true);
  for (int i = 0; i < 5; ++i) {
    ensemble.pass(2'000);
    owner.ping();
  }
  CHECK(witness.heard() == Heard{"1 ok"});
  ensemble.pass(8'000);
  CHECK(witness.heard() == Heard{"deleted /e"});
}

TEST_CASE("a session moves from one observer to another and to the master, and a dead one to nobody") {
  Masters ensemble;
  Client first = ensemble.server(4).client();
  first.create("/e", 1);
  ensemble.run();
  const client::ConnectRequest request = again(first);
  first.disconnect();
  Client second = ensemble.server(5).come(request);
  CHECK(second.heard() == Heard{"session"});
  second.set("/e", "x");
  ensemble.run();
  CHECK(second.heard() == Heard{"1 ok"});
  second.disconnect();
  Client third = ensemble.master_of(4).come(request);
  CHECK(third.heard() == Heard{"session"});
  third.close_session();
  ensemble.run();
  CHECK(third.heard() == Heard{"1 ok", "closed"});
  Client fourth = ensemble.server(4).come(request);
  CHECK(fourth.heard() == Heard{"refused", "closed"});
}

TEST_CASE("a write from a session's previous server is refused, also among a master and its observer") {
  Masters ensemble;
  const bool starts_at_observer = GENERATE(false, true);
  Member& previous = starts_at_observer ? ensemble.server(4) : ensemble.master_of(4);
  Member& next = starts_at_observer ? ensemble.master_of(4) : ensemble.server(4);
  Client left = previous.client();
  Client moved = next.come(again(left));
  REQUIRE(moved.heard() == Heard{"session"});
  left.create("/left-behind");
  moved.create("/later");
  ensemble.run();
  CHECK(moved.heard() == Heard{"1 ok"});
  CHECK(ensemble.leader().replica().state().tree().find("/left-behind") == znode::kNoNode);
}

TEST_CASE("after a leader change, a master still refuses a write from a session's previous observer") {
  Ensemble ensemble(with_masters(), 2, 2);  // both observers learn from the only follower
  Client left = ensemble.server(3).client();
  Client moved = ensemble.server(4).come(again(left));
  REQUIRE(moved.heard() == Heard{"session"});
  Member& leader = ensemble.leader();
  ensemble.stop(leader);
  ensemble.start(leader);
  ensemble.serve();
  // The xid continues those of the session, so no claim closes the previous connection.
  moved.send(OpCode::set_data, jute::encoded(client::SetDataRequest{"/", "later", -1}), 100);
  ensemble.pass(1'000);  // the response waits until the new leader has confirmed the session
  REQUIRE(moved.heard() == Heard{"100 ok"});
  REQUIRE(left.heard().empty());
  left.create("/left-behind");
  ensemble.run();
  CHECK(left.heard() == Heard{"closed"});
  CHECK(ensemble.leader().replica().state().tree().find("/left-behind") == znode::kNoNode);
}

TEST_CASE("an answer to an observer that has gone is nobody's") {
  Masters ensemble;
  Member& master = ensemble.master_of(4);
  Client own = master.client();
  Client a = ensemble.server(4).client();
  a.sync("/");
  ensemble.server(4).step();
  ensemble.stop(ensemble.server(4));
  own.sync("/");
  ensemble.run();
  CHECK(own.heard() == Heard{"1 ok"});
}

TEST_CASE("what no leader could read ends the observer's link, and not its master's") {
  Masters ensemble;
  Member& observer = ensemble.server(4);
  Member& master = ensemble.master_of(4);
  Client witness = master.client();
  Client own = observer.client();
  const auto bad = [&](quorum::PacketType type, std::string data) {
    observer.replica().engine().send_to_leader(type, Zxid{-1}, Bytes(std::move(data)), Bytes());
    ensemble.run();
    CHECK(own.heard() == Heard{"closed"});
  };
  SECTION("a request without a head") {
    bad(quorum::PacketType::request, "short");
  }
  SECTION("a request of which leaders make no transaction") {
    const quorum::ForwardedHead head{1, 1, static_cast<int32_t>(OpCode::create)};
    bad(quorum::PacketType::request, jute::encoded(head) + "nonsense");
  }
  SECTION("a session without its time") {
    bad(quorum::PacketType::revalidate, "1234");
  }
  SECTION("half a touch") {
    bad(quorum::PacketType::ping, "123456789");
  }
  CHECK(master.mode() == "follower");
  witness.create("/after");
  ensemble.run();
  CHECK(witness.heard() == Heard{"1 ok"});
  ensemble.serve();
}

TEST_CASE("a master tells how many observers it has, and an observer whom it follows") {
  Masters ensemble;
  Member& master = ensemble.master_of(4);
  const int64_t observers = 1 + (&ensemble.master_of(5) == &master);
  CHECK(master.replica().status(ensemble.now()).synced_observers == observers);
  CHECK(ensemble.server(4).replica().status(ensemble.now()).observer_master == master.id().value);
  CHECK_FALSE(ensemble.leader().replica().status(ensemble.now()).synced_observers.has_value());
}

TEST_CASE("an observer that loses its follower while the leader stays closes all connections") {
  Masters ensemble;
  Client idle = ensemble.server(4).client();
  ensemble.stop(ensemble.master_of(4));
  ensemble.serve();
  CHECK(idle.heard() == Heard{"closed"});
}

TEST_CASE("an observer of a follower does not resubmit a write after a failover") {
  Masters ensemble;
  Client writer = ensemble.server(4).client();
  writer.create("/in-doubt");
  ensemble.stop(ensemble.leader());
  ensemble.serve();
  CHECK(writer.heard() == Heard{"closed"});
  CHECK(ensemble.leader().replica().state().tree().find("/in-doubt") == znode::kNoNode);
}

}  // namespace paddock::replica
