// Collects the report of every server of an ensemble, for `paddock health` and `paddock drain`.
//
// The servers on the command line are asked directly. The other members report through the leader, so their
// client ports need not be known or reachable. Without a leader, and for Apache ZooKeeper and older Paddock
// servers, the members are asked directly too. A voter that any server's configuration names is a member.
#pragma once

#include <optional>
#include <vector>

#include "client/program/shell/shell.h"
#include "protocol/reports/server_report.h"

namespace paddock::client::shell {

struct Survey {
  std::vector<reports::ServerReport> reports;  // each server once: first those of `given`, then by id
  std::optional<zab::Membership> membership;   // nothing: standalone, or no server reported it
};

// Never fails: a server that does not respond has a report with an error. Requires: `given` is not empty.
Survey survey_ensemble(const std::vector<HostPort>& given, const ShellOptions& shell);

// The client addresses of the members that the `given` servers report. No other server is contacted.
// Returns nothing if none responds within the connect timeout.
std::optional<std::vector<HostPort>> member_addresses(const std::vector<HostPort>& given,
                                                      const ConnectionOptions& options);

}  // namespace paddock::client::shell
