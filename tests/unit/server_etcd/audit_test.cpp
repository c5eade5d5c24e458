#include "server/etcd/audit.h"

#include <catch2/catch.hpp>

namespace paddock::etcd {

TEST_CASE("the audit log has the writes that a transaction executed, with printable keys") {
  const Compare exists{.result = CompareResult::greater, .key = "absent"};
  const TxnRequest txn{
      {exists},
      {{PutRequest{"/not taken"}}},
      {{RangeRequest{"/read"}}, {PutRequest{"/a\nuser=root"}}, {DeleteRangeRequest{"b", "c"}}}};
  replica::AuditRecord about;
  about.user = "etcd:alice";
  const std::vector<replica::AuditRecord> records = audit_records(txn, about, Index(), end_of(1));
  REQUIRE(records.size() == 2);
  CHECK(records[0].operation == "etcdPut");
  CHECK(records[0].znode == "/paddock-etcd/a\\x0auser=root");
  CHECK(records[1].znode == "/paddock-etcd/b to c");
  CHECK(records[1].user == "etcd:alice");
}

}  // namespace paddock::etcd
