// Tests the effects of the clock and of interrupted runs. tests/manual/init.py tests the command.
#include <catch2/catch.hpp>

#include "client/init/apply.h"
#include "tests/files/temporary_directory.h"

namespace paddock::client::init {
namespace {

using Catch::Matchers::Contains;
using tests::content_of;

constexpr std::time_t kStart = 1'800'000'000;
constexpr std::time_t kDay = 86'400;

struct Initialized {
  Initialized() { REQUIRE(run({"prod", {"zk1", "zk2", "zk3"}}).ok()); }

  Result<Applied> run(const Request& request, int day = 0) const {
    Directory directory(root.path());
    const auto before = directory.open();
    if (!before) return before.fault();
    return apply_plan(directory, *before, make_plan(*before, request).value(), kStart + day * kDay);
  }

  tests::TemporaryDirectory root;
  const Request renewal{.directory = "prod", .renews = true};
};

TEST_CASE_METHOD(Initialized, "a run warns of certificates that expire soon, until they are renewed") {
  CHECK(run({"prod"}, 334)->warnings.empty());
  CHECK(run({"prod"}, 336)->warnings.size() == 4);
  CHECK(run(renewal, 400)->warnings.empty());
  CHECK(run({"prod"}, 700)->warnings.empty());
}

TEST_CASE_METHOD(Initialized, "no certificate outlasts its CA, and an expired CA issues none") {
  const Applied late = *run(renewal, kAuthorityDays - 100);
  CHECK_THAT(late.warnings.at(0), Contains("The CAs expire"));
  const std::string issued = content_of(root.at("servers/zk1/server.pem"));
  CHECK_FALSE(expires_within(issued, kAuthorityDays - 1, kStart));
  CHECK(expires_within(issued, kAuthorityDays + 1, kStart));
  const auto refused = run(renewal, kAuthorityDays + 1);
  CHECK_THAT(refused.fault().message, Contains("the CA has expired"));
  CHECK(content_of(root.at("servers/zk1/server.pem")) == issued);
}

TEST_CASE_METHOD(Initialized, "the next run completes one that stopped after it had stored the inventory") {
  const std::string old_text = content_of(root.at("servers/zk1/zoo.cfg"));
  REQUIRE(run({"prod", {"zk4", "zk5"}})->written.at(0) == kInventoryFile);
  root.write("servers/zk1/zoo.cfg", old_text);
  std::filesystem::remove_all(root.at("servers/zk5"));
  CHECK(run({"prod"})->warnings.empty());
  CHECK(content_of(root.at("servers/zk1/zoo.cfg")) == content_of(root.at("servers/zk2/zoo.cfg")));
  CHECK(content_of(root.at("servers/zk5/myid")) == "5\n");
}

TEST_CASE_METHOD(Initialized, "a file that cannot be stored leaves all others unchanged") {
  const std::string inventory = content_of(root.at(kInventoryFile));
  std::filesystem::create_directory(root.at("servers/zk3/server.pem.init-new"));
  CHECK_FALSE(run(renewal).ok());
  CHECK(content_of(root.at(kInventoryFile)) == inventory);
  CHECK_FALSE(std::filesystem::exists(root.at("servers/zk1/server.pem.init-new")));
}

TEST_CASE_METHOD(Initialized, "two runs cannot use one directory at a time") {
  Directory other(root.path());
  REQUIRE(other.open().ok());
  const auto refused = run(renewal);
  CHECK_THAT(refused.fault().message, Contains("another paddock init"));
}

}  // namespace
}  // namespace paddock::client::init
