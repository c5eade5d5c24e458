// Ephemeral nodes whose session does not exist, as data of Apache ZooKeeper can hold them.
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "protocol/client/owner.h"
#include "protocol/txn/txn.h"
#include "server.h"

namespace paddock::replica {
using namespace testing;

namespace {

void log_inherited(Server& server, int64_t session, client::OpCode type, const txn::TxnBody& body) {
  store::Recovered& recovered = server.recovered;
  const Zxid zxid = Zxid::of(1, static_cast<uint32_t>(recovered.tail.size() + 1));
  const txn::TxnHeader header{session, 1, zxid.value, 0, static_cast<int32_t>(type)};
  recovered.tail.push_back({{}, zxid, Bytes(txn::encode_txn({header, body, std::nullopt}))});
  recovered.last_logged = zxid;
  recovered.epochs = {1, 1};
  recovered.empty = false;
}

// An owner of 0 makes it persistent.
void inherit_node(Server& server, std::string_view path, int64_t owner) {
  txn::CreateTxn create;
  create.path = path;
  create.acl = {client::Acl{client::kPermAll, {"world", "anyone"}}};
  create.ephemeral = owner != 0;
  create.parent_cversion = -1;
  log_inherited(server, owner, client::OpCode::create, create);
}

std::vector<int64_t> sessions_closed_by(const Server& server) {
  std::vector<int64_t> sessions;
  for (const store::Append& record : server.log()) {
    const txn::TxnHeader header = txn::decode_txn(record.txn.view())->header;
    if (header.type == static_cast<int32_t>(client::OpCode::close_session))
      sessions.push_back(header.session_id);
  }
  return sessions;
}

}  // namespace

TEST_CASE("a leader deletes the ephemeral nodes of missing sessions by transactions, before any client's") {
  constexpr int64_t kLive = 0x0100'00aa'0000'0001;
  constexpr int64_t kMissing = 0x0100'00aa'0000'0002;
  constexpr auto kMissingOfServer255 = static_cast<int64_t>(0xff00'1caa'0000'0003);
  Server server;
  log_inherited(server, kLive, client::OpCode::create_session, txn::CreateSessionTxn{10'000});
  inherit_node(server, "/live", kLive);
  inherit_node(server, "/a", kMissing);
  inherit_node(server, "/b", kMissing);
  inherit_node(server, "/c", kMissingOfServer255);
  Client alice = server.client();
  CHECK(sessions_closed_by(server) == std::vector{kMissingOfServer255, kMissing});
  for (const char* path : {"/a", "/b", "/c"}) alice.create(path);
  alice.exists("/live");
  server.persist();
  CHECK(alice.heard() == Heard{"1 ok", "2 ok", "3 ok", "4 ok"});
}

TEST_CASE("a leader keeps TTL nodes that it does not recognize, and ephemeral nodes with children") {
  Server server;
  inherit_node(server, "/ttl", client::ttl_owner(60'000));
  inherit_node(server, "/ttl-of-3.5.3", client::kContainerOwner | 60'000);
  inherit_node(server, "/parent", 7);
  inherit_node(server, "/parent/child", 0);
  server.client();
  CHECK(sessions_closed_by(server).empty());
}

}  // namespace paddock::replica
