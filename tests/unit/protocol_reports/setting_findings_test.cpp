#include "protocol/reports/setting_findings.h"

#include <catch2/catch.hpp>
#include <functional>
#include <string>
#include <vector>

#include "protocol/reports/health.h"

namespace paddock::reports {
namespace {

using ServerIds = std::vector<int64_t>;

// Each report passes through its text form.
struct ComparedServers {
  explicit ComparedServers(size_t count)
      : settings(count, {.max_buffer = 1000,
                         .administrators = "a",
                         .super_password = {"SHA1", {{"secret", "p"}}},
                         .ca_round = CaRound{"old", 100, 3},
                         .trusted_cas = {{"ssl.trustStore", "t"}}}) {}

  SharedSettings& operator[](size_t id) { return settings.at(id - 1); }

  std::vector<ServerReport> reports() const {
    std::vector<ServerReport> all;
    for (const SharedSettings& own : settings) {
      ServerReport sent;
      sent.id = std::ssize(all) + 1;
      if (sent.id != older_server) sent.settings = own;
      all.push_back(parse_srvr(fmt::format("zk{}", *sent.id), "Mode: follower\n" + more_of_srvr_text(sent)));
      REQUIRE(all.back().settings == sent.settings);
    }
    return all;
  }
  std::vector<Finding> findings() const {
    const std::vector<ServerReport> all = reports();
    std::vector<Finding> found;
    for (size_t i = 0; i < all.size(); ++i) compare_shared_settings(all[i], all, {all[i], i, found});
    return found;
  }
  ServerIds named(Condition what) const {
    ServerIds ids;
    for (const Finding& finding : findings()) {
      if (finding.what == what) ids.push_back(static_cast<int64_t>(finding.where.value_or(0)) + 1);
    }
    return ids;
  }
  ServerIds unchecked(const std::string& cause) const {
    const std::vector<ServerReport> all = reports();
    ServerIds ids;
    for (const ServerReport& report : all) {
      const UncheckedSettings result = unchecked_settings(report, all);
      if (result.parts.empty()) continue;
      CHECK_THAT(result.text, Catch::Contains("not checked") && Catch::Contains(cause));
      ids.push_back(report.id.value_or(0));
    }
    return ids;
  }

  std::vector<SharedSettings> settings;
  int64_t older_server = 0;
};

}  // namespace

TEST_CASE("a missing session secret is reported, unless a member runs Apache or isolation warns of it") {
  ServerReport sent;
  sent.ports.lacks_session_secret = true;
  Reports all = {parse_srvr("zk1", "Mode: follower\n" + more_of_srvr_text(sent))};
  size_t expected = 0;
  SECTION("Paddock only") {
    expected = 1;
  }
  SECTION("Apache") {
    all.emplace_back().version = "3.9.5";
  }
  SECTION("isolation") {
    all[0].ports.isolation.is_on = true;
  }
  SECTION("a server that waits") {
    all[0].error = "not serving";
  }
  std::vector<Finding> found;
  check_session_secret(all[0], all, {all[0], 0, found});
  CHECK(found.size() == expected);
}

TEST_CASE("equal settings are checked, and give no finding") {
  const ComparedServers servers(3);
  CHECK(servers.findings().empty());
  CHECK(servers.unchecked("").empty());
}

TEST_CASE("the servers with an earlier round of --new-ca are named, even if they are the majority") {
  const std::vector<CaRound> rounds = {
      {"a", 100, 3}, {"ab", 200, 1}, {"ab", 200, 2}, {"b", 200, 3}, {"bc", 300, 1}};
  for (size_t later = 1; later < rounds.size(); ++later) {
    for (size_t earlier = 0; earlier < later; ++earlier) {
      ComparedServers servers(3);
      servers[1].ca_round = servers[3].ca_round = rounds[earlier];
      servers[2].ca_round = rounds[later];
      servers[2].trusted_cas["ssl.trustStore"] = "of the later round";
      servers[2].super_password.by_secret["secret"] = "of the later round";
      CHECK(servers.named(Condition::ca_round_differs) == ServerIds{1, 3});
      CHECK(servers.named(Condition::super_password_differs) == ServerIds{1, 3});
      CHECK(servers.named(Condition::cas_differ).empty());
      CHECK_THAT(servers.findings().at(0).remedy,
                 Catch::Contains(fmt::format("--round {}", rounds[later].number)));
    }
  }
}

TEST_CASE("the minority is named for other administrators or another password, and both sides in a tie") {
  using Change = std::function<void(SharedSettings&)>;
  const auto row = GENERATE(table<Condition, Change>({
      {Condition::administrators_differ, [](SharedSettings& own) { own.administrators = "b"; }},
      {Condition::super_password_differs,
       [](SharedSettings& own) { own.super_password.by_secret["secret"] = "q"; }},
      {Condition::super_password_differs,
       [](SharedSettings& own) {
         own.super_password = {"", {{"secret", "none"}}};
       }},
  }));
  const Condition what = std::get<0>(row);
  ComparedServers servers(4);
  std::get<1>(row)(servers[2]);
  CHECK(servers.named(what) == ServerIds{2});
  CHECK(servers.findings().at(0).severity == Severity::warning);
  CHECK_THAT(servers.findings().at(0).text,
             Catch::StartsWith("Server 2 (zk2) has ") && Catch::Contains("than servers 1, 3, 4"));
  std::get<1>(row)(servers[3]);
  CHECK(servers.named(what) == ServerIds{1, 2, 3, 4});
}

TEST_CASE("the servers with a lower jute.maxbuffer are told the highest") {
  ComparedServers servers(3);
  servers[2].max_buffer = 2000;
  servers[3].max_buffer = 3000;
  CHECK(servers.named(Condition::max_buffer_differs) == ServerIds{1, 2});
  for (const Finding& finding : servers.findings())
    CHECK_THAT(finding.remedy, Catch::Contains("jute.maxbuffer=3000"));
}

TEST_CASE("other CAs are information, and a store that only one server has is none") {
  ComparedServers servers(3);
  servers[1].trusted_cas["metricsProvider.ssl.trustStore"] = "m";
  servers[3].trusted_cas["ssl.trustStore"] = "u";
  CHECK(servers.named(Condition::cas_differ) == ServerIds{3});
  CHECK(worst_of(servers.findings()) == Severity::info);
}

TEST_CASE("passwords are compared by any session secret that two servers share") {
  ComparedServers servers(3);
  servers[1].super_password.by_secret["next"] = "n";
  servers[2].super_password.by_secret["next"] = "n";
  CHECK(servers.findings().empty());
  CHECK(servers.unchecked("").empty());
  servers[2].super_password.by_secret = {{"next", "other"}};
  CHECK(servers.named(Condition::super_password_differs) == ServerIds{2});
}

TEST_CASE("what cannot be compared is not checked, and hides no difference between the other servers") {
  ComparedServers servers(5);
  std::string cause;
  SECTION("no secret") {
    servers[5].super_password.by_secret.clear();
    cause = "sessionSecretFile";
  }
  SECTION("another secret") {
    servers[5].super_password.by_secret = {{"own", "q"}};
    cause = "shares no session secret";
  }
  SECTION("another algorithm") {
    servers[5].super_password = {"SHA2-256", {{"secret", "q"}}};
    cause = "digestAlg";
  }
  SECTION("an earlier release") {
    servers.older_server = 5;
    cause = "earlier releases";
  }
  CHECK(servers.findings().empty());
  CHECK(servers.unchecked(cause) == ServerIds{5});
  servers[1].super_password.by_secret["secret"] = "q";
  CHECK(servers.named(Condition::super_password_differs) == ServerIds{1});
}

TEST_CASE("servers without a super password need no session secret") {
  ComparedServers servers(3);
  for (SharedSettings& own : servers.settings) own.super_password = {};
  CHECK(servers.findings().empty());
  CHECK(servers.unchecked("").empty());
}

TEST_CASE("a client's certificate that expires soon is information, and its name is not in the report") {
  ServerReport sent;
  sent.client_certificate = {int64_t{3} * 86400, "CN=billing"};
  const std::string text = "Mode: standalone\n" + more_of_srvr_text(sent);
  CHECK_THAT(text, !Catch::Contains("billing"));
  const std::vector<Finding> findings = check_server(parse_srvr("", text));
  REQUIRE(findings.size() == 1);
  CHECK(findings[0].severity == Severity::info);
  CHECK(findings[0].text == "This server has a client whose certificate expires in 3 days.");
  sent.client_certificate = {kCertificateWarningSeconds, ""};
  CHECK(check_server(parse_srvr("", "Mode: standalone\n" + more_of_srvr_text(sent))).empty());
}

}  // namespace paddock::reports
