#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "protocol/base/random.h"
#include "protocol/etcd/codec.h"
#include "server/etcd/auth/access.h"
#include "server/etcd/auth/auth_changes.h"
#include "server/etcd/auth/passwords.h"
#include "server/etcd/auth/tokens.h"
#include "server/etcd/key_range.h"

namespace paddock::etcd {
namespace {

constexpr int64_t kTestTokenTtlMs = 300'000;

// Root, and alice, who may read "r" to "s" and write "w" to "x". Authentication is enabled.
struct AuthFixture {
  AuthFixture() {
    change(Method::user_add, encode(AuthUserAddRequest{.name = "root", .hashed_password = "1"}));
    change(Method::user_grant_role, encode(AuthUserGrantRoleRequest{"root", "root"}));
    change(Method::user_add, encode(AuthUserAddRequest{.name = "alice", .hashed_password = "2"}));
    change(Method::role_add, encode(AuthRoleAddRequest{"app"}));
    change(Method::user_grant_role, encode(AuthUserGrantRoleRequest{"alice", "app"}));
    grant({PermissionType::read, "r", "s"});
    grant({PermissionType::write, "w", "x"});
    REQUIRE(change(Method::auth_enable, std::string(kTokenSecretBytes, 'k')) == Error::ok);
  }

  Error change(Method method, const std::string& request) {
    std::vector<AuthChange> changes;
    const Error error = plan_auth_change(store, method, request, changes);
    for (const AuthChange& one : changes) {
      const bool is_removed = one.kind == AuthChange::Kind::remove;
      store.apply(one.name, is_removed ? std::nullopt : std::optional<std::string_view>(one.data));
    }
    return error;
  }

  void grant(const Permission& permission) {
    change(Method::role_grant_permission, encode(AuthRoleGrantPermissionRequest{"app", permission}));
  }

  void put(std::string_view key, int64_t lease) {
    ++revision;
    index.plan_put(position_of(revision), {key, 1, revision, 1, "v", lease}, index.keys().find(key));
  }

  Access access(const Identity& identity) const { return {store, identity, &index, end_of(revision)}; }

  std::string token(int64_t zxid = 10) const {
    return Tokens::issue(store, *store.find_user("alice"), Zxid{zxid}, WallTime{0});
  }

  Error log_in(Tokens& server, const std::string& presented, int64_t monotonic_ms, int64_t wall_ms) const {
    const Identity identity = server.identify(store, presented, {Instant{}.plus_ms(monotonic_ms), {wall_ms}});
    return Access(store, identity).require_login();
  }

  Index index;
  int64_t revision = 1;
  AuthStore store;
  const Identity alice{"alice", 0, static_cast<uint8_t>(Proof::certificate)};
};

}  // namespace

TEST_CASE("a range is covered exactly if each of its keys is in some permission") {
  // The bounds have at most two letters, so these keys include one from every gap between them.
  const std::vector<std::string> bounds = {"a", std::string("a\0", 2), "aa", "ab", "b", "ba", "c"};
  std::vector<std::string> keys = bounds;
  for (const std::string& bound : bounds) keys.push_back(bound + '\0');
  Random random(7);
  const auto any_range = [&]() -> KeyRange {
    const std::string_view key = bounds[random.below(bounds.size())];
    if (random.one_in(3)) return {key, random.one_in(3) ? kZeroByte : std::string_view()};
    return {key, bounds[random.below(bounds.size())]};
  };
  for (int round = 0; round < 3000; ++round) {
    std::vector<KeyRanges::Range> granted;
    for (uint64_t count = random.below(5); count > 0; --count) {
      const KeyRange range = any_range();
      granted.emplace_back(range.key, range.end);
    }
    const KeyRange asked = any_range();
    if (asked.is_empty()) continue;
    const auto is_granted = [&](const std::string& key) {
      return std::any_of(granted.begin(), granted.end(), [&](const auto& range) {
        return KeyRange{range.first, range.second}.contains(key);
      });
    };
    const bool expected = std::all_of(keys.begin(), keys.end(), [&](const std::string& key) {
      return !asked.contains(key) || is_granted(key);
    });
    INFO("round " << round);
    REQUIRE(KeyRanges(granted).covers(asked.key, asked.end) == expected);
  }
}

TEST_CASE_METHOD(AuthFixture, "previous values, comparisons and both branches need permissions") {
  const Access checked = access(alice);
  CHECK(checked.check(PutRequest{.key = "w1"}) == Error::ok);
  CHECK(checked.check(PutRequest{.key = "r1"}) == Error::permission_denied);
  CHECK(checked.check(PutRequest{.key = "w1", .prev_kv = true}) == Error::permission_denied);
  CHECK(checked.check(DeleteRangeRequest{"w", "x"}) == Error::ok);
  CHECK(checked.check(DeleteRangeRequest{"w", "x", true}) == Error::permission_denied);
  CHECK(checked.check(RangeRequest{"r", "s"}) == Error::ok);
  CHECK(checked.check(RangeRequest{"r", kZeroByte}) == Error::permission_denied);

  TxnRequest txn;
  txn.compare = {{.key = "r1"}};
  txn.success = {{PutRequest{.key = "w1"}}};
  CHECK(checked.check(txn) == Error::ok);
  TxnRequest nested;
  SECTION("a comparison") {
    nested.compare = {{.key = "w1"}};
  }
  SECTION("a comparison of a range") {
    nested.compare = {{.key = "r", .range_end = "t"}};
  }
  SECTION("a read") {
    nested.failure = {{RangeRequest{"w1"}}};
  }
  txn.failure = {{nested}};
  CHECK(checked.check(txn) == Error::permission_denied);
}

TEST_CASE_METHOD(AuthFixture, "a lease is only as accessible as all of its keys") {
  // The sizes select the way in which the keys of a lease are checked.
  const int leased_keys = GENERATE(1, 100);
  const int other_keys = GENERATE(0, 2000);
  for (int i = 0; i < other_keys; ++i) put("z" + std::to_string(i), 0);
  for (int i = 0; i < leased_keys; ++i) {
    put("w/" + std::to_string(i), 1);
    put("r/" + std::to_string(i), 2);
    put("w3/" + std::to_string(i), 3);
  }
  put("a", 3);
  const Access checked = access(alice);
  put("a", 0);
  CHECK(checked.check_lease_write(3) == Error::permission_denied);
  CHECK(access(alice).check_lease_write(3) == Error::ok);
  CHECK(checked.check_lease_read(2) == Error::ok);
  CHECK(checked.check_all_leases_read() == Error::permission_denied);
  const RequestOp allowed{PutRequest{.key = "w1", .lease = 1}};
  CHECK(checked.check(TxnRequest{{}, {allowed}, {allowed}}) == Error::ok);
  CHECK(checked.check(TxnRequest{{}, {allowed}, {{PutRequest{.key = "w2", .lease = 2}}}}) ==
        Error::permission_denied);
  CHECK(checked.check_lease_write(1) == Error::ok);
  CHECK(checked.check_lease_read(1) == Error::permission_denied);
  CHECK(checked.check_lease_write(2) == Error::permission_denied);
  CHECK(checked.check(PutRequest{.key = "w2", .lease = 1}) == Error::ok);
  CHECK(checked.check(PutRequest{.key = "w2", .lease = 2}) == Error::permission_denied);
}

TEST_CASE_METHOD(AuthFixture, "a role that is deleted and added again is not granted to its former users") {
  REQUIRE(change(Method::role_delete, encode(AuthRoleDeleteRequest{"app"})) == Error::ok);
  REQUIRE(change(Method::role_add, encode(AuthRoleAddRequest{"app"})) == Error::ok);
  grant({PermissionType::read, "r", "s"});
  CHECK(access(alice).check(RangeRequest{"r1"}) == Error::permission_denied);
}

TEST_CASE_METHOD(AuthFixture, "root cannot be locked out while authentication is enabled") {
  CHECK(change(Method::user_delete, encode(AuthUserDeleteRequest{"root"})) == Error::invalid_auth_management);
  CHECK(change(Method::role_delete, encode(AuthRoleDeleteRequest{"root"})) == Error::invalid_auth_management);
  CHECK(change(Method::user_revoke_role, encode(AuthUserRevokeRoleRequest{"root", "root"})) ==
        Error::invalid_auth_management);
}

TEST_CASE_METHOD(AuthFixture, "no token is valid while the keyspace has no secret") {
  store.apply(kSettingsNodeName, encode_auth_settings({true, 1, ""}));
  Tokens server(kTestTokenTtlMs);
  CHECK(log_in(server, token(), 0, 0) == Error::invalid_auth_token);
}

TEST_CASE_METHOD(AuthFixture, "a token expires after a TTL without use") {
  Tokens server(kTestTokenTtlMs);
  for (const int64_t ms : {0, 299'000, 598'000}) CHECK(log_in(server, token(), ms, ms) == Error::ok);
  CHECK(log_in(server, token(), 898'000, 898'000) == Error::invalid_auth_token);
  server.note_applied(Zxid{20}, Instant{}.plus_ms(899'000));
  CHECK(log_in(server, token(), 899'000, 899'000) == Error::invalid_auth_token);
}

TEST_CASE_METHOD(AuthFixture, "a server with a wrong clock accepts a new token, and not an old one") {
  const int64_t skew_ms = GENERATE(-86'400'000, 86'400'000);
  Tokens server(kTestTokenTtlMs);
  server.note_applied(Zxid{9}, Instant{});
  server.note_applied(Zxid{11}, Instant{}.plus_ms(2'000));
  CHECK(log_in(server, token(10), 3'000, skew_ms) == Error::ok);
  CHECK(log_in(server, token(9), 3'000, skew_ms) == Error::invalid_auth_token);
  CHECK(log_in(server, token(11), 301'000, skew_ms) == Error::invalid_auth_token);
}

TEST_CASE_METHOD(AuthFixture, "a token that a lagging server cannot verify is judged by the leader") {
  Tokens lagging(kTestTokenTtlMs);
  const Identity identity = lagging.identify(AuthStore(), token(), {});
  CHECK(identity.user == "unverified:alice");
  CHECK(access(identity).user() == "alice");
  const Identity as_root{"unverified:root", identity.credential, identity.state};
  CHECK(access(as_root).require_root() == Error::invalid_auth_token);
}

TEST_CASE_METHOD(AuthFixture, "a token with any character changed is invalid") {
  Tokens server(kTestTokenTtlMs);
  const std::string valid = token();
  for (size_t i = 0; i < valid.size(); ++i) {
    std::string changed = valid;
    changed[i] = changed[i] == '1' ? '2' : '1';
    CHECK(log_in(server, changed, 0, 0) == Error::invalid_auth_token);
    CHECK(log_in(server, valid.substr(0, i), 0, 0) == Error::invalid_auth_token);
  }
}

TEST_CASE_METHOD(AuthFixture, "a new password, a deletion or a new secret invalidates a token in use") {
  Tokens server(kTestTokenTtlMs);
  const std::string old = token();
  REQUIRE(log_in(server, old, 0, 0) == Error::ok);
  SECTION("password") {
    change(Method::user_change_password, encode(AuthUserChangePasswordRequest{"alice", "", "3"}));
  }
  SECTION("deletion") {
    change(Method::user_delete, encode(AuthUserDeleteRequest{"alice"}));
  }
  SECTION("secret") {
    change(Method::auth_disable, "");
    change(Method::auth_enable, std::string(kTokenSecretBytes, 'n'));
  }
  CHECK(log_in(server, old, 1, 1) == Error::invalid_auth_token);
}

TEST_CASE("a password matches only its own bcrypt hash") {
  const std::string hash = hash_password("pässword", 4);
  CHECK(hash != hash_password("pässword", 4));
  CHECK(matches_password(hash, "pässword"));
  CHECK(matches_password("$2a" + hash.substr(3), "pässword"));
  CHECK_FALSE(matches_password(hash, "password"));
  CHECK_FALSE(matches_password(hash, std::string("pässword") + '\0' + "more"));
  CHECK_FALSE(matches_password(hash.substr(0, 29), "pässword"));
  CHECK_FALSE(matches_password("", ""));
  CHECK(matches_password(hash_password("", 4), ""));
}

}  // namespace paddock::etcd
