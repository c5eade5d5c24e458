// The findings about isolation and readers, which protect data only if every server enforces them. Pure.
#pragma once

#include <vector>

#include "protocol/reports/server_findings.h"

namespace paddock::reports {

// Adds what defeats the isolation or the readers of this server.
void check_isolation_weaknesses(const ServerReport& report, const ServerFindings& out);
// Adds a finding if the server lacks the isolation that another has, or has other readers.
void check_isolation(const ServerReport& report, const std::vector<ServerReport>& all,
                     const ServerFindings& out);

}  // namespace paddock::reports
