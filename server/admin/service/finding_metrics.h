// FindingMetrics exports this server's health findings by name, for conf/monitoring/alerts.yml.
//
// Some findings need the reports of the other servers, such as `not_voting`, or two successive reports, such
// as `high_latency`. A scrape never waits for another server: it starts a survey, and later scrapes show the
// result. A server that is not scraped asks nobody.
//
// Owner: HttpEndpoints. Threads: the loop thread.
#pragma once

#include <optional>
#include <vector>

#include "protocol/base/time.h"
#include "protocol/reports/health.h"
#include "server/admin/metrics.h"
#include "server/admin/server_view.h"
#include "server/admin/service/cluster_queries.h"

namespace paddock {

class FindingMetrics {
 public:
  // Both must outlive it, and `queries` must not run after it is destroyed.
  FindingMetrics(const admin::ServerView& view, ClusterQueries& queries) : view_(view), queries_(queries) {}

  // Appends one series for each condition, and on a leader the number of tolerated failures.
  void scrape(Instant now, std::vector<admin::Metric>& metrics);

 private:
  void survey(reports::ServerReport own);
  void judge(const reports::ServerReport& own, const admin::PeerReplies& others);

  const admin::ServerView& view_;
  ClusterQueries& queries_;
  Instant next_survey_;
  std::optional<reports::ServerReport> previous_;  // at the last survey
  std::vector<reports::Finding> surveyed_;         // without those that one report shows
  std::optional<size_t> tolerated_failures_;       // nothing unless this server led at the last survey
};

}  // namespace paddock
