#include "server/admin/service/finding_metrics.h"

#include <algorithm>
#include <array>
#include <utility>

#include "protocol/reports/voters.h"
#include "server/admin/details.h"
#include "server/admin/server_words.h"

namespace paddock {
namespace {

constexpr int64_t kSurveyIntervalMs = 2 * ClusterQueries::kTimeoutMs;

// Nothing if no request was answered in between, or if the counters were reset.
std::optional<double> latency_ms_between(const reports::ServerReport& before,
                                         const reports::ServerReport& after) {
  const int64_t answered = after.answered.value_or(0) - before.answered.value_or(0);
  const int64_t took_us = after.latency_us.value_or(0) - before.latency_us.value_or(0);
  if (answered <= 0 || took_us < 0) return std::nullopt;
  return static_cast<double>(took_us) / static_cast<double>(answered) / 1000;
}

}  // namespace

void FindingMetrics::scrape(Instant now, std::vector<admin::Metric>& metrics) {
  reports::ServerReport own = admin::own_report(view_);
  std::vector<reports::Finding> findings = reports::check_server(own);
  findings.insert(findings.end(), surveyed_.begin(), surveyed_.end());
  std::array<std::optional<reports::Severity>, reports::kConditionCount> worst{};
  for (const reports::Finding& finding : findings) {
    std::optional<reports::Severity>& severity = worst.at(static_cast<size_t>(finding.what));
    severity = std::max(severity.value_or(finding.severity), finding.severity);
  }
  for (size_t i = 0; i < worst.size(); ++i) {
    const std::optional<reports::Severity> severity = worst[i];
    metrics.push_back({"paddock_health_finding", int64_t{severity.has_value()}, admin::Metric::Kind::gauge,
                       admin::label("finding", name_of(static_cast<reports::Condition>(i))) + "," +
                           admin::label("severity", severity ? name_of(*severity) : "none")});
  }
  if (own.learners && tolerated_failures_)
    metrics.push_back({"paddock_tolerated_failures", static_cast<int64_t>(*tolerated_failures_)});
  if (now < next_survey_) return;
  next_survey_ = now.plus_ms(kSurveyIntervalMs);
  survey(std::move(own));
}

void FindingMetrics::survey(reports::ServerReport own) {
  if (previous_) own.recent_latency_ms = latency_ms_between(*previous_, own);
  previous_ = own;
  if (!own.membership) return judge(own, {});
  const auto on_end = [this, own](const admin::PeerReplies& others) { judge(own, others); };
  // If too many queries are open, the last result stays.
  (void)queries_.ask(admin::kStatusRequest, {.on_end = on_end});
}

// A server that does not reply is left out, because Prometheus notices by itself that it is missing.
void FindingMetrics::judge(const reports::ServerReport& own, const admin::PeerReplies& others) {
  std::vector<reports::ServerReport> all{own};
  for (const admin::PeerReply& reply : others.replies) {
    if (const auto text = admin::status_in(reply)) all.push_back(reports::parse_srvr("", *text));
  }
  reports::ServerReport single = own;
  single.recent_latency_ms.reset();
  const std::vector<reports::Finding> direct = reports::check_server(single);
  surveyed_ = reports::check_ensemble(all, own.membership);
  std::erase_if(surveyed_, [&direct](const reports::Finding& finding) {
    if (has_trait(finding.what, reports::kExportedByAll)) return false;
    // The others report later than this server, so under load it would seem to lag. The leader's
    // paddock_peer_behind has the true figure.
    return finding.where != size_t{0} || finding.what == reports::Condition::lagging ||
           std::ranges::count(direct, finding.what, &reports::Finding::what) > 0;
  });
  // Only a leader knows of the followers that send no report.
  reports::complete_from_leader(all);
  const auto tolerance = own.learners ? reports::fault_tolerance(all, own.membership) : std::nullopt;
  tolerated_failures_ = tolerance ? std::optional(tolerance->failures) : std::nullopt;
}

}  // namespace paddock
