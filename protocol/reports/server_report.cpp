#include "protocol/reports/server_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"
#include "protocol/membership/membership_lines.h"

namespace paddock::reports {
namespace {

// No real duration is longer, and arithmetic on it cannot overflow.
constexpr int64_t kMaxSeconds = int64_t{1} << 40;

// The value of the first line that begins with `key`.
std::optional<std::string_view> value_of(std::string_view text, std::string_view key) {
  for (const std::string_view line : split(text, '\n')) {
    if (line.starts_with(key)) return trim(line.substr(key.size()));
  }
  return std::nullopt;
}

std::string text_of(std::string_view text, std::string_view key) {
  return std::string(value_of(text, key).value_or(""));
}

std::optional<int64_t> count_of(std::string_view text, std::string_view key) {
  const std::string value = text_of(text, key);
  if (value.empty()) return std::nullopt;
  return std::max(std::strtoll(value.c_str(), nullptr, 0), 0LL);
}

std::optional<ServerReport::Scrub> scrub_of(std::string_view text) {
  const auto completed = count_of(text, "Scrubs: ");
  if (!completed) return std::nullopt;
  return ServerReport::Scrub{.completed = *completed,
                             .age_ms = count_of(text, "Scrub age ms: "),
                             .is_running = value_of(text, "Scrub running: ") == "true",
                             .bytes = count_of(text, "Scrub bytes: ").value_or(0),
                             .corrupt = text_of(text, "Storage corrupt: "),
                             .is_repair_failing = value_of(text, "Storage repair failing: ") == "true",
                             .repairs = count_of(text, "Storage repairs: ").value_or(0),
                             .repair_age_ms = count_of(text, "Storage repair age ms: "),
                             .repaired = text_of(text, "Storage repaired: ")};
}

void add_scrub_lines(const ServerReport::Scrub& scrub, const auto& line) {
  line("Scrubs", scrub.completed);
  if (scrub.age_ms) line("Scrub age ms", *scrub.age_ms);
  if (scrub.is_running) line("Scrub running", true);
  if (scrub.bytes != 0) line("Scrub bytes", scrub.bytes);
  if (!scrub.corrupt.empty()) line("Storage corrupt", scrub.corrupt);
  if (scrub.is_repair_failing) line("Storage repair failing", true);
  if (scrub.repairs != 0) line("Storage repairs", scrub.repairs);
  if (scrub.repair_age_ms) line("Storage repair age ms", *scrub.repair_age_ms);
  if (!scrub.repaired.empty()) line("Storage repaired", scrub.repaired);
}

void parse_priority(std::string_view text, ServerReport& report) {
  report.leader_priority = count_of(text, "Leader priority: ");
  if (const auto server = count_of(text, "Preferred leader: ")) {
    report.preferred_leader = {*server, text_of(text, "Preferred leader waits: "),
                               value_of(text, "Preferred leader overdue: ") == "true"};
  }
}

void add_priority_lines(const ServerReport& report, const auto& line) {
  if (report.leader_priority) line("Leader priority", *report.leader_priority);
  if (!report.preferred_leader) return;
  line("Preferred leader", report.preferred_leader->server);
  line("Preferred leader waits", report.preferred_leader->reason);
  if (report.preferred_leader->is_overdue) line("Preferred leader overdue", true);
}

void parse_more(std::string_view text, ServerReport& report) {
  report.id = count_of(text, "Server id: ");
  report.instance = text_of(text, "Instance: ");
  report.sessions = count_of(text, "Sessions: ");
  report.reserved_nodes = count_of(text, "Reserved nodes: ");
  report.answered = count_of(text, "Answered: ");
  report.latency_us = count_of(text, "Latency sum us: ");
  report.resident_bytes = count_of(text, "Memory resident: ");
  report.disk_free = count_of(text, "Disk free: ");
  report.disk_size = count_of(text, "Disk size: ");
  report.disk_warning = count_of(text, "Disk warning below: ");
  if (const auto ms = count_of(text, "Disk hung ms: ")) report.hung_disk = {*ms, text_of(text, "Disk hung in: ")};
  if (const auto setting = value_of(text, "Disk slow in: "))
    report.slow_disk = {std::string(*setting), count_of(text, "Disk slow sync ms: ")};
  report.scrub = scrub_of(text);
  parse_priority(text, report);
  report.drained = value_of(text, "Drained: ") == "true";
  report.restoring = value_of(text, "Restoring: ") == "true";
  if (const auto limit = count_of(text, "Memory limit: "))
    report.memory = {count_of(text, "Memory used: ").value_or(0), *limit};
  if (const auto bytes = count_of(text, "Watch memory: "))
    report.watches = {*bytes, count_of(text, "Watches of one client: ").value_or(0)};
  report.is_memory_full = value_of(text, "Memory full: ") == "true";
  report.is_disk_low = value_of(text, "Disk low: ") == "true";
  report.full_disk = count_of(text, "Disk full on: ");
  report.is_state_wrong = value_of(text, "State corrupt: ") == "true";
  report.state_repairs = count_of(text, "State repairs: ").value_or(0);
  report.state_tolerated = count_of(text, "State not repaired: ").value_or(0);
  for (const std::string_view id : parts_of(value_of(text, "State differs from: ").value_or(""), ','))
    report.differs_from.push_back(parse_number(id).value_or(-1));
  report.cannot_save_tree = value_of(text, "State cannot be saved: ") == "true";
  report.saved_tree = text_of(text, "State saved as: ");
  if (const auto writes = value_of(text, "Keeper writes: ")) report.has_keeper_writes = *writes == "true";
  report.max_sessions = count_of(text, "Max sessions: ");
  if (const auto value = value_of(text, "Setting enforceQuota: ")) report.enforces_quotas = *value == "true";
  report.hard_quotas = count_of(text, "Hard quotas: ").value_or(0);
  report.raised_max_buffer = count_of(text, "Raised max buffer: ");
  report.unsupported_restrictions = text_of(text, "Unsupported restrictions: ");
  for (const std::string_view id : parts_of(value_of(text, "Observers: ").value_or(""), ','))
    report.observers.push_back(parse_number(id).value_or(-1));
  report.quorum_silent_ms = count_of(text, "Quorum silent ms: ");
  if (const auto learners = value_of(text, "Learners:")) {
    report.learners.emplace();
    for (const std::string_view id : parts_of(*learners, ','))
      report.learners->push_back(parse_number(id).value_or(-1));
  }
  if (const auto seconds = parse_number(text_of(text, "Certificate seconds left: ")))
    report.certificate = {std::clamp(*seconds, -kMaxSeconds, kMaxSeconds),
                          text_of(text, "Certificate store: ")};
  if (const auto seconds = parse_number(text_of(text, "Client certificate seconds left: ")))
    report.client_certificate = {std::clamp(*seconds, -kMaxSeconds, kMaxSeconds), ""};
  report.ports = parse_ports(text);
  report.settings = parse_shared_settings(text);
  if (const auto left = count_of(text, "Sequence numbers left: "))
    report.sequence = {*left, text_of(text, "Sequence node: ")};
  if (const auto reach = count_of(text, "History reach ms: ")) {
    report.history = {
        *reach, text_of(text, "History limit: "), count_of(text, "History lag ms: ").value_or(0),
        count_of(text, "History unwritten: ").value_or(0), value_of(text, "History dropped: ") == "true"};
  }
  if (const auto size = count_of(text, "Etcd size: ")) {
    report.etcd = {*size, count_of(text, "Etcd quota: ").value_or(0),
                   value_of(text, "Etcd alarm: ") == "NOSPACE", text_of(text, "Etcd problem: ")};
    report.etcd->has_corrupt_alarm = value_of(text, "Etcd corrupt: ") == "true";
    for (const std::string_view id : parts_of(value_of(text, "Etcd joining: ").value_or(""), ','))
      report.etcd->joining.push_back(parse_number(id).value_or(-1));
    ServerReport::EtcdMemory& memory = report.etcd->memory;
    memory.resident_bytes = count_of(text, "Etcd memory used: ").value_or(0);
    memory.limit_bytes = count_of(text, "Etcd memory limit: ").value_or(0);
    memory.is_near_limit = value_of(text, "Etcd memory full: ") == "true";
    if (const auto servers = value_of(text, "Etcd memory alarms: ")) {
      for (const std::string_view id : parts_of(*servers, ','))
        memory.alarmed_by.push_back(parse_number(id).value_or(-1));
    }
  }
  std::string members = text_of(text, "Members: ");
  std::ranges::replace(members, ' ', '\n');
  if (auto membership = zab::parse_membership(members); membership && !membership->members.empty())
    report.membership = std::move(*membership);
}

}  // namespace

ServerReport parse_srvr(std::string_view server, std::string_view text) {
  ServerReport report;
  report.server = server;
  report.responded = true;
  report.mode = text_of(text, "Mode: ");
  parse_more(text, report);
  // A leader that accepts no clients (leaderServes=no) is healthy, but ZooKeeper's lines do not show it.
  report.is_dedicated_leader = report.mode.empty() && report.learners && !report.restoring;
  if (report.is_dedicated_leader) report.mode = "leader";
  if (report.mode.empty()) {
    report.error = text_of(text, "Reason: ");
    if (report.error.empty()) report.error = text.substr(0, text.find('\n'));
    if (report.error.empty()) report.error = "empty response";
    return report;
  }
  const std::string version = text_of(text, "Zookeeper version: ");
  report.version = version.substr(0, version.find(','));
  report.zxid = count_of(text, "Zxid: ").value_or(0);
  report.nodes = count_of(text, "Node count: ").value_or(0);
  report.connections = count_of(text, "Connections: ").value_or(0);
  report.outstanding = count_of(text, "Outstanding: ").value_or(0);
  const std::string latency = text_of(text, "Latency min/avg/max: ");
  if (const size_t slash = latency.find('/'); slash != std::string::npos)
    report.average_latency_ms = std::strtod(latency.c_str() + slash + 1, nullptr);
  return report;
}

std::string more_of_srvr_text(const ServerReport& report) {
  std::string text;
  const auto line = [&text](std::string_view key, const auto& value) {
    fmt::format_to(std::back_inserter(text), "{}: {}\n", key, value);
  };
  const auto number = [&line](std::string_view key, const std::optional<int64_t>& value) {
    if (value) line(key, *value);
  };
  number("Server id", report.id);
  number("Sessions", report.sessions);
  number("Reserved nodes", report.reserved_nodes);
  number("Answered", report.answered);
  number("Latency sum us", report.latency_us);
  number("Disk free", report.disk_free);
  number("Disk size", report.disk_size);
  number("Disk warning below", report.disk_warning);
  if (report.hung_disk) {
    line("Disk hung ms", report.hung_disk->wait_ms);
    line("Disk hung in", report.hung_disk->setting);
  }
  if (report.slow_disk) {
    line("Disk slow in", report.slow_disk->setting);
    number("Disk slow sync ms", report.slow_disk->sync_ms);
  }
  if (report.scrub) add_scrub_lines(*report.scrub, line);
  if (!report.instance.empty()) line("Instance", report.instance);
  if (report.drained) line("Drained", true);
  add_priority_lines(report, line);
  if (report.has_keeper_writes) line("Keeper writes", *report.has_keeper_writes);
  if (report.restoring) line("Restoring", true);
  number("Memory resident", report.resident_bytes);
  if (report.memory) {
    line("Memory used", report.memory->used_bytes);
    line("Memory limit", report.memory->limit_bytes);
  }
  if (report.watches) {
    line("Watch memory", report.watches->bytes);
    line("Watches of one client", report.watches->largest_count);
  }
  if (report.is_memory_full) line("Memory full", true);
  if (report.is_disk_low) line("Disk low", true);
  if (report.full_disk) line("Disk full on", *report.full_disk);
  if (report.is_state_wrong) line("State corrupt", true);
  if (report.state_repairs > 0) line("State repairs", report.state_repairs);
  if (report.state_tolerated > 0) line("State not repaired", report.state_tolerated);
  if (!report.differs_from.empty())
    line("State differs from", fmt::format("{}", fmt::join(report.differs_from, ",")));
  if (report.cannot_save_tree) line("State cannot be saved", true);
  if (!report.saved_tree.empty()) line("State saved as", report.saved_tree);
  number("Max sessions", report.max_sessions);
  if (report.enforces_quotas) line("Setting enforceQuota", *report.enforces_quotas);
  if (report.hard_quotas > 0) line("Hard quotas", report.hard_quotas);
  number("Raised max buffer", report.raised_max_buffer);
  if (!report.unsupported_restrictions.empty())
    line("Unsupported restrictions", report.unsupported_restrictions);
  if (!report.observers.empty()) line("Observers", fmt::format("{}", fmt::join(report.observers, ",")));
  number("Quorum silent ms", report.quorum_silent_ms);
  if (report.learners) line("Learners", fmt::format("{}", fmt::join(*report.learners, ",")));
  if (report.certificate) {
    line("Certificate seconds left", report.certificate->seconds_left);
    line("Certificate store", report.certificate->store);
  }
  if (const auto& client = report.client_certificate)
    line("Client certificate seconds left", client->seconds_left);
  text += ports_text(report.ports);
  if (report.settings) text += shared_settings_text(*report.settings);
  if (report.sequence) {
    line("Sequence numbers left", report.sequence->numbers_left);
    line("Sequence node", report.sequence->node);
  }
  if (report.history) {
    line("History reach ms", report.history->reach_ms);
    line("History limit", report.history->limit);
    if (report.history->lag_ms > 0) {
      line("History lag ms", report.history->lag_ms);
      line("History unwritten", report.history->unwritten_bytes);
    }
    if (report.history->has_dropped) line("History dropped", true);
  }
  if (report.etcd) {
    line("Etcd size", report.etcd->size_bytes);
    line("Etcd quota", report.etcd->quota_bytes);
    if (report.etcd->has_space_alarm) line("Etcd alarm", "NOSPACE");
    if (report.etcd->has_corrupt_alarm) line("Etcd corrupt", true);
    if (!report.etcd->joining.empty()) line("Etcd joining", fmt::format("{}", fmt::join(report.etcd->joining, ",")));
    if (!report.etcd->problem.empty()) line("Etcd problem", report.etcd->problem);
    const ServerReport::EtcdMemory& memory = report.etcd->memory;
    if (memory.limit_bytes > 0) {
      line("Etcd memory used", memory.resident_bytes);
      line("Etcd memory limit", memory.limit_bytes);
    }
    if (memory.is_near_limit) line("Etcd memory full", true);
    if (!memory.alarmed_by.empty())
      line("Etcd memory alarms", fmt::format("{}", fmt::join(memory.alarmed_by, ",")));
  }
  if (report.membership) {
    std::string members = report.membership->to_text();
    std::ranges::replace(members, '\n', ' ');
    line("Members", members);
  }
  return text;
}

zab::Address client_address_of(const zab::Member& member, bool prefers_tls) {
  const auto& preferred = prefers_tls && member.secure_client ? member.secure_client : member.client;
  zab::Address address = preferred.value_or(zab::Address{});
  if (is_wildcard_host(address.host) && !member.quorum.empty()) address.host = member.quorum.front().host;
  return address;
}

}  // namespace paddock::reports
