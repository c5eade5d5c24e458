// The health model: the only rules by which Paddock judges a server or an ensemble. `paddock health`, the web
// console, the probes and the metrics all render its findings. Pure; it accepts any reports.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/reports/conditions.h"
#include "protocol/reports/server_report.h"

namespace paddock::reports {

enum class Severity : uint8_t {
  info,     // healthy, but worth knowing
  warning,  // clients are served; an operator should act
  critical  // clients are not served, or soon will not be
};

struct Finding {
  Condition what;
  std::optional<size_t> where;  // an index into the reports; nothing: the whole ensemble
  Severity severity = Severity::warning;
  std::string note;    // a few words for a table: "1001 transactions behind"
  std::string text;    // a sentence that names the server
  std::string remedy;  // what to do
  // It concerns the etcd keyspace, which is replicated, so every server reports it. The text names none.
  bool is_replicated = false;

  bool rejects_clients() const { return has_trait(what, kRejectsClients); }
};

std::string_view name_of(Severity severity);

// The free bytes below which a disk of this size is reported, whatever its server's reserve.
int64_t least_disk_warning(int64_t disk_bytes);

// The findings that follow from one report alone.
std::vector<Finding> check_server(const ServerReport& report);

// Uses the leader's list of learners for servers that could not be asked, or whose client port refused the
// connection, and appends the followers that have no report. Call it before check_ensemble().
void complete_from_leader(std::vector<ServerReport>& reports);

// All findings, the most severe first. Quorums follow membership_in_force() of `known`, with its weights and
// groups; a report belongs to the member with its id. Whatever could not be examined is a finding too.
std::vector<Finding> check_ensemble(const std::vector<ServerReport>& reports,
                                    const std::optional<zab::Membership>& known);
// For a list that is not by server: keeps one of the findings that all servers report.
std::vector<Finding> without_repetitions(const std::vector<Finding>& findings);

// Severity::info if there is no finding.
Severity worst_of(const std::vector<Finding>& findings);
// The state of the ensemble in one sentence.
std::string summary_of(const std::vector<ServerReport>& reports, const std::vector<Finding>& findings);
// "65 min", "7 days"
std::string duration_text(int64_t ms);
// "the certificate of CN=web expires in 2 days"
std::string expiry_text(const ServerReport::CertificateExpiry& certificate);

}  // namespace paddock::reports
