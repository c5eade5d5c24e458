#include "server/zab/membership/stored_configs.h"

#include <catch2/catch.hpp>
#include <string>

#include "protocol/membership/membership_lines.h"
#include "protocol/txn/txn.h"
#include "server/zab/identity/lineage.h"

namespace paddock::zab {
namespace {

// The data of server 1 in epoch 1.
struct DataWithConfigs {
  std::string node = "server.1=a:1:2\nserver.2=b:1:2\nversion=100000000";
  store::Recovered recovered;
  Lineage lineage{membership_of_one(ServerId{1}), ServerId{1}, true, {{1, 7, Zxid{}}}};

  void log_reconfig(const std::string& lines) {
    const Zxid zxid = Zxid::of(1, 1);
    const std::string text = lines + "\nversion=100000001";
    const txn::Txn reconfig{{1, 1, zxid.value, 0, static_cast<int32_t>(client::OpCode::reconfig)},
                            txn::SetDataTxn{"/zookeeper/config", text, -1},
                            {}};
    recovered.tail.push_back({{}, zxid, Bytes(txn::encode_txn(reconfig))});
  }
  bool yields_to(const std::string& files) {
    recovered.epochs.current = lineage.marks.back().epoch;
    recovered.lineage = encode_lineage(lineage);
    const StoredConfigs stored = examine_stored_configs(*parse_membership(files), node, recovered);
    CHECK(stored.foreign.has_value() != stored.overriding.has_value());
    return stored.foreign.has_value();
  }
};

}  // namespace

TEST_CASE("stored members yield to files with which they share no host and port") {
  DataWithConfigs data;
  CHECK(data.yields_to("server.1=x:1:2\nserver.2=y:1:2"));
  CHECK(data.yields_to("server.1=a:3:4\nserver.2=b:3:4"));
  CHECK_FALSE(data.yields_to("server.1=x:1:2\nserver.5=B:1:2"));
  data.node = "server.1=0.0.0.0:1:2\nserver.2=b:1:2\nversion=100000000";
  CHECK(data.yields_to("server.1=0.0.0.0:1:2\nserver.2=y:1:2"));
}

TEST_CASE("a single line replaces the stored members, but one for localhost only after a forced recovery") {
  DataWithConfigs data;
  CHECK(data.yields_to("server.1=x:1:2"));
  CHECK_FALSE(data.yields_to("server.1=localhost:1:2"));
  data.lineage.voters = Membership{};
  CHECK(data.yields_to("server.1=localhost:1:2"));
}

TEST_CASE("a logged change of all addresses survives a restart, unless a leader has ignored it") {
  DataWithConfigs data;
  data.log_reconfig("server.1=x:1:2\nserver.2=y:1:2");
  CHECK_FALSE(data.yields_to(data.node));
  data.lineage.marks.push_back({2, 8, Zxid::of(1, 1)});
  CHECK(data.yields_to(data.node));
}

TEST_CASE("a removed server keeps the stored members, and a copy of it does not") {
  DataWithConfigs data;
  data.node = "server.3=c:1:2\nserver.4=d:1:2\nversion=100000005";
  CHECK_FALSE(data.yields_to("server.1=a:1:2\nserver.2=b:1:2"));
  data.recovered.copied = true;
  CHECK(data.yields_to("server.1=x:1:2\nserver.2=y:1:2"));
}

}  // namespace paddock::zab
