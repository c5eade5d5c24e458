// The rules of health.h about the links between the servers, and about the addresses that they use. Pure.
#pragma once

#include <vector>

#include "protocol/reports/server_findings.h"

namespace paddock::reports {

// Adds to each report what only the others show about who runs.
std::vector<ServerReport> cross_checked(const std::vector<ServerReport>& reports);

// Adds a finding for each broken link between the voters.
void check_links(const std::vector<ServerReport>& reports, const zab::Membership& membership,
                 std::vector<Finding>& findings);
void check_loopback(const ServerReport& report, const std::vector<ServerReport>& reports,
                    const ServerFindings& out);

void check_pending_addresses(const PortsReport& ports, const ServerFindings& out);
// Ignored lines are usual where a tool writes zoo.cfg. So they are a finding only if the server does not
// serve, or cannot reach a member whose line it ignores.
void check_ignored_members(const ServerReport& report, const std::vector<ServerReport>& reports,
                           const ServerFindings& out);

}  // namespace paddock::reports
