#include "server/admin/scrub_reports.h"

namespace paddock::admin {

Report report_scrub_status(const ServerView& view) {
  return [report = view.report()] {
    const auto scrub = report.scrub.value_or(reports::ServerReport::Scrub{});
    const auto number = [](const std::optional<int64_t>& value) { return value ? Json(*value) : Json(); };
    const auto text = [](const std::string& value) { return value.empty() ? Json() : Json(value); };
    return Json{{"instance", report.instance},
                {"running", scrub.is_running},
                {"completed", scrub.completed},
                {"verified_bytes", scrub.bytes},
                {"scrub_age_ms", number(scrub.age_ms)},
                {"corrupt", text(report.is_state_wrong ? "memory" : scrub.corrupt)},
                {"repair_failing", scrub.is_repair_failing},
                {"repairs", scrub.repairs},
                {"memory_repairs", report.state_repairs},
                {"last_repaired", text(scrub.repaired)},
                {"repair_age_ms", number(scrub.repair_age_ms)}};
  };
}

Report start_scrub(ServerView& view, const std::string& address) {
  const Report before = report_scrub_status(view);
  return [before, number = view.start_scrub(address)] {
    Json status = before();
    status["running"] = true;
    status["number"] = number;
    return status;
  };
}

}  // namespace paddock::admin
