// What the replica adds to the rule "transactions fit": identities and restores.
#include <catch2/catch.hpp>

#include "protocol/txn/txn.h"
#include "server.h"

namespace paddock::replica {
using namespace testing;

namespace {

std::unique_ptr<znode::State> snapshot_with_node(size_t data_bytes, size_t acl_bytes) {
  auto state = std::make_unique<znode::State>(znode::Options{});
  const std::string data(data_bytes, 'd');
  const std::string id = std::string(acl_bytes, 'u') + ":hash";
  txn::Txn create;
  create.header = {0, 0, 1, 0, static_cast<int32_t>(OpCode::create)};
  create.body = txn::CreateTxn{"/large", data, {client::Acl{client::kPermAll, {"digest", id}}}, false, 1};
  state->apply(create);
  return state;
}

}  // namespace

TEST_CASE("a connection cannot prove more identities than a learner can forward") {
  Server server;
  server.tree_options.max_txn_bytes = 2000;
  Client alice = server.client();
  alice.auth("digest", std::string(1200, 'a') + ":secret");
  CHECK(alice.heard() == Heard{"-4 ok"});
  alice.auth("digest", std::string(1200, 'b') + ":secret");
  CHECK(alice.heard() == Heard{"-4 -115", "closed"});
}

TEST_CASE("a restore splits a node whose data and ACL do not fit into one transaction") {
  Server server;
  server.tree_options.max_txn_bytes = 2000;
  REQUIRE(server.replica().restore(snapshot_with_node(1500, 1500), Zxid{1}));
  server.step();
  server.persist();
  const znode::Tree& tree = server.replica().state().tree();
  const znode::NodeIndex node = tree.find("/large");
  REQUIRE(node != znode::kNoNode);
  CHECK(tree.data(node).size() == 1500);
  CHECK(tree.persisted(node).version == 0);
}

TEST_CASE("a restore with a node that cannot fit is refused before anything changes") {
  Server server;
  server.tree_options.max_txn_bytes = 2000;
  Client alice = server.client();
  REQUIRE(server.replica().restore(snapshot_with_node(10, 2500), Zxid{1}));
  server.step();
  server.persist();
  CHECK(server.replica().restore(snapshot_with_node(10, 2500), Zxid{1}));  // the first one is over
  alice.exists("/large");
  CHECK(alice.heard() == Heard{"1 -101"});
}

}  // namespace paddock::replica
