// What follows from paddock.isolation and paddock.reader.NAME for the etcd port and for the health report.
#pragma once

#include "protocol/reports/port_report.h"
#include "server/config/settings/settings.h"

namespace paddock {

// Requires: `settings` has the options of the tree, of access and of the etcd port.
etcd::CertificateRules etcd_certificate_rules(const config::Config& config, const Settings& settings);

// Without `has_open_root`, which depends on the data.
reports::IsolationReport isolation_report(const Settings& settings);

}  // namespace paddock
