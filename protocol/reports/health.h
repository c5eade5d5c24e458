// The health model: the only rules by which Paddock judges a server or an ensemble. `paddock health`, the web
// console, the probes and the metrics all render its findings. Pure; it accepts any reports.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/reports/server_report.h"

namespace paddock::reports {

enum class Severity : uint8_t {
  info,     // healthy, but worth knowing
  warning,  // clients are served; an operator should act
  critical  // clients are not served, or soon will not be
};

// The names are an interface: see name_of(). A new condition reaches the general rules of
// conf/monitoring/alerts.yml by itself.
enum class Condition : uint8_t {
  stalled,
  disk_hung,
  restoring,
  state_corrupt,
  no_quorum,
  no_leader,
  leader_unresponsive,
  voters_missing,
  peer_ports_on_loopback,
  peer_unreachable,
  unreachable,
  not_serving,
  read_only,
  memory_limit,
  disk_full,
  unsupported_restriction,
  session_limit,
  drained,
  two_leaders,
  duplicate_id,
  standalone,
  not_voting,
  membership_differs,
  members_ignored,
  address_change_pending,
  unexamined,
  low_disk,
  low_memory,
  certificate_expiry,
  revocations_unusable,
  revocations_differ,
  ca_round_differs,
  super_password_differs,
  administrators_differ,
  cas_differ,
  client_certificate_expiry,
  isolation_differs,
  readers_differ,
  isolation_weakened,
  services_hidden,
  storage_corrupt,
  storage_repaired,
  port_down,
  etcd_keys_exposed,
  replicas_differ,
  state_repaired,
  older_epoch,
  lagging,
  node_count_differs,
  max_buffer_differs,
  version_differs,
  request_backlog,
  high_latency,
  slow_response,
  dedicated_leader,
  short_history,
  sequence_counter,
  etcd_space,
  etcd_unavailable,
  etcd_member_joining,
  keeper_extensions,
  leader_not_preferred,
};
inline constexpr size_t kConditionCount = static_cast<size_t>(Condition::leader_not_preferred) + 1;

struct Finding {
  Condition what;
  std::optional<size_t> where;  // an index into the reports; nothing: the whole ensemble
  Severity severity = Severity::warning;
  std::string note;    // a few words for a table: "1001 transactions behind"
  std::string text;    // a sentence that names the server
  std::string remedy;  // what to do
  // It concerns the etcd keyspace, which is replicated, so every server reports it. The text names none.
  bool is_replicated = false;

  // The server accepts no client sessions. Only such a finding fails a readiness probe.
  bool rejects_clients() const;
};

std::string_view name_of(Severity severity);
std::string_view name_of(Condition condition);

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

}  // namespace paddock::reports
