// The health finding `duplicate_id`: two running machines claim one server id. Pure.
#pragma once

#include "protocol/reports/port_report.h"
#include "protocol/reports/server_findings.h"

namespace paddock::reports {

void check_duplicate_ids(const PortsReport& ports, const ServerFindings& out);

}  // namespace paddock::reports
