#include "server/replica/core.h"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "client.h"
#include "fake_disk.h"
#include "protocol/client/freshness.h"
#include "protocol/jute/codec.h"
#include "protocol/membership/membership_lines.h"
#include "protocol/txn/txn.h"

namespace paddock::replica {
using namespace testing;

namespace {

ReplicaOptions options_of_three() {
  ReplicaOptions options;
  options.standalone = false;
  options.engine.follower_commit = true;
  options.engine.self = ServerId{1};
  for (const int64_t id : {1, 2, 3}) {
    zab::Member& member = options.engine.membership.members[ServerId{id}];
    member.id = ServerId{id};
    member.quorum = {{"host", 2888}};
    member.election = {{"host", 3888}};
  }
  return options;
}

// A server that hears of nobody: its sequence is what the test says.
struct Listener {
  Now now{Instant{}.plus_ms(1'000'000), WallTime{1'700'000'000'000}};
  Core replica{options_of_three(), std::make_unique<znode::State>(znode::Options{}), {}, Random(1), now};
  zookeeper::Service clients{{}, replica.sessions, Random(1), now};

  void hear(const zab::SequenceItem& item) { replica.process(item, now); }
  void commit(Zxid zxid, std::string_view path, std::optional<int64_t> digest = std::nullopt) {
    const txn::TxnHeader header{1, 1, zxid.value, 0, static_cast<int32_t>(client::OpCode::create)};
    const txn::CreateTxn create{path, "", {client::Acl{client::kPermAll, {"world", "anyone"}}}, false, -1};
    std::string txn = jute::encoded(header) + jute::encoded(create);
    if (digest) txn += jute::encoded(txn::TxnDigest{txn::kDigestVersion, *digest});
    hear(zab::Committed{zxid, Bytes(std::move(txn))});
  }
  bool has(std::string_view path) const { return replica.machine.state().tree().find(path) != znode::kNoNode; }
};

// The image of a state that holds `path`.
std::string image_with(std::string_view path) {
  Listener other;
  other.commit(Zxid::of(2, 1), path);
  return image_of(other.replica.machine.state());
}

}  // namespace

TEST_CASE("a state that is sent takes the old one's place when it is said, and not before") {
  Listener server;
  server.commit(Zxid::of(1, 1), "/old");
  const std::string image = image_with("/new");
  server.hear(zab::StateBegin{Zxid::of(2, 1)});
  server.hear(zab::StatePiece{Bytes(image.substr(0, 100)), false});
  server.hear(zab::StatePiece{Bytes(image.substr(100)), true});
  CHECK(server.has("/old"));
  server.hear(zab::StateReplaced{Zxid::of(2, 1)});
  CHECK_FALSE(server.has("/old"));
  CHECK(server.has("/new"));
  CHECK(server.replica.machine.state().last_applied() == Zxid::of(2, 1));
  server.commit(Zxid::of(2, 2), "/new/child");
  CHECK(server.has("/new/child"));
}

TEST_CASE("deltas: all of the old state before another begins, none meanwhile, then those of the new one") {
  Listener server;
  server.commit(Zxid::of(1, 1), "/old");
  CHECK(server.replica.machine.deltas().take().empty());
  server.hear(zab::StateBegin{Zxid::of(2, 1)});
  REQUIRE(server.replica.machine.deltas().take().size() == 1);

  SECTION("it comes") {
    server.hear(zab::StatePiece{Bytes(image_with("/new")), true});
    server.replica.machine.deltas().flush();
    CHECK(server.replica.machine.deltas().take().empty());
    server.hear(zab::StateReplaced{Zxid::of(2, 1)});
    server.commit(Zxid::of(2, 2), "/newer");
    server.replica.machine.deltas().flush();
    const std::vector<znode::Delta> deltas = server.replica.machine.deltas().take();
    REQUIRE(deltas.size() == 1);
    CHECK(deltas[0].applied == Zxid::of(2, 2));
    CHECK(deltas[0].checksum == server.replica.machine.state().checksum());
    for (const znode::Delta::Entry& entry : deltas[0].entries) CHECK(entry.key != "n/new");
  }
  SECTION("it does not come") {
    server.hear(zab::StatePiece{Bytes("\0\0"), false});
    server.hear(zab::StateAbandoned{});
    server.commit(Zxid::of(1, 2), "/older");
    server.replica.machine.deltas().flush();
    CHECK(server.replica.machine.deltas().take().size() == 1);
    CHECK(server.has("/old"));
  }
}

TEST_CASE("after a state that is none the rest of its stream is passed over") {
  Listener server;
  server.commit(Zxid::of(1, 1), "/old");
  server.hear(zab::StateBegin{Zxid::of(2, 1)});
  server.hear(zab::StatePiece{Bytes(std::string(64, '\xff')), false});
  server.hear(zab::StatePiece{Bytes(image_with("/new")), true});
  server.hear(zab::StateAbandoned{});
  CHECK(server.has("/old"));
}

TEST_CASE("digests count again once a server serves on a state that was sent") {
  Listener server;
  server.hear(zab::StateBegin{Zxid::of(2, 1)});
  server.hear(zab::StatePiece{Bytes(image_with("/new")), true});
  server.hear(zab::StateReplaced{Zxid::of(2, 1)});
  server.commit(Zxid::of(2, 2), "/a", 1);
  CHECK(server.replica.machine.state().digest_mismatches() == 0);
  server.hear(zab::Serving{zab::Role::following, Zxid::of(3, 0)});
  server.commit(Zxid::of(3, 1), "/b", 1);
  CHECK(server.replica.machine.state().digest_mismatches() == 1);
}

TEST_CASE("linearizable readers reconnect only if the next leader's syncs prove less than the last one's") {
  const bool next_proves_syncs = GENERATE(false, true);
  Listener server;
  server.hear(zab::Serving{zab::Role::following, Zxid::of(1, 0), true, ServerId{2}});
  const auto connect = [&](uint64_t id) {
    server.clients.client_connected(ConnectionId{id}, "127.0.0.1", server.now);
    const std::string request = jute::encoded(client::ConnectRequest{0, 0, 10'000, 0, {}, false});
    REQUIRE(server.clients.client_frame(ConnectionId{id}, request, server.now));
    const int64_t session = server.clients.connections().front().id.value == id
                                ? server.clients.connections().front().session.value
                                : server.clients.connections().back().session.value;
    const txn::TxnHeader header{session, 0, Zxid::of(1, id).value, 0,
                                static_cast<int32_t>(client::OpCode::create_session)};
    server.hear(zab::Committed{Zxid::of(1, id),
                               Bytes(jute::encoded(header) + jute::encoded(txn::CreateSessionTxn{10'000}))});
  };
  connect(1);
  connect(2);
  const std::string sync = header_only(1, static_cast<int32_t>(client::OpCode::sync)) + client::proof_question();
  REQUIRE(server.clients.client_frame(ConnectionId{2}, sync, server.now));
  server.hear(zab::StoppedServing{});
  server.hear(zab::Serving{zab::Role::following, Zxid::of(2, 0), next_proves_syncs, ServerId{3}});
  std::vector<ConnectionId> closed;
  for (const ClientOutput& output : server.clients.take_output(server.now).clients) {
    if (output.close) closed.push_back(output.connection);
  }
  CHECK(closed == (next_proves_syncs ? std::vector<ConnectionId>{} : std::vector{ConnectionId{2}}));
}

TEST_CASE("the configuration's node is the local one again when a state has come") {
  Listener server;
  const auto config = [&] {
    return server.replica.machine.state().tree().data(server.replica.machine.state().tree().find("/zookeeper/config")).str();
  };
  const std::string before = config();
  CHECK(before == server.replica.machine.membership().to_text());
  znode::State other({});
  other.set_config_node("server.9=elsewhere:1:2:participant\nversion=0", 0, WallTime{});
  server.hear(zab::StateBegin{Zxid::of(2, 1)});
  server.hear(zab::StatePiece{Bytes(image_of(other)), true});
  server.hear(zab::StateReplaced{Zxid::of(2, 1)});
  CHECK(config() == before);
}

TEST_CASE("the configuration's node keeps the order of lines that the leader wrote") {
  ReplicaOptions options = options_of_three();
  options.engine.reconfig_enabled = true;
  const Now now{Instant{}.plus_ms(1'000'000), WallTime{1'700'000'000'000}};
  Core replica{options, std::make_unique<znode::State>(znode::Options{}), {}, Random(1), now};
  const std::string written =
      "server.4=host:2894:3894:participant\nserver.1=host:2888:3888:participant\nversion=200000001";
  const txn::TxnHeader header{1, 1, Zxid::of(2, 1).value, 0, static_cast<int32_t>(client::OpCode::reconfig)};
  std::string txn = jute::encoded(header) + jute::encoded(txn::SetDataTxn{znode::kConfigNode, std::string_view(written), -1});
  zookeeper::Service clients{{}, replica.sessions, Random(1), now};
  replica.process(zab::Committed{Zxid::of(2, 1), Bytes(std::move(txn))}, now);
  replica.machine.set_membership(zab::parse_membership(written).value(), now.wall);
  CHECK(replica.machine.state().config_text() == written);
}

}  // namespace paddock::replica
