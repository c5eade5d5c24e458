#include "protocol/reports/health.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include "protocol/reports/access_findings.h"
#include "protocol/reports/duplicate_ids.h"
#include "protocol/reports/isolation_findings.h"
#include "protocol/reports/link_findings.h"
#include "protocol/reports/replica_comparison.h"
#include "protocol/reports/server_findings.h"
#include "protocol/reports/setting_findings.h"
#include "protocol/reports/voters.h"

namespace paddock::reports {
namespace {

using Source = ServerReport::Source;
using Reports = std::vector<ServerReport>;
using Voters = std::set<ServerId>;

constexpr int64_t kStalledMs = 3000;
constexpr int64_t kQuorumSilentMs = 2000;  // a healthy leader is confirmed ten times a second
constexpr int64_t kLagTransactions = 1000;
constexpr int64_t kBacklogRequests = 100;
constexpr double kHighLatencyMs = 200;
constexpr double kSlowResponseMs = 100;
constexpr double kTimesTheMedian = 5;
constexpr double kDiskCritical = 0.03;
constexpr int64_t kAmpleDiskBytes = int64_t{16} << 30;  // enough, however large the disk is
constexpr double kEtcdQuotaWarning = 0.8;
constexpr double kMemoryWarning = 0.7;       // writes are refused from 85 %
constexpr double kEtcdMemoryWarning = 0.65;  // etcd's from 75 %

constexpr std::string_view kNotConnected = "not connected to the leader";

// Silence is no proof: the server may be frozen or cut off.
bool seems_stopped(const ServerReport& report) {
  return !report.responded && !report.is_listening && !report.timed_out && report.error != kNotConnected;
}

void check_service(const ServerReport& report, const ServerFindings& out) {
  if (report.stalled_ms >= kStalledMs) {
    out.add(Condition::stalled, Severity::critical, "stalled",
            fmt::format("has not served any request for {} s", report.stalled_ms / 1000),
            "Check its machine for a stalled disk, and for exhausted CPU or memory.");
  }
  if (report.restoring) {
    out.add(Condition::restoring, Severity::critical, "restoring a snapshot",
            "is restoring a snapshot, and clients wait until it has finished",
            "If no restore is running, one was interrupted: run it again.");
  } else if (!report.error.empty() && !report.responded) {
    out.add(Condition::unreachable, Severity::critical, report.error, "does not respond: " + report.error,
            report.is_listening
                ? "It is running. Check its certificate, its whitelist, the TLS options and the address."
            : seems_stopped(report) ? "Start it, or check its log and the network."
                                    : "Check whether it runs, and its log and the network.");
  } else if (!report.error.empty()) {
    out.add(Condition::not_serving, Severity::critical, report.error,
            "does not serve clients: " + report.error, "Read its log. See docs/troubleshooting.md.");
  } else if (report.mode == "read-only") {
    out.add(Condition::read_only, Severity::critical, "read-only", "has no quorum and serves only reads",
            "Check the other servers, and the network between them.");
  }
  if (const auto& preferred = report.preferred_leader) {
    out.add(Condition::leader_not_preferred, preferred->is_overdue ? Severity::warning : Severity::info,
            fmt::format("server {} is preferred: {}", preferred->server, preferred->reason),
            fmt::format("leads although server {} has a higher priority: {}", preferred->server,
                        preferred->reason),
            "The leadership moves once that has passed. See docs/leader-priority.md.");
  }
  if (report.is_dedicated_leader) {
    out.add(Condition::dedicated_leader, Severity::info, "accepts no clients", "leads and accepts no clients",
            "This follows from leaderServes=no.");
  }
  if (report.drained) {
    out.add(Condition::drained, Severity::warning, "drained", "is drained and accepts no clients",
            "Stop it, or return it to service with `paddock undrain`.");
  }
}

void check_state(const ServerReport& report, const ServerFindings& out) {
  if (report.is_state_wrong) {
    out.add(Condition::state_corrupt, Severity::critical, "wrong data in memory",
            report.is_serving() ? "serves data that fails its checksums, because no server has better data"
                                : "has wrong data in memory, and serves no clients until it is repaired",
            "Start all voters. If the finding stays, restore a backup. See docs/corruption.md.");
  } else if (!report.differs_from.empty()) {
    const std::string others = fmt::format("server{} {}", report.differs_from.size() > 1 ? "s" : "",
                                           fmt::join(report.differs_from, ", "));
    out.add(Condition::replicas_differ, Severity::warning, "data differs from " + others,
            "has other data than " + others,
            report.cannot_save_tree
                ? "A quorum agrees on other data, but this server cannot save its own first. Free space in "
                  "its dataDir; the log event state_not_repaired gives the cause."
                : "Compare them with `paddock diff`, and let the right one lead. Then start all voters on "
                  "this release, so that a quorum can decide. See docs/corruption.md.");
  } else if (!report.saved_tree.empty()) {
    out.add(Condition::state_repaired, Severity::warning, "data was replaced by the quorum's",
            "had other data than a quorum of the voters, and has copied theirs",
            fmt::format("Its previous data is kept in its dataDir: compare it with `paddock diff "
                        "snapshot:DATADIR/paddock/{} /`. A restart clears this finding.",
                        report.saved_tree));
  } else if (report.state_tolerated > 0) {
    out.add(
        Condition::state_corrupt, Severity::warning, "unresolved digest mismatch",
        "has continued after a digest mismatch, because no server had better data",
        "Check the transaction that the log event state_not_repaired names. A restart clears this finding.");
  } else if (report.state_repairs > 0) {
    out.add(Condition::state_repaired, Severity::warning, "data in memory was repaired",
            "has found wrong data in its memory, and has repaired it",
            "Test the memory of its machine. A restart clears this finding.");
  }
}

void check_limits(const ServerReport& report, const ServerFindings& out) {
  if (report.is_serving() && report.has_keeper_writes == false) {
    out.add(Condition::keeper_extensions, Severity::warning, "Keeper's reads only",
            "offers ClickHouse only the read extensions, because its leader does not support the writes",
            "Run this version of Paddock on every voter. See docs/clickhouse.md.");
  }
  if (report.sequence) {
    out.add_replicated(Condition::sequence_counter, Severity::warning,
                       "few sequence numbers left in " + report.sequence->node,
                       fmt::format("The sequence counter of {} is near its end: {} million numbers are left.",
                                   report.sequence->node, report.sequence->numbers_left / 1'000'000),
                       "If it gets sequential children, move them to a new node. See docs/limits.md.");
  }
  if (const std::string& keys = report.unsupported_restrictions; !keys.empty()) {
    out.add(Condition::unsupported_restriction, Severity::critical, "ignores " + keys,
            fmt::format("ignores {}, and so admits callers that Apache ZooKeeper rejects", keys),
            "Run `paddockd --check` there, and change the configuration as it says.");
  }
  if (report.max_sessions && report.sessions.value_or(0) >= *report.max_sessions) {
    out.add(Condition::session_limit, Severity::warning, "session limit reached",
            fmt::format("refuses new sessions, because the limit of {} is reached", *report.max_sessions),
            "Find the client that does not close its sessions, or raise paddock.maxSessions.");
  }
}

bool has_little_memory(const ServerReport::EtcdMemory& memory) {
  return memory.limit_bytes > 0 && static_cast<double>(memory.resident_bytes) >=
                                       kEtcdMemoryWarning * static_cast<double>(memory.limit_bytes);
}

void check_memory(const ServerReport& report, const ServerFindings& out) {
  const std::string remedy =
      "Delete nodes, delete and compact etcd keys, or raise the limit: the lower of paddock.maxMemoryMiB and "
      "the container's.";
  if (report.is_memory_full) {
    return out.add(Condition::memory_limit, Severity::critical, "memory limit reached",
                   "has reached its memory limit, and refuses writes that add data", remedy);
  }
  // With an etcd keyspace, check_etcd_memory() has warned earlier.
  if (!report.memory || (report.etcd && has_little_memory(report.etcd->memory))) return;
  const auto [used, limit] = *report.memory;
  if (limit <= 0 || static_cast<double>(used) < kMemoryWarning * static_cast<double>(limit)) return;
  out.add(Condition::low_memory, Severity::warning, "little memory left",
          fmt::format("uses {} MiB of its memory limit of {} MiB, and refuses writes that add data from 85 %",
                      used >> 20, limit >> 20),
          remedy);
}

// Nothing may look healthy only because it was not checked.
void check_examined(const ServerReport& report, const ServerFindings& out) {
  const std::string& error = report.port_error;
  if (report.source == Source::server && !error.empty()) {
    out.add(Condition::unreachable, Severity::warning, error, "runs, but its client port fails: " + error,
            "Check its certificate, its limits on connections, the address and the network.");
  } else if (report.source == Source::leader || report.source == Source::none) {
    const bool follows = report.source == Source::leader;
    out.add(Condition::unexamined, Severity::warning,
            !error.empty() ? error : (follows ? "not examined" : "state unknown"),
            fmt::format("{}could not be examined: {}", follows ? "is connected to the leader, but " : "",
                        error.empty() ? "its client port is unknown" : error),
            "Check its client port. Name that port in its server.N line, or in `paddock -s`.");
  }
}

void check_disk(const ServerReport& report, const ServerFindings& out) {
  if (report.hung_disk) {
    out.add(Condition::disk_hung, Severity::critical, "hung disk",
            fmt::format("has a hung disk: a write to its {} has been waiting for {}",
                        report.hung_disk->setting, duration_text(report.hung_disk->wait_ms)),
            "Check the device and the kernel's log. Stop no other voter until the disk works or this server "
            "is replaced.");
  }
  if (report.full_disk) {
    out.add_replicated(Condition::disk_full, Severity::critical, "disks are full",
                       "Writes that add data are refused, because too few voters have free disk space.",
                       "Delete nodes, delete and compact etcd keys, or enlarge the disks.");
  }
  if (!report.disk_free || report.disk_size.value_or(0) <= 0) return;
  const double share = static_cast<double>(*report.disk_free) / static_cast<double>(*report.disk_size);
  const int64_t level = report.disk_warning.value_or(least_disk_warning(*report.disk_size));
  if (!report.is_disk_low && *report.disk_free >= level) return;
  const bool is_critical = share < kDiskCritical && *report.disk_free < kAmpleDiskBytes;
  out.add(Condition::low_disk, is_critical ? Severity::critical : Severity::warning,
          fmt::format("{:.0f} % of the disk free", share * 100),
          fmt::format("has only {:.0f} % of its disk free", share * 100),
          "Writes that add data fail at the reserve, and the server exits when the disk is full. Free space "
          "or enlarge the disk. Do not delete Paddock's files.");
}

void check_certificates(const ServerReport& report, const ServerFindings& out) {
  std::vector<CertificateReport> expiring = report.ports.certificates;
  // An earlier version reports only the one that expires first.
  if (expiring.empty() && report.certificate)
    expiring.push_back({report.certificate->store, "", report.certificate->seconds_left});
  std::erase_if(expiring, [](const auto& one) { return one.seconds_left >= kCertificateWarningSeconds; });
  for (const auto& [store, subject, seconds] : expiring) {
    const std::string when = seconds < 0 ? "has expired" : "expires in " + duration_text(seconds * 1000);
    // A trust store may hold an expired CA that no peer uses any more.
    const bool fails_handshakes = seconds < 0 && store.ends_with("keyStore");
    out.add(
        Condition::certificate_expiry, fails_handshakes ? Severity::critical : Severity::warning,
        fmt::format("certificate {}{}", expiring.size() > 1 ? "in " + store + " " : "", when),
        fmt::format("has a certificate in {} that {}{}", store, when, subject.empty() ? "" : ": " + subject),
        "Renew the certificate, and send SIGHUP unless the server reloads certificates by itself.");
  }
}

void check_storage(const ServerReport::Scrub& scrub, const ServerFindings& out) {
  constexpr int64_t kRecentRepairMs = 86'400'000;
  if (!scrub.corrupt.empty()) {
    out.add(Condition::storage_corrupt, scrub.is_repair_failing ? Severity::critical : Severity::warning,
            "corrupt " + scrub.corrupt,
            fmt::format("has a corrupt {}, and {}", scrub.corrupt,
                        scrub.is_repair_failing ? "cannot repair it" : "is repairing it from memory"),
            "Do not restart it before the repair is complete. `paddock events` gives the file, and the "
            "reason if the repair fails.");
  }
  if (!scrub.repair_age_ms) return;
  const std::string age = duration_text(*scrub.repair_age_ms);
  out.add(Condition::storage_repaired,
          *scrub.repair_age_ms < kRecentRepairMs ? Severity::warning : Severity::info,
          fmt::format("corruption repaired {} ago", age),
          fmt::format("repaired corrupt files {} ago ({}; repairs on this disk: {})", age, scrub.repaired,
                      scrub.repairs),
          "Check the device and the kernel's log, and replace the disk.");
}

void check_ports(const PortsReport& ports, const ServerFindings& out) {
  for (const PortReport& port : ports.list) {
    if (port.is_up) continue;
    // The admin port is on by default, and servers on one machine all ask for the same number.
    out.add(Condition::port_down, port.name == "admin" ? Severity::info : Severity::warning,
            port.name + " port is down",
            fmt::format("cannot listen on its {} port, {}", port.name, port.address),
            fmt::format("Its log gives the reason. Free the port, or correct {}.", port.setting));
  }
  check_duplicate_ids(ports, out);
  if (ports.etcd_key_routes.local_backups) {
    out.add(Condition::etcd_keys_exposed, Severity::info, "etcd keys open to local backups",
            kLocalBackupsRisk, std::string(kLocalBackupsRemedy));
  }
  if (ports.etcd_key_routes.peer_ports) {
    out.add(Condition::etcd_keys_exposed, Severity::info, "etcd keys open to the quorum port", kPeerPortsRisk,
            std::string(kPeerPortsRemedy));
  }
}

void check_load(const ServerReport& report, const ServerFindings& out) {
  if (report.outstanding > kBacklogRequests) {
    out.add(Condition::request_backlog, Severity::warning, "many requests wait",
            fmt::format("has {} outstanding requests", report.outstanding),
            "`paddock top` shows which clients cause the load, and `paddock limit` sets a rate limit.");
  }
  if (const double ms = report.recent_latency_ms.value_or(0); ms >= kHighLatencyMs) {
    out.add(Condition::high_latency, Severity::warning, fmt::format("{:.0f} ms per request", ms),
            fmt::format("takes {:.0f} ms per request on average", ms),
            "`paddock slow` shows whether the disk, another server or the load is the cause.");
  }
}

void check_history(const ServerReport& report, const ServerFindings& out) {
  if (!report.history || (report.history->limit != "size" && report.history->limit != "disk")) return;
  const std::string reach = duration_text(report.history->reach_ms);
  out.add(Condition::short_history, Severity::info, "change history reaches back " + reach,
          "has a change history that reaches back only " + reach,
          report.history->limit == "size" ? "Raise paddock.history.maxBytes to keep more."
                                          : "Free disk space or enlarge the disk to keep more.");
}

// Returns true if memory is the reason why the server refuses etcd writes.
bool check_etcd_memory(const ServerReport::EtcdMemory& memory, const ServerFindings& out) {
  const std::string remedy =
      "Delete etcd keys and compact the keyspace, or raise paddock.maxMemoryMiB and the memory of the "
      "container or machine.";
  const std::string use = fmt::format("{} MiB of its memory limit of {} MiB", memory.resident_bytes >> 20,
                                      memory.limit_bytes >> 20);
  if (memory.is_near_limit) {
    out.add(Condition::etcd_space, Severity::critical, "near its memory limit",
            fmt::format("uses {}, so etcd writes are refused", use), remedy);
    return true;
  }
  if (!memory.alarmed_by.empty()) {
    const std::string servers = fmt::format("server{} {}", memory.alarmed_by.size() > 1 ? "s" : "",
                                            fmt::join(memory.alarmed_by, ", "));
    out.add_replicated(Condition::etcd_space, Severity::critical, "etcd alarm NOSPACE of " + servers,
                       fmt::format("etcd writes are refused because of the memory limit of {}.", servers),
                       remedy + " If that server is down, `etcdctl alarm disarm` clears its alarm.");
    return true;
  }
  if (has_little_memory(memory)) {
    out.add(Condition::etcd_space, Severity::warning, "little memory left for etcd keys",
            fmt::format("uses {}, and will soon refuse etcd writes", use), remedy);
  }
  return false;
}

void check_etcd(const ServerReport& report, const ServerFindings& out) {
  if (!report.etcd) return;
  const auto& [size, quota, has_alarm, problem, memory, is_corrupt, joining] = *report.etcd;
  const double share = quota > 0 ? static_cast<double>(size) / static_cast<double>(quota) : 0;
  const bool is_short_of_memory = report.is_memory_full || check_etcd_memory(memory, out);
  if (has_alarm && !is_short_of_memory && !report.full_disk) {
    out.add_replicated(
        Condition::etcd_space, Severity::critical, "etcd alarm NOSPACE",
        "etcd writes are refused because the alarm NOSPACE is active.",
        "Compact the keyspace or raise its quota. The alarm ends below 80 % of the quota, or with "
        "`etcdctl alarm disarm`.");
  } else if (share >= kEtcdQuotaWarning) {
    out.add_replicated(Condition::etcd_space, Severity::warning,
                       fmt::format("{:.0f} % of the etcd quota used", share * 100),
                       fmt::format("The etcd keyspace uses {:.0f} % of its quota.", share * 100),
                       "Compact the keyspace, enable automatic compaction, or raise the quota.");
  }
  if (is_corrupt) {
    out.add_replicated(Condition::etcd_unavailable, Severity::critical, "etcd alarm CORRUPT",
                       "etcd writes are refused because the alarm CORRUPT is active.",
                       "Only a client raises this alarm. Clear it with `etcdctl alarm disarm`.");
  }
  if (!joining.empty()) {
    out.add_replicated(
        Condition::etcd_member_joining, Severity::warning, "etcd member without a vote",
        fmt::format("These etcd members were added, but do not vote yet: {:x}.", fmt::join(joining, ", ")),
        "Start, promote or remove them. See docs/etcd-members.md.");
  }
  if (!problem.empty()) {
    out.add(Condition::etcd_unavailable, Severity::warning, "etcd API unavailable",
            "refuses etcd requests: " + problem, "ZooKeeper clients are not affected. See docs/etcd.md.");
  }
}

void check_one(const ServerReport& report, const ServerFindings& out) {
  check_examined(report, out);
  if (report.source != Source::server) return;
  check_service(report, out);
  check_state(report, out);
  check_limits(report, out);
  check_memory(report, out);
  check_disk(report, out);
  check_certificates(report, out);
  if (report.scrub) check_storage(*report.scrub, out);
  check_ports(report.ports, out);
  for (const Finding& f : access_findings(report)) out.add(f.what, f.severity, f.note, f.text, f.remedy);
  check_isolation_weaknesses(report, out);
  check_pending_addresses(report.ports, out);
  check_load(report, out);
  check_history(report, out);
  check_etcd(report, out);
}

template <class Value>
Value median(std::vector<Value> values) {
  const auto middle = values.begin() + static_cast<ptrdiff_t>(values.size() / 2);
  std::nth_element(values.begin(), middle, values.end());
  return *middle;
}

bool is_leader(const ServerReport& report) {
  return report.is_serving() && report.mode == "leader";
}

// The reference values against which each serving server is compared.
struct Baseline {
  int64_t newest_zxid = 0;
  int64_t nodes = 0;
  double response_ms = 0;
  std::string version;
  std::ptrdiff_t leaders = 0;
  bool has_keeper_extensions = false;  // on any server
};

bool is_comparable(const ServerReport& report) {
  return report.source == Source::server && report.error.empty() && !report.is_dedicated_leader;
}

// The same on all kinds and versions of server.
int64_t stored_nodes(const ServerReport& report) {
  return report.nodes + report.reserved_nodes.value_or(0);
}

Baseline baseline_of(const Reports& reports) {
  Baseline baseline;
  std::vector<int64_t> nodes;
  std::vector<double> responses;
  std::map<std::string, size_t> versions;
  for (const ServerReport& report : reports) {
    if (!is_comparable(report)) continue;
    baseline.newest_zxid = std::max(baseline.newest_zxid, report.zxid);
    if (!report.is_position_older) nodes.push_back(stored_nodes(report));
    if (report.response_ms > 0) responses.push_back(report.response_ms);
    ++versions[report.version];
    baseline.has_keeper_extensions = baseline.has_keeper_extensions || report.has_keeper_writes.has_value();
  }
  if (nodes.empty()) return baseline;
  baseline.nodes = median(nodes);
  // The console measures two of three servers, and the upper median would never find the slow one.
  if (responses.size() == 2 && std::ranges::count_if(reports, is_comparable) > 2)
    responses = {std::ranges::min(responses)};
  if (!responses.empty()) baseline.response_ms = median(responses);
  baseline.version =
      std::ranges::max_element(versions, {}, [](const auto& one) { return one.second; })->first;
  baseline.leaders = std::ranges::count_if(reports, is_leader);
  return baseline;
}

void compare(const ServerReport& report, const Baseline& baseline, size_t servers,
             const ServerFindings& out) {
  constexpr Severity kWarning = Severity::warning;
  if (report.mode == "leader" && baseline.leaders > 1) {
    out.add(Condition::two_leaders, kWarning, "there is another leader", "leads, and so does another server",
            "A deposed leader notices within syncLimit. If this lasts, the servers belong to two ensembles.");
  }
  if (report.mode == "standalone" && servers > 1) {
    out.add(Condition::standalone, kWarning, "stands alone", "runs standalone",
            "Compare its zoo.cfg with that of the other servers.");
  }
  // Apache ZooKeeper's learners report the previous epoch until the first write of the new one.
  const bool awaits_first_write = static_cast<uint32_t>(baseline.newest_zxid) == 0 &&
                                  report.mode != "leader" &&
                                  report.version.find("-paddock-") == std::string::npos;
  if (report.zxid >> 32 != baseline.newest_zxid >> 32) {
    if (!awaits_first_write) {
      out.add(Condition::older_epoch, kWarning, "in an older epoch", "is in an older epoch",
              "It has missed an election. Check its network, and restart it if this lasts.");
    }
  } else if (const int64_t lag = baseline.newest_zxid - report.zxid;
             lag > kLagTransactions && !report.is_position_older) {
    out.add(Condition::lagging, kWarning, fmt::format("{} transactions behind", lag),
            fmt::format("is {} transactions behind", lag), "Check its disk, its CPU and its network.");
  }
  if (!report.is_position_older &&
      std::abs(stored_nodes(report) - baseline.nodes) > std::max<int64_t>(100, baseline.nodes / 100)) {
    out.add(Condition::node_count_differs, kWarning, "another number of nodes",
            fmt::format("has {} nodes, and most servers have {}", stored_nodes(report), baseline.nodes),
            "It may be catching up. If this lasts, compare the servers with `paddock histories`.");
  }
  if (baseline.has_keeper_extensions && report.id && !report.has_keeper_writes.has_value()) {
    out.add(Condition::keeper_extensions, kWarning, "no Keeper extensions",
            "does not offer ClickHouse Keeper's extensions, and other servers do",
            "Set paddock.keeperExtensions=true on every server that ClickHouse connects to.");
  }
  if (report.version != baseline.version) {
    out.add(Condition::version_differs, kWarning, "another version",
            fmt::format("runs version {}, and most servers run {}", report.version, baseline.version),
            "This is expected during a rolling upgrade.");
  }
  if (report.response_ms > kSlowResponseMs && report.response_ms > kTimesTheMedian * baseline.response_ms) {
    out.add(Condition::slow_response, kWarning, "slow to answer", "responds slowly",
            "Check the load of its machine, and the network to it.");
  }
}

// A server that does not serve reports no version. Paddock's response then has the lines of `srvr more`.
bool runs_apache(const ServerReport& report) {
  if (!report.version.empty()) return !runs_paddock(report);
  return report.instance.empty() && report.error.find("not currently serving") != std::string::npos;
}

// Apache ZooKeeper does not report its own limit, so only the form of the setting tells.
void check_max_buffer(const ServerReport& report, const Reports& reports, const ServerFindings& out) {
  if (!report.raised_max_buffer || std::ranges::none_of(reports, runs_apache)) return;
  const int64_t bytes = *report.raised_max_buffer;
  out.add(
      Condition::max_buffer_differs, Severity::warning, "jute.maxbuffer above Apache's",
      fmt::format("has jute.maxbuffer={} from a setting that Apache ZooKeeper ignores, so one large write "
                  "can stop the Apache members",
                  bytes),
      fmt::format("Start all servers of both kinds with -Djute.maxbuffer={}, or remove the setting.", bytes));
}

// --- Quorums

struct VoterStates {
  Voters running;  // not known to be down; they may be waiting for a quorum
  std::vector<std::string> not_up;
  std::vector<std::string> not_running;
  std::vector<std::string> stopped;  // those of `not_running` that are not merely silent

  // Advises a start only for the stopped ones among `names`.
  std::string advice(std::string_view start, std::string_view ending, std::vector<std::string> names) const {
    std::erase_if(names, [this](const std::string& name) { return std::ranges::count(stopped, name) > 0; });
    std::vector<std::string> sentences;
    if (!stopped.empty())
      sentences.push_back(fmt::format("{} {}{}.", start, fmt::join(stopped, ", "), ending));
    if (!names.empty())
      sentences.push_back(fmt::format("Check the log and the network of {}.", fmt::join(names, ", ")));
    return fmt::format("{}", fmt::join(sentences, " "));
  }
};

VoterStates voter_states(const Reports& reports, const zab::Membership& membership) {
  VoterStates states;
  for (const auto& [id, member] : membership.members) {
    if (member.observer) continue;
    const auto report = std::ranges::find(reports, std::optional(id.value), &ServerReport::id);
    const bool is_known = report != reports.end() && report->source == Source::server;
    const std::string name = fmt::format("{} ({})", id.value, is_known ? report->server : "");
    if (is_known && (!report->error.empty() || report->mode == "read-only")) states.not_up.push_back(name);
    if (is_known && !report->error.empty() && !report->responded && !report->is_listening) {
      states.not_running.push_back(name);
      if (seems_stopped(*report)) states.stopped.push_back(name);
    } else {
      states.running.insert(id);
    }
  }
  return states;
}

bool has_role(const ServerReport& report) {
  return report.is_serving() && report.mode != "read-only";
}

// A standalone server has a role, but serves other data than the ensemble.
bool serves_ensemble(const ServerReport& report) {
  return has_role(report) && report.mode != "standalone";
}

// Followers keep their role for syncLimit after their leader has frozen, but no write succeeds.
bool is_leader_unresponsive(const Reports& reports) {
  const auto is_confirmed = [](const ServerReport& report) {
    return serves_ensemble(report) && report.quorum_silent_ms.value_or(kQuorumSilentMs) < kQuorumSilentMs;
  };
  if (std::ranges::any_of(reports, is_confirmed)) return false;
  const auto knows = [](const ServerReport& report) {
    return serves_ensemble(report) && report.quorum_silent_ms;
  };
  if (std::ranges::any_of(reports, knows)) return true;
  // Apache ZooKeeper and older servers do not report the confirmation.
  const auto is_known = [](const ServerReport& report) { return report.source == Source::server; };
  const auto follows = [](const ServerReport& report) {
    return has_role(report) && report.mode == "follower";
  };
  return std::ranges::all_of(reports, is_known) && std::ranges::any_of(reports, follows) &&
         std::ranges::none_of(reports, is_leader);
}

Finding unresponsive_leader() {
  return {Condition::leader_unresponsive,
          {},
          Severity::critical,
          "no leader",
          "The leader does not respond or has lost its quorum, so writes are blocked.",
          "The servers elect a new leader after syncLimit at the latest. Check the leader's machine."};
}

std::optional<Finding> check_quorum(const Reports& reports, const zab::Membership& membership) {
  const VoterStates voters = voter_states(reports, membership);
  // A standalone server can have members too: a single server.N line, or those of the data's origin.
  const bool is_alone = reports.size() == 1 || membership.voter_count() == 1;
  const bool has_service = std::ranges::any_of(reports, is_alone ? has_role : serves_ensemble);
  if (!has_service && std::ranges::any_of(reports, &ServerReport::restoring)) return std::nullopt;
  if (!has_service && !membership.is_quorum(voters.running)) {
    return Finding{Condition::no_quorum,
                   {},
                   Severity::critical,
                   "no quorum",
                   "The ensemble has no quorum, so no client can write.",
                   voters.advice("Start the missing voters:", "", voters.not_running)};
  }
  if (!has_service) {
    return Finding{Condition::no_leader,
                   {},
                   Severity::critical,
                   "no leader",
                   "The ensemble has no leader, so no client can write.",
                   voters.not_running.empty()
                       ? "An election takes less than a second. If this lasts, follow the reasons that the "
                         "servers give, and check the network between them."
                       : voters.advice("Start or reconnect the missing voters:", "", voters.not_running)};
  }
  if (is_leader_unresponsive(reports)) return unresponsive_leader();
  if (voters.not_up.empty()) return std::nullopt;
  const size_t spare = fault_tolerance(reports, membership).value_or(FaultTolerance()).failures;
  const size_t missing = voters.not_up.size();
  return Finding{Condition::voters_missing,
                 {},
                 Severity::warning,
                 "voters missing",
                 fmt::format("{} of {} servers {} missing. Clients are served, and {}.", missing,
                             membership.voter_count(), missing == 1 ? "is" : "are",
                             spare == 0 ? fmt::format("the loss of one more {} stop all writes",
                                                      membership.hierarchical ? "could" : "would")
                                        : fmt::format("{} more may be lost", spare)),
                 voters.advice("Start", ", or read the log there", voters.not_up)};
}

std::string voters_text(const zab::Membership& membership) {
  std::vector<int64_t> ids;
  for (const auto& [id, member] : membership.members) {
    if (!member.observer) ids.push_back(id.value);
  }
  return fmt::format("{}", fmt::join(ids, ", "));
}

// A server follows a leader that does not count its vote, and nothing in its own state shows that.
void check_votes(const ServerReport& report, const zab::Membership& in_force, const ServerFindings& out) {
  if (!report.id || report.mode == "standalone") return;
  if (report.etcd && std::ranges::count(report.etcd->joining, *report.id) > 0) return;
  const bool is_voter = in_force.is_voter(ServerId{*report.id});
  if (has_role(report) && report.mode == (is_voter ? "observer" : "follower")) {
    out.add(Condition::not_voting, Severity::warning, "does not vote",
            is_voter ? "runs as an observer, but the ensemble counts on its vote"
                     : "does not vote: the voters are " + voters_text(in_force),
            "If its /readyz says that it has not been found yet, wait for DNS, and stop no other voter. "
            "Otherwise give all servers the same server.N lines and restart them one at a time, or use "
            "`paddock reconfig`. Stop a server that was removed.");
  } else if (is_voter && report.membership && !have_same_quorums(*report.membership, in_force)) {
    const std::string own = voters_text(*report.membership);
    out.add(
        Condition::membership_differs, Severity::warning, "other voters configured",
        own == voters_text(in_force) ? "has other weights or groups than the rest of the ensemble"
                                     : fmt::format("is configured with the voters {}, but the voters are {}",
                                                   own, voters_text(in_force)),
        "Give all servers the same server.N, group.N and weight.N lines, and restart them one at a time.");
  }
}

Finding unknown_membership() {
  return {Condition::unexamined,
          {},
          Severity::warning,
          "members unknown",
          "The members of the ensemble could not be read, so its quorum was not examined.",
          "Check that this client can open a session and read /zookeeper/config."};
}

// While other servers serve, clients move there, so the loss of one server is only a warning.
void lower_severity_of_outages(const Reports& reports, std::vector<Finding>& findings) {
  if (std::ranges::none_of(reports, has_role)) return;
  for (Finding& finding : findings) {
    const Condition what = finding.what;
    if (what == Condition::unreachable || what == Condition::not_serving || what == Condition::read_only)
      finding.severity = Severity::warning;
  }
}

}  // namespace

bool Finding::rejects_clients() const {
  return what == Condition::unreachable || what == Condition::not_serving || what == Condition::restoring ||
         what == Condition::drained || what == Condition::dedicated_leader;
}

std::string_view name_of(Severity severity) {
  static constexpr std::array<std::string_view, 3> kNames = {"info", "warning", "critical"};
  return kNames.at(static_cast<size_t>(severity));
}

std::string_view name_of(Condition condition) {
  static constexpr auto kNames = std::to_array<std::string_view>({"stalled",
                                                                  "disk_hung",
                                                                  "restoring",
                                                                  "state_corrupt",
                                                                  "no_quorum",
                                                                  "no_leader",
                                                                  "leader_unresponsive",
                                                                  "voters_missing",
                                                                  "peer_ports_on_loopback",
                                                                  "peer_unreachable",
                                                                  "unreachable",
                                                                  "not_serving",
                                                                  "read_only",
                                                                  "memory_limit",
                                                                  "disk_full",
                                                                  "unsupported_restriction",
                                                                  "session_limit",
                                                                  "drained",
                                                                  "two_leaders",
                                                                  "duplicate_id",
                                                                  "standalone",
                                                                  "not_voting",
                                                                  "membership_differs",
                                                                  "members_ignored",
                                                                  "address_change_pending",
                                                                  "unexamined",
                                                                  "low_disk",
                                                                  "low_memory",
                                                                  "certificate_expiry",
                                                                  "revocations_unusable",
                                                                  "revocations_differ",
                                                                  "ca_round_differs",
                                                                  "super_password_differs",
                                                                  "administrators_differ",
                                                                  "cas_differ",
                                                                  "client_certificate_expiry",
                                                                  "isolation_differs",
                                                                  "readers_differ",
                                                                  "isolation_weakened",
                                                                  "services_hidden",
                                                                  "storage_corrupt",
                                                                  "storage_repaired",
                                                                  "port_down",
                                                                  "etcd_keys_exposed",
                                                                  "replicas_differ",
                                                                  "state_repaired",
                                                                  "older_epoch",
                                                                  "lagging",
                                                                  "node_count_differs",
                                                                  "max_buffer_differs",
                                                                  "version_differs",
                                                                  "request_backlog",
                                                                  "high_latency",
                                                                  "slow_response",
                                                                  "dedicated_leader",
                                                                  "short_history",
                                                                  "sequence_counter",
                                                                  "etcd_space",
                                                                  "etcd_unavailable",
                                                                  "etcd_member_joining",
                                                                  "keeper_extensions",
                                                                  "leader_not_preferred"});
  static_assert(kNames.size() == kConditionCount);
  return kNames.at(static_cast<size_t>(condition));
}

int64_t least_disk_warning(int64_t disk_bytes) {
  return std::min(disk_bytes / 10, kAmpleDiskBytes);
}

std::vector<Finding> check_server(const ServerReport& report) {
  std::vector<Finding> findings;
  const ServerFindings out(report, 0, findings);
  check_one(report, out);
  if (is_leader_unresponsive({report}) && report.quorum_silent_ms) findings.push_back(unresponsive_leader());
  return findings;
}

void complete_from_leader(Reports& reports) {
  const auto found = std::ranges::find_if(reports, is_leader);
  if (found == reports.end()) return;
  const ServerReport leader = *found;
  if (!leader.learners || !leader.membership) return;
  const auto observes = [&leader](int64_t id) { return std::ranges::count(leader.observers, id) > 0; };
  for (const int64_t id : *leader.learners) {
    if (observes(id) || std::ranges::count(reports, std::optional(id), &ServerReport::id) > 0) continue;
    ServerReport& report = reports.emplace_back();
    report.server = name_without_address(id);
    report.source = Source::none;
    report.id = id;
  }
  for (ServerReport& report : reports) {
    const bool was_refused = !report.error.empty() && !report.responded && !report.timed_out;
    if (!report.id || (report.source != Source::none && !was_refused)) continue;
    const bool is_observer = leader.membership->is_observer(ServerId{*report.id}) || observes(*report.id);
    if (std::ranges::count(*leader.learners, *report.id) > 0) {
      report.source = Source::leader;
      if (was_refused) report.port_error = std::exchange(report.error, {});
      report.mode = is_observer ? "observer" : "follower";
    } else if (!was_refused && !is_observer) {  // an observer may learn from a follower
      report.source = Source::server;
      report.error = kNotConnected;
    }
  }
}

std::vector<Finding> check_ensemble(const Reports& received, const std::optional<zab::Membership>& known) {
  const Reports reports = cross_checked(received);
  const std::optional<zab::Membership> membership = membership_in_force(reports, known);
  std::vector<Finding> findings;
  if (!membership && std::ranges::any_of(reports, serves_ensemble)) findings.push_back(unknown_membership());
  if (membership && membership->voter_count() > 0) {
    if (auto finding = check_quorum(reports, *membership)) findings.push_back(std::move(*finding));
    check_links(reports, *membership, findings);
  }
  const Baseline baseline = baseline_of(reports);
  for (size_t i = 0; i < reports.size(); ++i) {
    const ServerFindings out(reports[i], i, findings);
    check_one(reports[i], out);
    check_max_buffer(reports[i], reports, out);
    check_loopback(reports[i], reports, out);
    for (const Finding& f : compare_revocations(reports[i], reports))
      out.add(f.what, f.severity, f.note, f.text, f.remedy);
    compare_shared_settings(reports[i], reports, out);
    check_isolation(reports[i], reports, out);
    check_ignored_members(reports[i], reports, out);
    if (membership) check_votes(reports[i], *membership, out);
    if (is_comparable(reports[i])) compare(reports[i], baseline, reports.size(), out);
  }
  lower_severity_of_outages(reports, findings);
  std::ranges::stable_sort(findings, [](const Finding& a, const Finding& b) {
    return a.severity != b.severity ? a.severity > b.severity : a.what < b.what;
  });
  return findings;
}

std::vector<Finding> without_repetitions(const std::vector<Finding>& findings) {
  std::vector<Finding> kept;
  for (const Finding& finding : findings) {
    const auto repeats = [&finding](const Finding& other) {
      return other.is_replicated && other.what == finding.what && other.severity == finding.severity;
    };
    // The server that has raised an alarm reports the cause itself.
    const auto is_cause = [&finding](const Finding& other) {
      return !other.is_replicated && other.what == finding.what && other.severity == Severity::critical &&
             finding.severity == Severity::critical;
    };
    if (!finding.is_replicated ||
        (std::ranges::none_of(kept, repeats) && std::ranges::none_of(findings, is_cause)))
      kept.push_back(finding);
  }
  return kept;
}

Severity worst_of(const std::vector<Finding>& findings) {
  Severity worst = Severity::info;
  for (const Finding& finding : findings) worst = std::max(worst, finding.severity);
  return worst;
}

std::string summary_of(const Reports& reports, const std::vector<Finding>& findings) {
  if (worst_of(findings) > Severity::info) return findings.front().text;
  if (reports.size() <= 1) return "This server is healthy.";
  const auto known = static_cast<size_t>(std::ranges::count(reports, Source::server, &ServerReport::source));
  if (known == reports.size()) return fmt::format("All {} servers are healthy.", known);
  return fmt::format("The ensemble serves its clients. {} of {} servers reported their state.", known,
                     reports.size());
}

std::string duration_text(int64_t ms) {
  const int64_t minutes = ms / 60'000;
  if (minutes < 2) return fmt::format("{} s", ms / 1000);
  if (minutes < 120) return fmt::format("{} min", minutes);
  const int64_t hours = minutes / 60;
  return hours < 48 ? fmt::format("{} h", hours) : fmt::format("{} days", hours / 24);
}

}  // namespace paddock::reports
