// The findings about a server whose role, position, version or speed differs from that of the others.
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>

#include "protocol/reports/rules.h"

namespace paddock::reports {
namespace {

constexpr int64_t kLagTransactions = 1000;
constexpr double kSlowResponseMs = 100;
constexpr double kTimesTheMedian = 5;

template <class Value>
Value median(std::vector<Value> values) {
  const auto middle = values.begin() + static_cast<ptrdiff_t>(values.size() / 2);
  std::nth_element(values.begin(), middle, values.end());
  return *middle;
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
  return report.source == ServerReport::Source::server && report.error.empty() && !report.is_dedicated_leader;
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

}  // namespace

void compare_with_majority(const ServerReport& report, const Reports& all, const ServerFindings& out) {
  if (!is_comparable(report)) return;
  const Baseline baseline = baseline_of(all);
  constexpr Severity kWarning = Severity::warning;
  if (report.mode == "leader" && baseline.leaders > 1) {
    out.add(Condition::two_leaders, kWarning, "there is another leader", "leads, and so does another server",
            "A deposed leader notices within syncLimit. If this lasts, the servers belong to two ensembles.");
  }
  if (report.mode == "standalone" && all.size() > 1) {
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

}  // namespace paddock::reports
