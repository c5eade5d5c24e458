#include "znode/digests/state_check.h"

#include <catch2/catch.hpp>

#include "protocol/base/random.h"
#include "state_fixture.h"

namespace paddock::znode::test {
namespace {

void flip_first_bit(std::string_view bytes) {
  const_cast<char&>(bytes.front()) ^= 1;
}

}  // namespace

TEST_CASE("state check: a pass and a delta each find one wrong bit in a node or its ACL") {
  World world;
  world.state.record_changes(true);
  world.acl = digest_acl("user:hash");
  const std::string path = GENERATE("/node", "/zookeeper/node");
  world.create(path, "value");
  REQUIRE(StateCheck().step(world.state, SIZE_MAX) == StateCheck::Result::intact);
  const bool is_delta = GENERATE(false, true);
  const Tree& tree = world.state.tree();
  const NodeIndex node = tree.find(path);
  const client::Acl& entry = world.state.acls().list(tree.acl(node)).items.front();
  SECTION("data") {
    flip_first_bit(tree.data(node).view());
  }
  SECTION("name") {
    flip_first_bit(tree.name(node));
  }
  SECTION("identity") {
    flip_first_bit(entry.id.id.view());
  }
  SECTION("permissions") {
    const_cast<int32_t&>(entry.perms) ^= 2;
  }
  if (is_delta) {
    world.state.take_delta();
  } else {
    CHECK(StateCheck().step(world.state, SIZE_MAX) == StateCheck::Result::corrupt);
  }
  CHECK_THAT(world.state.corruption(), Catch::Contains("ode' has changed in memory"));
}

TEST_CASE("state check: deleting a node with a corrupt ACL does not hide the damage to the checksum") {
  World world;
  world.acl = digest_acl("user:hash");
  world.create("/node");
  flip_first_bit(world.acl_of("/node").items.front().id.id.view());
  world.remove("/node");
  CHECK(world.state.is_corrupt());
}

TEST_CASE("state check: transactions between the steps raise no false alarm") {
  Random random(GENERATE(1U, 2U, 3U));
  World world;
  StateCheck check;
  int passes = 0;
  for (int step = 0; step < 3000; ++step) {
    const std::string path = fmt::format("{}/n{}", random.one_in(4) ? "/zookeeper" : "", random.below(150));
    const auto session = static_cast<int64_t>(1 + random.below(5));
    world.acl = random.one_in(2) ? open_acl() : digest_acl(random.one_in(2) ? "a:x" : "b:y");
    if (random.one_in(2)) random.one_in(3) ? world.create_ephemeral(path, session) : world.create(path, path);
    if (random.one_in(3)) world.set_data(path, std::to_string(step));
    if (random.one_in(3)) world.set_acl(path, world.acl);
    if (random.one_in(3)) world.remove(path);
    if (random.one_in(9))
      random.one_in(2) ? world.create_session(session, step) : world.close_session(session, {});
    const StateCheck::Result result = check.step(world.state, 300);
    REQUIRE(check.finding().empty());
    if (result == StateCheck::Result::running) continue;
    ++passes;
    check = {};
  }
  CHECK(passes > 10);
  CHECK(passes < 300);
}

TEST_CASE("state check: a digest mismatch lasts until a later digest matches") {
  World world;
  world.expected_digest = txn::TxnDigest{txn::kDigestVersion, 1};
  world.create("/a");
  world.create("/without-a-digest");
  CHECK(world.state.digest_mismatch() == Zxid{1});
  CHECK_FALSE(world.state.is_corrupt());
  world.expected_digest =
      txn::TxnDigest{txn::kDigestVersion, static_cast<int64_t>(world.state.tree().digest())};
  world.create_session(1, 4000);
  CHECK_FALSE(world.state.digest_mismatch());
}

}  // namespace paddock::znode::test
