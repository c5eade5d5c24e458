// Rule "transactions fit". Service checks the predicted digest of every transaction that it applies.
#include "znode/writes/txn_size.h"

#include <fmt/format.h>

#include "protocol/base/random.h"
#include "service.h"

namespace paddock::znode::test {
namespace {

constexpr int32_t kEphemeralFlag = 1;

Options with_txn_limit(size_t bytes) {
  Options options;
  options.max_txn_bytes = bytes;
  return options;
}

bool last_is_bare(const Service& service) {
  return std::holds_alternative<txn::BareCloseSessionTxn>(service.last().body) && !service.last().digest;
}

Caller caller_with_long_names(Service& service, int count) {
  Caller caller = service.connect();
  for (int i = 0; i < count; ++i) caller.who.push_back({"digest", fmt::format("{:0100}:hash", i)});
  return caller;
}

}  // namespace

TEST_CASE("the size limit is what ZooKeeper accepts in a packet, less the id of INFORMANDACTIVATE") {
  CHECK(max_txn_bytes_for(0xfffff, 0xfffff) == 2097142);
  CHECK(max_txn_bytes_for(4096, 0) == 5112);
  CHECK(max_txn_bytes_for(INT32_MAX, INT32_MAX) == INT32_MAX - 8);
}

TEST_CASE("a closeSession lists its paths up to the size limit and omits them above it") {
  constexpr size_t kListedBytes = 32 + 4 + 10 * (4 + 100) + 12;
  const size_t limit = kListedBytes - GENERATE(size_t{0}, size_t{1});
  const bool are_outstanding = GENERATE(false, true);
  Service service(with_txn_limit(limit));
  const Caller owner = service.connect();
  const Caller watcher = service.connect();
  for (int i = 0; i < 10; ++i) service.submit(owner, create(fmt::format("/{:099}", i), "", kEphemeralFlag));
  if (!are_outstanding) service.settle();
  service.submit(owner, close_session());
  CHECK(last_is_bare(service) == (limit < kListedBytes));
  while (service.outstanding() > 1) service.apply_next();
  for (int i = 0; i < 10; ++i) service.read(watcher, look(OpCode::exists, fmt::format("/{:099}", i), true));
  service.settle();
  CHECK(service.state.tree().ephemeral_count() == 0);
  CHECK(service.events().size() == 10);
}

TEST_CASE("closeSessionTxn.enabled=false omits paths and digest from every closeSession") {
  Options options;
  options.close_session_lists_paths = false;
  Service service(options);
  const Caller owner = service.connect();
  service.write(owner, create("/lock", "", kEphemeralFlag));
  service.write(owner, close_session());
  CHECK(last_is_bare(service));
  CHECK_FALSE(service.has("/lock"));
}

TEST_CASE("requests after an outstanding closeSession get the same results with and without its paths") {
  Random random(GENERATE(range(uint64_t{1}, uint64_t{21})));
  Options bare;
  bare.close_session_lists_paths = false;
  Service with_paths;
  Service without_paths(bare);
  std::vector<Caller> callers;
  const auto connect = [&] { return with_paths.connect(), without_paths.connect(); };
  const auto submit = [&](const Caller& caller, const Request& request) {
    with_paths.submit(caller, request);
    without_paths.submit(caller, request);
  };
  const auto apply = [&](size_t left) {
    while (with_paths.outstanding() > left)
      REQUIRE(with_paths.apply_next().err == without_paths.apply_next().err);
  };
  const auto any_path = [&] { return fmt::format("/p{}/{}", random.below(2), random.below(20)); };
  callers.reserve(8);
  for (int i = 0; i < 8; ++i) callers.push_back(connect());
  const Caller other = connect();
  submit(other, create("/p0"));
  submit(other, create("/p1"));
  for (const Caller& owner : callers) {
    for (int i = 0; i < 30; ++i) submit(owner, create(any_path(), "", kEphemeralFlag));
    apply(random.below(4));
    if (random.one_in(2)) submit(other, set_data(any_path(), "changed"));
    if (random.one_in(2)) submit(other, remove(any_path()));
    submit(owner, close_session());
    if (random.one_in(3)) submit(owner, close_session());
    const std::string path = any_path();
    submit(other, multi({op_create(path), op_check("/missing")}));
    submit(other, set_data(path, "gone?"));
    submit(other, create(path));
    submit(other, remove(path));
    apply(random.below(8));
  }
  apply(0);
  CHECK(without_paths.state.tree().digest() == with_paths.state.tree().digest());
  CHECK(without_paths.state.tree().ephemeral_count() == 0);
}

TEST_CASE("a request whose transaction would be too large is refused and leaves no trace") {
  Service service(with_txn_limit(1000));
  const Caller caller = caller_with_long_names(service, 5);
  const Caller anonymous = service.connect();
  const AclView creator = list_for("auth", "");
  service.write(caller, create("/node"));
  service.submit(caller, create("/outstanding"));
  SECTION("an expanded ACL beside data") {
    service.submit(caller, create("/a", std::string(500, 'x'), 0, creator));
  }
  SECTION("an expanded ACL alone") {
    service.submit(caller_with_long_names(service, 20), set_acl("/node", creator));
  }
  SECTION("a multi of operations that each fit") {
    service.submit(caller, multi({op_create("/a", 0, OpCode::create, creator),
                                  op_create("/b", 0, OpCode::create, creator)}));
  }
  SECTION("a request that fits without the header and the digest") {
    service.submit(anonymous, set_data("/node", std::string(980, 'x')));
  }
  const auto* const failed_multi = std::get_if<txn::MultiTxn>(&service.last().body);
  const txn::TxnBody error =
      failed_multi != nullptr ? *txn::decode_sub_txn(failed_multi->txns.items.front()) : service.last().body;
  CHECK(error == txn::TxnBody(txn::ErrorTxn{static_cast<int32_t>(ErrorCode::bad_arguments)}));
  service.submit(caller, create("/a", "", 0, creator));
  CHECK(service.settle().back().err == ErrorCode::ok);
  CHECK(service.stat("/node").version == 0);
  CHECK(service.stat("/node").aversion == 0);
}

TEST_CASE("the expansion of auth entries stops at the size limit") {
  Service service(with_txn_limit(10'000));
  const Caller caller = caller_with_long_names(service, 50);
  AclView asked;
  for (int32_t perms = 0; perms < 1000; ++perms) asked.items.push_back({perms, {"auth", ""}});
  AclView expanded;
  CHECK(fix_up_acl(asked, caller.who, service.options, expanded) == ErrorCode::bad_arguments);
  CHECK(expanded.size() == 100);
}

}  // namespace paddock::znode::test
