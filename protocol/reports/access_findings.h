// The findings about whom a server locks out: revoked and expiring client certificates, and the clients of
// the discovery ports. Each text continues a sentence whose subject is the server. Pure.
#pragma once

#include <string>
#include <vector>

#include "protocol/reports/health.h"
#include "protocol/reports/server_report.h"

namespace paddock::reports {

// Those that follow from one report alone.
std::vector<Finding> access_findings(const ServerReport& report);
// "the certificate of CN=web expires in 2 days"
std::string expiry_text(const ServerReport::ClientCertificate& certificate);
// A finding if the revocation list of `report` is not the most complete one in `all`.
std::vector<Finding> compare_revocations(const ServerReport& report, const std::vector<ServerReport>& all);

}  // namespace paddock::reports
