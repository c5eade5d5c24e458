#include "protocol/reports/replica_comparison.h"

#include <catch2/catch.hpp>

namespace paddock::reports {
namespace {

using ReplicaNotes = std::vector<std::string>;

// The Apache servers a, b and c, led by a.
struct ApacheEnsemble {
  ApacheEnsemble() {
    for (const char* name : {"a", "b", "c"}) {
      replicas.emplace_back().index = reports.size();
      ServerReport& report = reports.emplace_back();
      report.server = name;
      report.version = "3.8.0";
      report.mode = reports.size() == 1 ? "leader" : "follower";
    }
  }

  ReplicaNotes notes(Severity severity = Severity::warning) const {
    ReplicaNotes found;
    for (const Finding& finding : compare_replicas(reports, replicas)) {
      if (finding.severity == severity)
        found.push_back(reports.at(*finding.where).server + ": " + finding.note);
    }
    return found;
  }

  std::vector<ServerReport> reports;
  std::vector<Replica> replicas;
};

}  // namespace

TEST_CASE("digests and mismatch counts are read from four-letter words and from the AdminServer") {
  const DigestsByZxid expected = {{0x100000080, 17}, {0x100000100, -4}};
  CHECK(parse_digests("100000080: 17\n100000100: -4\nnot: a digest\n") == expected);
  CHECK(parse_digests(R"({"digests": [{"zxid": 4294967424, "digest": 17}, 5, {"zxid": "x"},
                                      {"zxid": 4294967552, "digest": -4}]})") == expected);
  CHECK(parse_digests("This ZooKeeper instance is not currently serving requests\n").empty());
  CHECK(parse_mismatch_count("zk_a\t1\nzk_digest_mismatches_count\t12\nzk_b\t2\n") == 12);
  CHECK(parse_mismatch_count("zk_digest_mismatches_count_total\t1.0000012E7\n") == 10'000'012);
  CHECK(parse_mismatch_count(R"({"digest_mismatches_count" : 3, "b" : 4})") == 3);
  CHECK_FALSE(parse_mismatch_count(R"({"digest_mismatches_count" : null, "b" : 4})"));
  CHECK_FALSE(parse_mismatch_count("zk_a\t1\n"));
}

TEST_CASE("replicas are compared at the newest zxid that both have a digest of") {
  ApacheEnsemble ensemble;
  ensemble.replicas[0].digests = DigestsByZxid{{128, 1}, {256, 2}, {384, 3}};
  ensemble.replicas[1].digests = DigestsByZxid{{128, 9}, {256, 2}};
  ensemble.replicas[2].digests = DigestsByZxid{{256, 2}, {384, 3}, {512, 4}};
  CHECK(compare_replicas(ensemble.reports, ensemble.replicas).empty());
  ensemble.replicas[1].digests = DigestsByZxid{{128, 1}, {256, 9}};
  CHECK(ensemble.notes() == ReplicaNotes{"b: data differs from a and c"});
  ensemble.replicas[2].digests.reset();
  CHECK(ensemble.notes() == ReplicaNotes{"a: data differs from b", "b: data differs from a"});
  CHECK(ensemble.notes(Severity::info).size() == 1);
}

TEST_CASE("a follower's check of a new transaction outweighs older digests") {
  ApacheEnsemble ensemble;
  for (Replica& replica : ensemble.replicas) replica.digests = DigestsByZxid{{128, replica.index + 1}};
  ensemble.replicas[1].matches_leader = ensemble.replicas[2].matches_leader = true;
  CHECK(compare_replicas(ensemble.reports, ensemble.replicas).empty());
  for (Replica& replica : ensemble.replicas) replica.digests = DigestsByZxid{{128, 1}};
  ensemble.replicas[2].matches_leader = false;
  CHECK(ensemble.notes() == ReplicaNotes{"c: data differs from a and b"});
  ensemble.replicas[1].matches_leader = false;
  CHECK(ensemble.notes() == ReplicaNotes{"a: data differs from b and c"});
}

TEST_CASE("node counts show a difference only at the same zxid, and never prove equality") {
  ApacheEnsemble ensemble;
  ensemble.replicas[0].count = ensemble.replicas[1].count = Replica::NodeCount{7, 10};
  ensemble.replicas[2].count = Replica::NodeCount{8, 11};
  CHECK(ensemble.notes().empty());
  CHECK(ensemble.notes(Severity::info).size() == 3);
  ensemble.replicas[2].count->zxid = 7;
  CHECK(ensemble.notes() == ReplicaNotes{"c: data differs from a and b"});
}

TEST_CASE("servers whose digests are disabled count as not compared") {
  ApacheEnsemble ensemble;
  for (Replica& replica : ensemble.replicas) {
    replica.digests = DigestsByZxid{{128, 5}};
    replica.has_mismatch_count = true;
    replica.matches_leader = true;
  }
  ensemble.replicas[0].digests = DigestsByZxid{{128, 0}};
  CHECK(ensemble.notes().empty());
  CHECK(ensemble.notes(Severity::info) == ReplicaNotes{"a: data not compared: no digests"});
}

TEST_CASE("the option --admin-port is not advised if it was given") {
  ApacheEnsemble ensemble;
  for (Replica& replica : ensemble.replicas) replica.admin_port = 8080;
  ensemble.replicas[0].admin_error = "Connection refused";
  const ReplicaNotes notes = ensemble.notes(Severity::info);
  CHECK(notes.at(0) == "a: data not compared: no AdminServer on port 8080; whitelist hash and mntr");
  CHECK(notes.at(1) == "b: data not compared: whitelist hash and mntr");
  CHECK_THAT(compare_replicas(ensemble.reports, ensemble.replicas).at(0).remedy,
             Catch::Contains("Connection refused"));
}

}  // namespace paddock::reports
