#include <catch2/catch.hpp>

#include "protocol/reports/health.h"

namespace paddock::reports {

TEST_CASE("Corruption is critical if its repair fails, and a repair is a warning for a day") {
  ServerReport own;
  ServerReport::Scrub& scrub = own.scrub.emplace(ServerReport::Scrub{});
  const auto findings = [&own] {
    std::string text;
    for (const Finding& each :
         check_server(parse_srvr("a:2181", "Mode: standalone\n" + more_of_srvr_text(own))))
      text += fmt::format("{} {};", name_of(each.what), name_of(each.severity));
    return text;
  };
  CHECK(findings().empty());
  scrub.corrupt = "checkpoint";
  CHECK(findings() == "storage_corrupt warning;");
  scrub.is_repair_failing = true;
  CHECK(findings() == "storage_corrupt critical;");
  scrub = {};
  scrub.repair_age_ms = 86'399'999;
  CHECK(findings() == "storage_repaired warning;");
  scrub.repair_age_ms = 86'400'000;
  CHECK(findings() == "storage_repaired info;");
}

}  // namespace paddock::reports
