// The commands `scrub` and `scrub_status`, for the admin port and the shell. The caller checks permissions.
#pragma once

#include <string>

#include "server/admin/insight_reports.h"

namespace paddock::admin {

Report report_scrub_status(const ServerView& view);
// Reports the status before the scrub, and as "number" the value of "completed" after it.
Report start_scrub(ServerView& view, const std::string& address);

}  // namespace paddock::admin
