#include <catch2/catch.hpp>

#include "protocol/reports/health.h"

namespace paddock::reports {
namespace {

std::vector<Finding> findings_through_srvr(const ServerReport& own) {
  return check_ensemble({parse_srvr("a:2181", "Mode: standalone\n" + more_of_srvr_text(own))}, std::nullopt);
}

}  // namespace

TEST_CASE("A slow disk is one warning, with the remedies that apply to that disk") {
  using Catch::Contains;
  ServerReport own;
  own.history = {1000, "none"};
  const auto finding_for = [&own](ServerReport::SlowDisk disk) {
    own.slow_disk = std::move(disk);
    const std::vector<Finding> findings = findings_through_srvr(own);
    REQUIRE(findings.size() == 1);
    CHECK(name_of(findings.front().what) == "slow_disk");
    CHECK(findings.front().severity == Severity::warning);
    return findings.front();
  };
  const Finding shared = finding_for({"dataDir", 2340});
  CHECK(shared.text == "Server a:2181 has a slow disk: writes wait 2.3 s for a sync in its dataDir.");
  CHECK_THAT(shared.remedy, Contains("move dataLogDir") && Contains("paddock.history.hours=0"));
  CHECK_THAT(finding_for({"dataLogDir", 2340}).remedy, !Contains("dataLogDir") && !Contains("history"));
  const Finding backlog = finding_for({"dataDir", std::nullopt});
  CHECK_THAT(backlog.text, Contains("delayed until its dataDir has caught up"));
  CHECK_THAT(backlog.remedy, !Contains("dataLogDir") && Contains("paddock.history.hours=0"));
  own.history.reset();
  CHECK_THAT(finding_for({"dataDir", std::nullopt}).remedy, !Contains("history"));
}

TEST_CASE("The lag and the gaps of the change history are information") {
  const auto [history, expected] = GENERATE(table<ServerReport::History, std::string>({
      {{1000, "none", 60'000, 100'000, false}, ""},
      {{1000, "none", 100, 50 << 20, false}, ""},
      {{1000, "gap", 0, 0, false}, ""},  // after a snapshot
      {{1000, "age", 0, 0, true}, ""},
      {{1000, "none", 9000, 50 << 20, false}, "history_lagging "},
      {{1000, "gap", 0, 0, true}, "history_gap "},
      {{1000, "none", 9000, 50 << 20, true}, "history_lagging history_gap "},
  }));
  ServerReport own;
  own.history = history;
  std::string names;
  for (const Finding& finding : findings_through_srvr(own)) {
    names += std::string(name_of(finding.what)) + " ";
    CHECK(finding.severity == Severity::info);
    CHECK_THAT(finding.remedy, Catch::Contains("paddock.history.hours=0"));
  }
  CHECK(names == expected);
}

}  // namespace paddock::reports
