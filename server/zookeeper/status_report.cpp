#include "server/zookeeper/status_report.h"

#include <string>

#include "server/zookeeper/connections/observation.h"

namespace paddock::zookeeper {
namespace {

std::vector<SessionBucket> report_expiry(std::vector<replica::SessionTracker::Bucket>&& buckets, Now now) {
  std::vector<SessionBucket> expiry;
  for (replica::SessionTracker::Bucket& bucket : buckets) {
    const int64_t wait_ms = bucket.deadline.ms() - now.monotonic.ms();
    expiry.push_back({now.wall.ms + wait_ms, std::move(bucket.sessions)});
  }
  return expiry;
}

}  // namespace

replica::ServerStats report_counters(const ServerCounters& counters) {
  replica::ServerStats stats;
  static_cast<replica::ClientCounters&>(stats) = counters;
  stats.latency_min_ms = counters.latency.min_ms();
  stats.latency_avg_ms = counters.latency.average_ms();
  stats.latency_max_ms = counters.latency.max_ms();
  stats.last_response_size = counters.response_size.last();
  stats.min_response_size = counters.response_size.min();
  stats.max_response_size = counters.response_size.max();
  constexpr std::array<const char*, ClientRefused::kWays> kWays = {"ahead",       "read_only", "unproved",
                                                                   "wrong_proof", "no_login",  "throttled",
                                                                   "not_serving", "drained",   "protocol"};
  for (size_t i = 0; i < kWays.size(); ++i) stats.refused.emplace_back(kWays[i], counters.refused[i]);
  for (size_t i = 0; i < client::kOperations.size();) {
    const client::OperationRow& first = client::kOperations[i];
    Summary times_us;
    for (; i < client::kOperations.size() && client::kOperations[i].metric == first.metric; ++i)
      times_us.add(counters.latencies_us[i]);
    const bool is_update = !first.metric.empty() && first.kind == client::OpKind::write;
    (is_update ? stats.update_latency_us : stats.read_latency_us).add(times_us);
    if (first.metric.empty()) continue;
    stats.answered.emplace_back(first.metric, times_us.count());
    if (times_us.count() > 0) stats.latencies_us.emplace_back(first.metric, times_us);
  }
  return stats;
}

ConnectionStatus report_connection(const ClientConnection& connection) {
  const ConnectionCounters& counters = connection.counters;
  ConnectionStatus status;
  status.id = connection.id;
  status.session = connection.session();
  status.user = user_among(*connection.identities());
  status.last_op = client::row_of(counters.last_op).short_name;
  status.outstanding = connection.outstanding();
  status.received = counters.received;
  status.sent = counters.sent;
  status.established_ms = connection.connected_at.ms;
  status.timeout_ms = connection.timeout_ms();
  status.last_xid = counters.last_xid;
  status.last_zxid = counters.last_zxid;
  status.last_response_ms = counters.last_response.ms();
  status.last_latency_ms = counters.latency.last_ms();
  status.min_latency_ms = counters.latency.min_ms();
  status.max_latency_ms = counters.latency.max_ms();
  status.avg_latency_ms = counters.latency.average_ms();
  return status;
}

DumpStatus report_dump(const replica::SessionHost& host, const LocalSessions* local, Now now) {
  DumpStatus dump;
  if (const replica::SessionTracker* const sessions = host.session_timers()) {
    dump.expiry = report_expiry(sessions->buckets(), now);
  } else {
    dump.keeps_time = false;
    host.state().for_each_session([&](SessionId session, int32_t timeout_ms) {
      dump.global_sessions.emplace_back(session, timeout_ms);
    });
  }
  if (local != nullptr) dump.local_expiry = report_expiry(local->buckets(), now);
  const znode::Tree& tree = host.state().tree();
  for (const int64_t owner : tree.ephemeral_owners()) {
    auto& paths = dump.ephemerals.emplace_back(SessionId{owner}, std::vector<std::string>{}).second;
    for (const znode::NodeIndex node : tree.ephemerals_of(owner)) paths.push_back(tree.path(node));
  }
  return dump;
}

}  // namespace paddock::zookeeper
