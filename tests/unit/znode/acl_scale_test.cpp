// A request costs the sum of its operations, ACL entries and identities, not their product.
#include <fmt/format.h>

#include <ctime>

#include "service.h"

namespace paddock::znode::test {
namespace {

// The products take 100 times as long as the sums, and several times this limit.
constexpr double kMaxScaleSeconds = 2;
constexpr size_t kLongAclEntries = 30'000;

template <class Work>
double cpu_seconds_of(const Work& work) {
  const std::clock_t start = std::clock();
  work();
  return static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
}

// Only its last entry is for `last`.
struct LongAcl {
  LongAcl(size_t entries, std::string last, int32_t perms = client::kPermAll) {
    while (ids.size() + 1 < entries) ids.push_back(fmt::format("u{}:x", ids.size()));
    ids.push_back(std::move(last));
    for (const std::string& id : ids) view.items.push_back(client::Acl{perms, {"digest", id}});
  }
  std::vector<std::string> ids;
  AclView view;
};

Identity numbered_identity(int number) {
  return {"digest", fmt::format("v{}:y", number)};
}

}  // namespace

TEST_CASE("a multi evaluates a long ACL once") {
  Service service;
  const Caller alice = service.connect("alice:a");
  const LongAcl acl(kLongAclEntries, digest_of("alice:a"));
  service.submit(alice, create("/a", "", 0, acl.view));
  if (GENERATE(true, false)) service.settle();
  const Request writes = multi(std::vector(15'000, op_set("/a", "")));
  CHECK(cpu_seconds_of([&] { service.submit(alice, writes); }) < kMaxScaleSeconds);
  service.settle();
  CHECK(service.stat("/a").version == 15'000);

  const Request reads = multi(std::vector(30'000, op_read(OpCode::get_children, "/a")), OpCode::multi_read);
  CHECK(cpu_seconds_of([&] { CHECK(service.read(alice, reads).err == ErrorCode::ok); }) < kMaxScaleSeconds);
}

TEST_CASE("a decision of a long ACL applies to no other requester, permission or list") {
  Service service;
  const Caller alice = service.connect("alice:a");
  const Caller bob = service.connect("bob:b");
  const LongAcl for_alice(100, digest_of("alice:a"), client::kPermWrite);
  const LongAcl for_bob(100, digest_of("bob:b"), client::kPermWrite);
  const bool is_applied = GENERATE(true, false);
  const auto last_error = [&](const Caller& caller, const std::vector<client::MultiOp>& ops) {
    service.submit(caller, create("/a", "", 0, for_alice.view));
    if (is_applied) service.settle();
    service.submit(alice, set_data("/a", "x"));
    service.submit(caller, multi(ops));
    const Parts parts = parts_of(service.settle().back());
    service.write(caller, remove("/a"));
    return static_cast<ErrorCode>(parts.back().second);
  };
  CHECK(last_error(alice, {op_set("/a", ""), op_set("/a", "")}) == ErrorCode::ok);
  CHECK(last_error(bob, {op_set("/a", "")}) == ErrorCode::no_auth);
  CHECK(last_error(alice, {op_set("/a", ""), op_check("/a")}) == ErrorCode::no_auth);
  CHECK(last_error(alice, {op_set("/a", ""), op_remove("/a"),
                           op_create("/a", 0, OpCode::create, for_bob.view), op_set("/a", "")}) ==
        ErrorCode::no_auth);
}

TEST_CASE("many identities are added and checked in linear time") {
  Service service;
  Caller many = service.connect();
  const Caller few = many;
  const LongAcl acl(kLongAclEntries, numbered_identity(39'999).id);
  REQUIRE(service.write(few, create("/a", "", 0, acl.view)).err == ErrorCode::ok);
  const double seconds = cpu_seconds_of([&] {
    for (int i = 0; i < 40'000; ++i) many.who = many.who.followed_by({numbered_identity(i)});
    CHECK(service.read(many, look(OpCode::get_data, "/a")).err == ErrorCode::ok);
    service.write(many, multi(std::vector(15'000, op_set("/a", ""))));
  });
  CHECK(seconds < kMaxScaleSeconds);
  CHECK(service.stat("/a").version == 15'000);
  CHECK(service.read(few, look(OpCode::get_data, "/a")).err == ErrorCode::no_auth);
}

TEST_CASE("a list of identities does not gain those that follow it") {
  const int count = GENERATE(0, 1, 16, 17, 100);
  Identities earlier;
  for (int i = 0; i < count; ++i) earlier.push_back(numbered_identity(i));
  const Identities copy = earlier;
  const Identities later = earlier.followed_by({{"super", ""}, {"digest", "later:x"}});
  const Identities other = earlier.followed_by({{"digest", "other:x"}});
  CHECK(earlier == copy);
  CHECK((is_super_user(later) && !is_super_user(earlier) && !is_super_user(other)));
  CHECK((later.contains("digest", "later:x") && !later.contains("sasl", "later:x")));
  CHECK((!earlier.contains("digest", "later:x") && !other.contains("digest", "later:x")));
  CHECK((other.contains("digest", "other:x") && !later.contains("digest", "other:x")));
  CHECK(other.contains("digest", "v0:y") == (count > 0));
  CHECK(other.text_bytes() == copy.text_bytes() + 13);
}

}  // namespace paddock::znode::test
