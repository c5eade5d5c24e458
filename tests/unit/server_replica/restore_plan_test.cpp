// Random trees become each other, and are then the same in all that a restore promises.
#include "server/replica/restore/restore_plan.h"

#include <catch2/catch.hpp>
#include <memory>

#include "protocol/base/random.h"
#include "protocol/jute/codec.h"
#include "znode/quotas/quota.h"
#include "znode/reserved.h"
#include "znode/quotas/quota_registry.h"

namespace paddock::replica {
namespace {

using client::OpCode;

znode::Options options() {
  znode::Options options;
  options.extended_types = true;
  return options;
}

// A tree under transactions, as clients and the leader make them.
class Grove {
 public:
  explicit Grove(uint64_t seed, uint32_t epoch = 1) : random_(seed), zxid_(Zxid::of(epoch, 0)) {}

  znode::State& state() { return state_; }
  void apply(OpCode type, int64_t time_ms, const txn::TxnBody& body, int64_t session = 0) {
    const std::string bytes = txn::encode_body(body);
    apply(type, time_ms, bytes, session);
  }
  void apply(OpCode type, int64_t time_ms, const std::string& record, int64_t session) {
    zxid_ = zxid_.next();
    const txn::TxnHeader header{session, 0, zxid_.value, time_ms, static_cast<int32_t>(type)};
    const std::string bytes = jute::encoded(header) + record;
    state_.apply(*txn::decode_txn(bytes));
  }

  void grow(int steps) {
    for (int i = 0; i < steps; ++i) change(1'000'000 + i);
  }
  // Of all that lasts, in the order of the paths.
  std::vector<RestoreChange> become(const znode::State& wanted) {
    std::vector<RestoreChange> all;
    RestorePlan plan(wanted, state_);
    for (auto some = plan.next(7, 1000); !some.empty(); some = plan.next(7, 1000)) {
      for (const RestoreChange& change : some) apply(change.type, change.time_ms, change.record, 77);
      all.insert(all.end(), some.begin(), some.end());
    }
    return all;
  }

 private:
  std::string name() { return std::string(1, static_cast<char>('a' + random_.below(4))); }
  std::string path() {
    std::string path = "/" + name();
    while (random_.one_in(2)) path += "/" + name();
    return path;
  }
  txn::Vector<client::Acl> acl() {
    static const std::string ids[] = {"u:1", "u:2"};
    if (random_.one_in(2)) return {client::Acl{client::kPermAll, {"world", "anyone"}}};
    return {client::Acl{client::kPermRead, {"digest", ids[random_.below(2)]}}};
  }
  bool has_children(const std::string& path) {
    const znode::NodeIndex node = state_.tree().find(path);
    return node != znode::kNoNode && state_.tree().child_count(node) > 0;
  }
  bool is_ephemeral(std::string_view path) {
    const znode::NodeIndex node = state_.tree().find(path);
    return node != znode::kNoNode && state_.tree().kind(node) == znode::NodeKind::ephemeral;
  }

  void change(int64_t time_ms) {
    const std::string at = path();
    const std::string data(random_.below(30), 'd');
    const auto version = static_cast<int32_t>(random_.below(5));
    const bool may_be_there = !is_ephemeral(at.substr(0, at.rfind('/')));
    switch (random_.below(8)) {
      case 0:
        if (!has_children(at)) apply(OpCode::remove, time_ms, txn::DeleteTxn{at});
        break;
      case 1:
        apply(OpCode::set_data, time_ms, txn::SetDataTxn{at, data, version});
        break;
      case 2:
        apply(OpCode::set_acl, time_ms, txn::SetAclTxn{at, acl(), version});
        break;
      case 3:
        if (may_be_there)
          apply(OpCode::create_container, time_ms, txn::CreateContainerTxn{at, data, acl(), -1});
        break;
      case 4:
        if (may_be_there) apply(OpCode::create_ttl, time_ms, txn::CreateTtlTxn{at, data, acl(), -1, 5000});
        break;
      case 5:
        if (may_be_there) apply(OpCode::create, time_ms, txn::CreateTxn{at, data, acl(), true, -1}, 5);
        break;
      default:
        if (may_be_there) apply(OpCode::create, time_ms, txn::CreateTxn{at, {}, acl(), false, -1});
    }
  }

  Random random_;
  Zxid zxid_;
  znode::State state_{options()};
};

RestorePlan::Verdict verdict_on(const znode::State& wanted, const znode::State& live) {
  RestorePlan plan(wanted, live);
  for (;;) {
    const auto verdict = plan.compare(3);
    if (verdict != RestorePlan::Verdict::open) return verdict;
  }
}

}  // namespace

TEST_CASE("any tree becomes any other one, but for ephemerals and zxids") {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    INFO("seed " << seed);
    Grove wanted(seed);
    Grove live(seed + 1000, 2);
    wanted.grow(static_cast<int>(seed % 60));
    live.grow(static_cast<int>(seed * 7 % 60));
    live.become(wanted.state());
    REQUIRE(verdict_on(wanted.state(), live.state()) == RestorePlan::Verdict::same);
    CHECK(live.state().tree().ephemeral_count() == 0);
    CHECK(live.state().tree().digest() != 0);
    // Whoever is restored from what was restored changes nothing.
    CHECK(verdict_on(live.state(), live.state()) == RestorePlan::Verdict::same);
  }
}

TEST_CASE("the reserved root gets its new data first, and is never deleted") {
  const bool is_wanted = GENERATE(true, false);
  const bool is_live = GENERATE(true, false);
  const auto reserve = [](Grove& grove, const std::string& child) {
    for (const std::string& path : {std::string(znode::kReservedRoot), "/paddock-etcd/" + child})
      grove.apply(OpCode::create, 5, txn::CreateTxn{path, "old", znode::reserved_acl(), false, -1});
  };
  Grove wanted(1);
  Grove live(2, 2);
  wanted.grow(20);
  live.grow(20);
  if (is_wanted) reserve(wanted, "saved");
  if (is_live) reserve(live, "later");

  const znode::Tree& tree = live.state().tree();
  const auto root_data = [&] {
    const znode::NodeIndex root = znode::find_reserved_root(tree, live.state().acls());
    return root == znode::kNoNode ? "missing" : tree.data(root).str();
  };
  RestorePlan plan(wanted.state(), live.state(), "raised");
  for (auto some = plan.next(3, 1000); !some.empty(); some = plan.next(3, 1000)) {
    for (const RestoreChange& change : some) {
      live.apply(change.type, change.time_ms, change.record, 77);
      if (is_live || root_data() != "missing") REQUIRE(root_data() == "raised");
    }
    // The next restore must not leave a subtree alone that is neither the old one nor the new one.
    if (is_wanted && is_live && tree.find("/paddock-etcd/saved") == znode::kNoNode)
      REQUIRE(has_partial_reserved_subtree(live.state()));
  }
  CHECK_FALSE(has_partial_reserved_subtree(live.state()));
  CHECK(root_data() == (is_wanted || is_live ? "raised" : "missing"));
  CHECK((tree.find("/paddock-etcd/saved") != znode::kNoNode) == is_wanted);
  CHECK(tree.find("/paddock-etcd/later") == znode::kNoNode);
}

TEST_CASE("each difference that a client can see is one") {
  Grove wanted(1);
  Grove live(2, 2);
  const client::Acl open{client::kPermAll, {"world", "anyone"}};
  wanted.apply(OpCode::create, 5, txn::CreateTxn{"/a", "data", {open}, false, -1});
  wanted.apply(OpCode::create, 5, txn::CreateTxn{"/a/b", "", {open}, false, -1});
  live.become(wanted.state());
  REQUIRE(verdict_on(wanted.state(), live.state()) == RestorePlan::Verdict::same);
  SECTION("data") {
    live.apply(OpCode::set_data, 5, txn::SetDataTxn{"/a", "other", 0});
  }
  SECTION("null instead of empty data") {
    live.apply(OpCode::set_data, 5, txn::SetDataTxn{"/a/b", {}, 0});
  }
  SECTION("a version") {
    live.apply(OpCode::set_data, 5, txn::SetDataTxn{"/a", "data", 1});
  }
  SECTION("a time") {
    live.apply(OpCode::set_data, 6, txn::SetDataTxn{"/a", "data", 0});
  }
  SECTION("an ACL") {
    live.apply(OpCode::set_acl, 5, txn::SetAclTxn{"/a", {client::Acl{1, {"world", "anyone"}}}, 0});
  }
  SECTION("a node that is too much") {
    live.apply(OpCode::create, 5, txn::CreateTxn{"/z", "", {open}, false, 0});
  }
  SECTION("a node that is missing") {
    live.apply(OpCode::remove, 5, txn::DeleteTxn{"/a/b"});
  }
  SECTION("the root's data") {
    live.apply(OpCode::set_data, 5, txn::SetDataTxn{"/", "x", 1});
  }
  SECTION("the number of the next sequential node") {
    live.apply(OpCode::create, 5, txn::CreateTxn{"/a/c", "", {open}, false, -1});
    live.apply(OpCode::remove, 5, txn::DeleteTxn{"/a/c"});
  }
  CHECK(verdict_on(wanted.state(), live.state()) == RestorePlan::Verdict::different);
  live.become(wanted.state());
  CHECK(verdict_on(wanted.state(), live.state()) == RestorePlan::Verdict::same);
}

TEST_CASE("numbers of sequential nodes are never given twice") {
  Grove wanted(1);
  Grove live(2, 2);
  const client::Acl open{client::kPermAll, {"world", "anyone"}};
  wanted.apply(OpCode::create, 5, txn::CreateTxn{"/queue", "", {open}, false, -1});
  wanted.apply(OpCode::create, 5, txn::CreateTxn{"/queue/n", "", {open}, false, 41});
  wanted.apply(OpCode::remove, 5, txn::DeleteTxn{"/queue/n"});
  live.become(wanted.state());
  const znode::Tree& tree = live.state().tree();
  CHECK(tree.persisted(tree.find("/queue")).cversion == 41);
  CHECK(tree.child_count(tree.find("/queue")) == 0);
}

TEST_CASE("quotas count what is there, once") {
  Grove wanted(1);
  Grove live(2, 2);
  const client::Acl open{client::kPermAll, {"world", "anyone"}};
  const auto create = [&](std::string_view path, std::string_view data) {
    wanted.apply(OpCode::create, 5, txn::CreateTxn{path, data, {open}, false, -1});
  };
  create("/a", "four");
  create("/a/b", "12");
  create("/zookeeper/quota/a", "");
  create("/zookeeper/quota/a/zookeeper_limits", "count=3,bytes=100");
  create("/zookeeper/quota/a/zookeeper_stats", "");
  create("/a/c", "1");
  live.become(wanted.state());
  const znode::Tree& tree = live.state().tree();
  const auto stats =
      znode::QuotaText::parse(tree.data(tree.find("/zookeeper/quota/a/zookeeper_stats")).view());
  CHECK(stats.count == 3);
  CHECK(stats.bytes == 7);
  CHECK(live.state().quotas().prefix_of("/a/b") == "/a");
  CHECK(verdict_on(wanted.state(), live.state()) == RestorePlan::Verdict::same);
}

TEST_CASE("what the servers are now stays") {
  Grove wanted(1);
  Grove live(2, 2);
  wanted.state().set_config_node("server.1=old:1:2", 1, {});
  live.state().set_config_node("server.1=new:1:2", 2, {});
  live.become(wanted.state());
  CHECK(live.state().config_text() == "server.1=new:1:2");
  CHECK(verdict_on(wanted.state(), live.state()) == RestorePlan::Verdict::same);
}

}  // namespace paddock::replica
