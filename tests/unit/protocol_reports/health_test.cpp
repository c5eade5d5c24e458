#include "protocol/reports/health.h"

#include <catch2/catch.hpp>

#include "protocol/membership/membership_lines.h"

namespace paddock::reports {
namespace {

using Notes = std::vector<std::string>;

struct Ensemble {
  std::vector<ServerReport> servers;
  zab::Membership membership;

  // Server 1 leads. `more`: further lines of the configuration.
  explicit Ensemble(int size, const std::string& more = "") {
    std::string text = more;
    for (int id = 1; id <= size; ++id) {
      text += fmt::format("server.{0}=zk{0}:2888:3888\n", id);
      ServerReport& report = servers.emplace_back();
      report.server = fmt::format("zk{}", id);
      report.id = id;
      report.responded = true;
      report.mode = id == 1 ? "leader" : "follower";
      report.version = "3.9.5";
      report.zxid = 0x100010000;
      report.nodes = 1000;
      report.response_ms = 1;
    }
    membership = zab::parse_membership(text).value();
  }
  ServerReport& operator[](size_t id) { return servers.at(id - 1); }
  void stop(size_t id, const std::string& error = "Connection refused", bool responded = false) {
    (*this)[id].mode.clear();
    (*this)[id].error = error;
    (*this)[id].responded = responded;
  }
  std::vector<Finding> findings() const { return check_ensemble(servers, membership); }
  std::string summary() const { return summary_of(servers, findings()); }
  Notes notes(size_t id) const {
    Notes about;
    for (const Finding& finding : findings()) {
      if (finding.where == id - 1) about.push_back(finding.note);
    }
    return about;
  }
};

}  // namespace

TEST_CASE("a healthy ensemble has no findings") {
  CHECK(Ensemble(3).findings().empty());
  CHECK(Ensemble(3).summary() == "All 3 servers are healthy.");
  CHECK(Ensemble(1).summary() == "This server is healthy.");
}

TEST_CASE("servers agree whether or not their node count includes the etcd keyspace") {
  Ensemble three(3);
  three[1].nodes = 5;
  CHECK(three.notes(1) == Notes{"another number of nodes"});
  three[1].reserved_nodes = 995;
  CHECK(three.findings().empty());
}

TEST_CASE("a missing voter is a warning that says how many more may be lost") {
  Ensemble three(3);
  three.stop(3);
  CHECK(worst_of(three.findings()) == Severity::warning);
  CHECK(three.summary() ==
        "1 of 3 servers is missing. Clients are served, and the loss of one more would stop all writes.");
  CHECK(three.findings().front().remedy == "Start 3 (zk3), or read the log there.");
  CHECK(three.notes(3) == Notes{"Connection refused"});
  Ensemble five(5);
  five.stop(3);
  CHECK(five.summary() == "1 of 5 servers is missing. Clients are served, and 1 more may be lost.");
}

TEST_CASE("weights and groups decide how many more voters may be lost") {
  Ensemble weighted(5, "group.1=1:2:3:4:5\nweight.1=4\n");
  weighted.stop(5);
  CHECK(weighted.summary().ends_with("the loss of one more could stop all writes."));
  Ensemble groups(9, "group.1=1:2:3\ngroup.2=4:5:6\ngroup.3=7:8:9\n");
  groups.stop(9);
  CHECK(groups.summary().ends_with("2 more may be lost."));
}

TEST_CASE("without a quorum only the stopped voters are to be started") {
  Ensemble ensemble(3);
  ensemble.stop(1, "not serving", true);
  ensemble.stop(2);
  ensemble.stop(3);
  const Finding first = ensemble.findings().front();
  CHECK(first.what == Condition::no_quorum);
  CHECK(first.severity == Severity::critical);
  CHECK(first.remedy == "Start the missing voters: 2 (zk2), 3 (zk3).");
  ensemble.stop(2, "not serving", true);
  CHECK(ensemble.findings().front().what == Condition::no_leader);
}

TEST_CASE("followers of a frozen leader are not reported as serving") {
  Ensemble ensemble(3);
  ensemble.stop(1, "no answer in time");
  CHECK(ensemble.findings().front().what == Condition::leader_unresponsive);
  ensemble[2].quorum_silent_ms = 4000;
  CHECK(ensemble.findings().front().what == Condition::leader_unresponsive);
  CHECK(check_server(ensemble[2]).at(0).what == Condition::leader_unresponsive);
  // Only the leader's client port is unreachable.
  ensemble[2].quorum_silent_ms = 100;
  CHECK(worst_of(ensemble.findings()) == Severity::warning);
}

TEST_CASE("a full disk, a certificate and a short history are found, and none of them rejects clients") {
  Ensemble ensemble(3);
  ensemble[1].disk_free = 2;
  ensemble[1].disk_size = 100;
  ensemble[2].certificate = {int64_t{5} * 86400, "ssl.keyStore"};
  ensemble[3].history = {int64_t{65} * 60'000, "size"};
  CHECK(ensemble.summary() == "Server 1 (zk1) has only 2 % of its disk free.");
  CHECK(ensemble.notes(2) == Notes{"certificate expires in 5 days"});
  CHECK(ensemble.notes(3) == Notes{"change history reaches back 65 min"});
  CHECK(ensemble.findings().back().severity == Severity::info);
  for (const Finding& finding : ensemble.findings()) CHECK_FALSE(finding.rejects_clients());
  ensemble[3].drained = true;
  CHECK(check_server(ensemble[3]).front().rejects_clients());
  ensemble[2].stalled_ms = 5000;
  CHECK(ensemble.findings().front().what == Condition::stalled);
}

TEST_CASE("a server that differs from the others is found") {
  Ensemble ensemble(3);
  SECTION("by lag") {
    ensemble[2].zxid -= 1001;
    ensemble[3].zxid = 0xffffffff;
    CHECK(ensemble.notes(2) == Notes{"1001 transactions behind"});
    CHECK(ensemble.notes(3) == Notes{"in an older epoch"});
  }
  SECTION("by role") {
    ensemble[2].mode = "leader";
    ensemble[3].mode = "standalone";
    CHECK(ensemble.notes(2) == Notes{"there is another leader"});
    CHECK(ensemble.notes(3) == Notes{"stands alone"});
  }
  SECTION("by its numbers") {
    ensemble[2].version = "3.8.0";
    ensemble[2].nodes = 1200;
    ensemble[2].outstanding = 101;
    ensemble[2].response_ms = 150;
    ensemble[2].recent_latency_ms = 450;
    CHECK(ensemble.notes(2) == Notes{"another number of nodes", "another version", "many requests wait",
                                     "450 ms per request", "slow to answer"});
  }
}

TEST_CASE("the leader's list of learners decides about servers that cannot be asked") {
  Ensemble ensemble(3);
  ensemble[2].source = ensemble[3].source = ServerReport::Source::none;
  CHECK(ensemble.summary() == "The ensemble serves its clients. 1 of 3 servers reported their state.");
  ensemble[1].learners = {2};
  ensemble[1].membership = ensemble.membership;
  complete_from_leader(ensemble.servers);
  CHECK(ensemble[2].is_serving());
  CHECK(ensemble.notes(3) == Notes{"not connected to the leader"});
}

TEST_CASE("health reports a nearly full etcd keyspace, its alarm, and an unavailable etcd API") {
  Ensemble ensemble(3);
  const auto report = [&](const ServerReport::Etcd& etcd) {
    ServerReport sent;
    sent.etcd = etcd;
    ensemble[2].etcd = parse_srvr("", more_of_srvr_text(sent)).etcd;
    return ensemble.notes(2);
  };
  CHECK(report({79, 100, false, ""}).empty());
  CHECK(report({85, 100, false, ""}) == Notes{"85 % of the etcd quota used"});
  CHECK(report({10, 100, false, "the leader is too old"}) == Notes{"etcd API unavailable"});
  CHECK(report({10, 100, false, "", {64, 100, false, {}}}).empty());
  CHECK(report({10, 100, false, "", {66, 100, false, {}}}) == Notes{"little memory left for etcd keys"});
  CHECK(report({10, 100, true, "", {76, 100, true, {3}}}) == Notes{"near its memory limit"});
  CHECK(report({10, 100, true, "", {0, 0, false, {1, 2}}}) == Notes{"etcd alarm NOSPACE of servers 1, 2"});
  CHECK(report({10, 100, true, ""}) == Notes{"etcd alarm NOSPACE"});
  CHECK(worst_of(ensemble.findings()) == Severity::critical);
}

}  // namespace paddock::reports
