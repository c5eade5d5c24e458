// The findings about the etcd keyspace and its members.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/reports/rules.h"

namespace paddock::reports {

void check_etcd(const ServerReport& report, const ServerFindings& out) {
  constexpr double kEtcdQuotaWarning = 0.8;
  if (!report.etcd) return;
  const auto& [size, quota, has_alarm, problem, memory, is_corrupt, joining] = *report.etcd;
  const double share = quota > 0 ? static_cast<double>(size) / static_cast<double>(quota) : 0;
  const bool is_short_of_memory = report.is_memory_full || check_etcd_memory(report, memory, out);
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
        "Start, promote or remove them. See docs/etcd.md#change-the-members.");
  }
  if (!problem.empty()) {
    out.add(Condition::etcd_unavailable, Severity::warning, "etcd API unavailable",
            "refuses etcd requests: " + problem,
            "ZooKeeper clients are not affected. See docs/etcd.md#when-the-etcd-api-is-unavailable.");
  }
}

}  // namespace paddock::reports
