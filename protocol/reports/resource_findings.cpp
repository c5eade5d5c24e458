// The findings about memory and disks.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "protocol/reports/memory_levels.h"
#include "protocol/reports/rules.h"

namespace paddock::reports {
namespace {

constexpr double kDiskCritical = 0.03;
constexpr int64_t kAmpleDiskBytes = int64_t{16} << 30;  // enough, however large the disk is

bool reaches(int64_t level, int64_t used_bytes, int64_t limit_bytes) {
  return limit_bytes > 0 && used_bytes >= memory_levels::bytes_at(level, limit_bytes);
}

bool has_little_memory(const ServerReport::EtcdMemory& memory) {
  return reaches(memory_levels::kEtcdWarning, memory.resident_bytes, memory.limit_bytes);
}

// The end of a sentence about a shortage. Empty if watches are not among its causes.
std::string watches_clause(const ServerReport& report) {
  if (!report.watches) return "";
  const auto& [bytes, count, address] = *report.watches;
  return fmt::format("; watches take {} MiB, and {} holds {} watches", bytes >> 20,
                     address.empty() ? "one client" : "the client at " + address, count);
}

// Deleting data is no remedy if watches take most of the memory.
std::string memory_remedy(const ServerReport& report, int64_t used_bytes, const std::string& for_data) {
  if (!report.watches) return for_data;
  const char* const client = report.watches->largest_address.empty()
                                 ? "the client that `paddock health` names to an administrator"
                                 : "that client";
  return fmt::format(
      "Restart {}, and make it remove the watches that it no longer needs. {}", client,
      report.watches->bytes > used_bytes / 2
          ? "If it needs them all, raise paddock.maxMemoryMiB and the memory of the container or "
            "machine."
          : for_data);
}

void add_slow_disk(const ServerReport& report, const ServerReport::SlowDisk& disk,
                   const ServerFindings& out) {
  const bool holds_data = disk.setting != "dataLogDir";
  std::string remedy = "Give that volume more bandwidth and IOPS";
  if (holds_data && disk.sync_ms) remedy += ", or move dataLogDir to a disk of its own";
  remedy += ". `paddock top` shows which clients write the most, and `paddock limit` sets a rate limit.";
  if (holds_data && report.history)
    remedy += " paddock.history.hours=0 saves the writes of the change history, but deletes it.";
  const std::string effect = disk.sync_ms
                                 ? fmt::format("writes wait {:.1f} s for a sync in its {}",
                                               static_cast<double>(*disk.sync_ms) / 1000, disk.setting)
                                 : fmt::format("writes are delayed until its {} has caught up", disk.setting);
  out.add(Condition::slow_disk, Severity::warning, fmt::format("slow disk ({})", disk.setting),
          "has a slow disk: " + effect, std::move(remedy));
}

}  // namespace

void check_memory(const ServerReport& report, const ServerFindings& out) {
  const std::string remedy = memory_remedy(
      report, report.memory ? report.memory->used_bytes : 0,
      "Delete nodes, delete and compact etcd keys, or give the server more memory. Its limit is the memory "
      "of the machine, or paddock.maxMemoryMiB if that is set, and at most the container's limit. With "
      "paddock.maxMemoryMiB=0 it accepts these writes until the kernel kills it.");
  if (report.is_memory_full) {
    return out.add(Condition::memory_limit, Severity::critical, "memory limit reached",
                   "has reached its memory limit, and refuses writes that add data" + watches_clause(report),
                   remedy);
  }
  // With an etcd keyspace, check_etcd_memory() has warned earlier.
  if (!report.memory || (report.etcd && has_little_memory(report.etcd->memory))) return;
  const auto [used, limit] = *report.memory;
  if (!reaches(memory_levels::kWarning, used, limit)) return;
  out.add(
      Condition::low_memory, Severity::warning, "little memory left",
      fmt::format("uses {} MiB of its memory limit of {} MiB, and refuses writes that add data from {} %{}",
                  used >> 20, limit >> 20, memory_levels::kFull, watches_clause(report)),
      remedy);
}

bool check_etcd_memory(const ServerReport& report, const ServerReport::EtcdMemory& memory,
                       const ServerFindings& out) {
  const std::string for_data =
      "Delete etcd keys and compact the keyspace, or raise paddock.maxMemoryMiB and the memory of the "
      "container or machine.";
  const std::string remedy = memory_remedy(report, memory.resident_bytes, for_data);
  const std::string use = fmt::format("{} MiB of its memory limit of {} MiB", memory.resident_bytes >> 20,
                                      memory.limit_bytes >> 20);
  if (memory.is_near_limit) {
    out.add(Condition::etcd_space, Severity::critical, "near its memory limit",
            fmt::format("uses {}, so etcd writes are refused{}", use, watches_clause(report)), remedy);
    return true;
  }
  if (!memory.alarmed_by.empty()) {
    const std::string servers = fmt::format("server{} {}", memory.alarmed_by.size() > 1 ? "s" : "",
                                            fmt::join(memory.alarmed_by, ", "));
    out.add_replicated(Condition::etcd_space, Severity::critical, "etcd alarm NOSPACE of " + servers,
                       fmt::format("etcd writes are refused because of the memory limit of {}.", servers),
                       for_data + " If that server is down, `etcdctl alarm disarm` clears its alarm.");
    return true;
  }
  if (has_little_memory(memory)) {
    out.add(Condition::etcd_space, Severity::warning, "little memory left for etcd keys",
            fmt::format("uses {}, and will soon refuse etcd writes{}", use, watches_clause(report)), remedy);
  }
  return false;
}

int64_t least_disk_warning(int64_t disk_bytes) {
  return std::min(disk_bytes / 10, kAmpleDiskBytes);
}

void check_disk(const ServerReport& report, const ServerFindings& out) {
  if (report.hung_disk) {
    out.add(Condition::disk_hung, Severity::critical, "hung disk",
            fmt::format("has a hung disk: a write to its {} has been waiting for {}",
                        report.hung_disk->setting, duration_text(report.hung_disk->wait_ms)),
            "Check the device and the kernel's log. Stop no other voter until the disk works or this server "
            "is replaced.");
  }
  if (report.slow_disk) add_slow_disk(report, *report.slow_disk, out);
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

}  // namespace paddock::reports
