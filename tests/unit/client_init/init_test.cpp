// Tests the effects of the clock and of interrupted runs. tests/manual/init.py tests the command.
#include <catch2/catch.hpp>
#include <filesystem>
#include <map>

#include "client/program/init/apply.h"
#include "tests/support/files/temporary_directory.h"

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

  std::string text(const std::string& path) const { return content_of(root.at(path)); }
  bool is_revoked(const std::string& pem, const std::string& name) const {
    return valid_from(pem).value_or(0) < parse_inventory(text(kInventoryFile))->revocations.at(name);
  }
  std::map<std::string, std::string> files() const {
    std::map<std::string, std::string> all;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root.path())) {
      const std::string path = entry.path().lexically_relative(root.path());
      if (entry.is_regular_file()) all[path] = text(path);
    }
    return all;
  }

  tests::TemporaryDirectory root;
  const Request revocation{.directory = "prod", .revocations = {"admin"}};
  const Request next_round{.directory = "prod", .new_ca = true};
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

TEST_CASE_METHOD(Initialized,
                 "a revocation refuses all earlier certificates, and no later one, within a second") {
  std::vector<std::string> earlier;
  for (const Request* request : {&renewal, &revocation, &renewal, &revocation, &revocation}) {
    earlier.push_back(text("admin/client.pem"));
    REQUIRE(run(*request)->warnings.empty());
    if (earlier.size() > 1) CHECK_FALSE(is_revoked(text("admin/client.pem"), "admin"));
  }
  for (const std::string& pem : earlier) CHECK(is_revoked(pem, "admin"));
}

TEST_CASE_METHOD(Initialized, "a revocation covers a certificate from a clock that was ahead") {
  REQUIRE(run(renewal, 1).ok());
  const std::string ahead = text("admin/client.pem");
  REQUIRE(run(renewal).ok());
  CHECK_THAT(run(revocation)->warnings.at(0), Contains("valid only in 1 s"));
  CHECK(is_revoked(ahead, "admin"));
}

TEST_CASE_METHOD(Initialized, "a server's renewed certificate begins later, also within a second") {
  const auto first = valid_from(text("servers/zk1/server.pem"));
  REQUIRE(run(renewal).ok());
  CHECK(valid_from(text("servers/zk1/server.pem")) > first);
}

TEST_CASE_METHOD(Initialized, "the next run replaces the certificate of an interrupted revocation") {
  const std::string leaked = text("admin/client.pem");
  REQUIRE(run(revocation).ok());
  root.write("admin/client.pem", leaked);
  REQUIRE(run({"prod"}).ok());
  CHECK_FALSE(is_revoked(text("admin/client.pem"), "admin"));
}

TEST_CASE_METHOD(Initialized, "a round that is interrupted after any file is either complete or not begun") {
  for (int round = 1; round <= 4; ++round) {
    const auto before = files();
    const std::vector<std::string> written = run(next_round)->written;
    const auto after = files();
    // The servers' files are generated like the administrator's, so they add no case.
    const auto end =
        std::ranges::find_if(written, [](const auto& path) { return path.starts_with("servers/"); });
    for (auto stop = written.begin(); stop != end; ++stop) {
      CAPTURE(round, *stop);
      for (auto file = stop; file != written.end(); ++file) {
        std::filesystem::remove(root.at(*file));
        if (before.contains(*file)) root.write(*file, before.at(*file));
      }
      const auto& expected = std::find(written.begin(), stop, kInventoryFile) == stop ? before : after;
      REQUIRE(run({"prod"}).ok());
      for (const char* const path : {"servers/zk1/both-cas.pem", "servers/zk1/session-secret"})
        CHECK(text(path) == expected.at(path));
      const bool has_old_ca = is_issued_by(expected.at("admin/client.pem"), before.at("ca/clients-ca.pem"));
      CHECK(is_issued_by(text("admin/client.pem"), before.at("ca/clients-ca.pem")) == has_old_ca);
      for (const auto& [path, contents] : after) root.write(path, contents);
    }
  }
}

TEST_CASE_METHOD(Initialized, "every earlier round can be prepared again, also from the next rotation") {
  const std::string first_ca = text("ca/servers-ca.pem");
  std::vector<std::string> trusted;
  for (int round = 1; round <= 4; ++round) {
    REQUIRE(run(next_round).ok());
    trusted.push_back(text("servers/zk1/both-cas.pem"));
  }
  for (const int64_t round : {3, 2, 1, 2, 3}) {
    REQUIRE(run({.directory = "prod", .new_ca = true, .round = round}).ok());
    CHECK(text("servers/zk1/both-cas.pem") == trusted.at(static_cast<size_t>(round - 1)));
    CHECK(is_issued_by(text("servers/zk1/server.pem"), first_ca) == (round == 1));
  }
  // The keys of the abandoned rotation may have been stolen since.
  REQUIRE(run(next_round).ok());
  CHECK(text("servers/zk1/both-cas.pem") != trusted.back());
}

TEST_CASE_METHOD(Initialized, "CAs that have expired and lost their keys can be replaced") {
  std::filesystem::remove(root.at("ca/servers-ca.key"));
  std::filesystem::remove(root.at("ca/clients-ca.key"));
  for (int round = 1; round <= 3; ++round) REQUIRE(run(next_round, kAuthorityDays + 1).ok());
  std::filesystem::remove_all(root.at("ca/rotation-1"));
  CHECK(run(renewal, kAuthorityDays + 2)->warnings.empty());
}

TEST_CASE_METHOD(Initialized, "two runs cannot use one directory at a time") {
  Directory other(root.path());
  REQUIRE(other.open().ok());
  const auto refused = run(renewal);
  CHECK_THAT(refused.fault().message, Contains("another paddock init"));
}

}  // namespace
}  // namespace paddock::client::init
