#include <catch2/catch.hpp>

#include "protocol/reports/health.h"

namespace paddock::reports {

TEST_CASE("health warns of hard quotas only on a server that reports that it does not enforce them") {
  const auto findings = [](std::optional<bool> enforces, int64_t hard_quotas) {
    ServerReport sent;
    sent.enforces_quotas = enforces;
    sent.hard_quotas = hard_quotas;
    return check_server(parse_srvr("a:2181", "Mode: standalone\n" + more_of_srvr_text(sent)));
  };
  CHECK(findings(true, 2).empty());
  CHECK(findings(false, 0).empty());
  CHECK(findings(std::nullopt, 2).empty());
  const std::vector<Finding> found = findings(false, 2);
  REQUIRE(found.size() == 1);
  CHECK(found.front().what == Condition::quota_not_enforced);
  CHECK(found.front().severity == Severity::warning);
}

}  // namespace paddock::reports
