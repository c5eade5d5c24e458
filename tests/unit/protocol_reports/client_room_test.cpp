#include "protocol/reports/client_room.h"

#include <fmt/format.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <random>

#include "protocol/membership/membership_lines.h"
#include "protocol/reports/health.h"

namespace paddock::reports {
namespace {

// Server 1 leads, and is the one that stops.
struct LoadedEnsemble {
  std::vector<ServerReport> servers;
  zab::Membership membership;

  explicit LoadedEnsemble(int voters, int observers = 0) {
    std::string text;
    for (int id = 1; id <= voters + observers; ++id) {
      text += fmt::format("server.{0}=zk{0}:2888:3888{1}\n", id, id > voters ? ":observer" : "");
      ServerReport& report = servers.emplace_back();
      report.server = fmt::format("zk{}", id);
      report.id = id;
      report.responded = true;
      report.mode = id > voters ? "observer" : "follower";
      report.clients = ServerReport::Clients{};
    }
    servers.front().mode = "leader";
    membership = zab::parse_membership(text).value();
    limit("maxClientCnxns=60, jute.maxbuffer=1048575");
  }
  void limit(const std::string& limits) {
    for (ServerReport& report : servers) report.ports.list = {{.name = "secure_client", .limits = limits}};
  }
  void connect(const std::string& label, const std::vector<int64_t>& counts) {
    for (size_t i = 0; i < counts.size(); ++i) {
      ServerReport::Clients clients = servers.at(i).clients.value_or(ServerReport::Clients{});
      clients.total += counts[i];
      clients.addresses.push_back({label, counts[i]});
      servers.at(i).clients = clients;
    }
  }
  RoomCheck check() const { return check_room(servers, membership, 0); }
  RoomShortage shortage() const { return check().shortage.value_or(RoomShortage{}); }
  int64_t warnings() const {
    return std::ranges::count(check_ensemble(servers, membership), Condition::connection_limit,
                              &Finding::what);
  }
};

TEST_CASE("the clients of one address must fit beside those that the other servers have from it") {
  LoadedEnsemble ensemble(3);
  ensemble.connect("proxy", {50, 50, 50});
  CHECK(shortage_text(ensemble.shortage()) ==
        "the other servers lack room for 30 of its clients under maxClientCnxns");
  CHECK(remedy_text(ensemble.shortage()).starts_with("Raise maxClientCnxns to at least 75 on every server"));
  CHECK(ensemble.warnings() == 3);
  ensemble.limit("maxClientCnxns=75");
  CHECK(ensemble.warnings() == 0);
  CHECK(ensemble.check().worth_listing.empty());
  ensemble.limit("jute.maxbuffer=1048575");
  CHECK(ensemble.warnings() == 0);
}

TEST_CASE("different addresses do not take each other's room, except under maxCnxns") {
  LoadedEnsemble ensemble(3);
  ensemble.connect("a", {60, 0, 0});
  ensemble.connect("b", {0, 60, 0});
  ensemble.connect("c", {0, 0, 60});
  CHECK(ensemble.warnings() == 0);
  ensemble.limit("maxClientCnxns=60, maxCnxns=80");
  CHECK(ensemble.shortage().clients == 20);
  CHECK(ensemble.shortage().needed_per_address == 0);
  CHECK(ensemble.shortage().needed_total == 90);
}

TEST_CASE("a server with room for the address may be full, and the other way round") {
  LoadedEnsemble ensemble(3);
  ensemble.limit("maxClientCnxns=60, maxCnxns=100");
  ensemble.connect("a", {20, 60, 0});
  ensemble.connect("b", {0, 0, 50});
  ensemble.connect("c", {0, 0, 50});
  CHECK(ensemble.shortage().clients == 20);
  CHECK(ensemble.shortage().needed_total == 120);
}

TEST_CASE("only servers that accept clients have room, observers included") {
  LoadedEnsemble ensemble(3, 1);
  ensemble.connect("proxy", {50, 50, 50, 0});
  CHECK(ensemble.warnings() == 0);
  ServerReport& observer = ensemble.servers.back();
  SECTION("drained") {
    observer.drained = true;
  }
  SECTION("read-only") {
    observer.mode = "read-only";
  }
  SECTION("stopped") {
    observer.responded = false;
    observer.error = "Connection refused";
  }
  CHECK(ensemble.shortage().clients == 30);
}

TEST_CASE("a dedicated leader has no room") {
  LoadedEnsemble ensemble(3);
  ensemble.connect("proxy", {40, 40, 0});
  CHECK(ensemble.warnings() == 0);
  ensemble.servers.front().mode = "follower";
  ensemble.servers.back().mode = "leader";
  ensemble.servers.back().is_dedicated_leader = true;
  CHECK(ensemble.shortage().clients == 20);
}

TEST_CASE("the room is no finding while a stop would end the quorum") {
  LoadedEnsemble ensemble(3);
  ensemble.connect("proxy", {45, 45, 0});
  ensemble.servers.back().drained = true;
  CHECK(ensemble.warnings() == 0);
}

TEST_CASE("what a server does not report is no evidence of a shortage") {
  LoadedEnsemble ensemble(3);
  ensemble.connect("proxy", {50, 50, 50});
  ServerReport& third = ensemble.servers.back();
  third.connections = 51;
  third.clients.reset();
  SECTION("its addresses") {
    CHECK(ensemble.check().worth_listing == std::vector<size_t>{0, 1, 2});
  }
  SECTION("their labels") {
    third.clients = {.total = 50};
    CHECK(ensemble.check().worth_listing == std::vector<size_t>{0, 1, 2});
  }
  SECTION("its limits") {
    third.ports.list.clear();
    CHECK(ensemble.check().worth_listing.empty());
  }
  SECTION("anything") {
    ensemble.servers.pop_back();
  }
  CHECK(ensemble.warnings() == 0);
  CHECK(ensemble.check().unchecked == std::vector<int64_t>{3});
}

TEST_CASE("the limits that a refusal names end it, and lower ones do not") {
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  const auto below = [&random](int64_t end) {
    return std::uniform_int_distribution<int64_t>(0, end - 1)(random);
  };
  for (int round = 0; round < 500; ++round) {
    LoadedEnsemble ensemble(3, 1);
    for (const char* label : {"a", "b", "c"})
      ensemble.connect(label, {below(70), below(70), below(70), below(70)});
    const int64_t per_address = 1 + below(80);
    const int64_t total = 1 + below(200);
    const auto rejected = [&](int64_t least_per_address, int64_t least_total) {
      ensemble.limit(fmt::format("maxClientCnxns={}, maxCnxns={}", std::max(per_address, least_per_address),
                                 std::max(total, least_total)));
      return ensemble.shortage();
    };
    const RoomShortage shortage = rejected(0, 0);
    const int64_t needed = shortage.needed_per_address;
    REQUIRE(rejected(needed, shortage.needed_total).clients == 0);
    if (needed > 0) REQUIRE(rejected(needed - 1, shortage.needed_total).clients > 0);
    if (shortage.needed_total > 0) REQUIRE(rejected(needed, shortage.needed_total - 1).clients > 0);
  }
}

TEST_CASE("the counts of clients survive the text of a report, and absurd ones do no harm") {
  LoadedEnsemble ensemble(3);
  ensemble.connect("01ab", {INT64_MAX, INT64_MAX, INT64_MAX});
  const ServerReport parsed = parse_srvr("", more_of_srvr_text(ensemble.servers.front()));
  CHECK(parsed.clients.value_or(ServerReport::Clients{}).addresses ==
        std::vector<ServerReport::AddressClients>{{"01ab", INT64_MAX}});
  CHECK(ensemble.shortage().clients > 0);
  CHECK_FALSE(remedy_text(ensemble.shortage()).empty());
}

}  // namespace
}  // namespace paddock::reports
