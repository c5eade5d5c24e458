#include "server/replica/reports/status_report.h"

#include <string>

#include "server/replica/reports/history_report.h"
#include "server/replica/reports/observation.h"

namespace paddock::replica {
namespace {

void report_answered(const ServerCounters& counters, ServerStats& stats) {
  const auto add = [&](std::string_view name, bool is_update, const Summary& times_us) {
    (is_update ? stats.update_latency_us : stats.read_latency_us).add(times_us);
    if (name.empty()) return;
    stats.answered.emplace_back(name, times_us.count());
    if (times_us.count() > 0) stats.latencies_us.emplace_back(name, times_us);
  };
  counters.answered.for_each(add);
  if (counters.etcd_reads_us.count() + counters.etcd_writes_us.count() == 0) return;
  add("etcd_read", false, counters.etcd_reads_us);
  add("etcd_write", true, counters.etcd_writes_us);
}

ServerStats report_counters(const ServerCounters& counters) {
  ServerStats stats;
  stats.packets_received = counters.received;
  stats.packets_sent = counters.sent;
  stats.latency_min_ms = counters.latency.min_ms();
  stats.latency_avg_ms = counters.latency.average_ms();
  stats.latency_max_ms = counters.latency.max_ms();
  stats.outstanding = counters.outstanding;
  stats.last_response_size = counters.response_size.last();
  stats.min_response_size = counters.response_size.min();
  stats.max_response_size = counters.response_size.max();
  stats.auth_failed = counters.auth_failed;
  stats.connection_requests = counters.connection_requests;
  stats.connection_revalidates = counters.connection_revalidates;
  stats.learner_revalidates = counters.learner_revalidates;
  stats.connections_throttled = counters.connections_throttled;
  constexpr std::array<const char*, ClientRefused::kWays> kWays = {
      "ahead", "read_only", "unproved", "wrong_proof", "no_login", "throttled", "not_serving", "drained"};
  for (size_t i = 0; i < kWays.size(); ++i) stats.refused.emplace_back(kWays[i], counters.refused[i]);
  stats.stale_sessions_expired = counters.sessions_expired;
  stats.throttle_waits = counters.throttle_waits;
  stats.throttled_ops = counters.throttled_ops;
  stats.stale_dropped = counters.stale_dropped;
  stats.writes_delayed = counters.writes_delayed;
  stats.failover = counters.failover;
  report_answered(counters, stats);
  stats.ensemble_auth_skipped = counters.ensembles_unproved;
  stats.ensemble_auth_succeeded = counters.ensembles_right;
  stats.ensemble_auth_failed = counters.ensembles_wrong;
  return stats;
}

ConnectionStatus report_connection(const ClientConnection& connection) {
  const ConnectionCounters& counters = connection.counters;
  ConnectionStatus status;
  status.id = connection.id;
  status.session = connection.session;
  status.user = user_among(*connection.identities);
  status.last_op = short_name(counters.last_op);
  status.outstanding = connection.counted;
  status.received = counters.received;
  status.sent = counters.sent;
  status.established_ms = connection.connected_at.ms;
  status.timeout_ms = connection.timeout_ms;
  status.last_xid = counters.last_xid;
  status.last_zxid = counters.last_zxid;
  status.last_response_ms = counters.last_response.ms();
  status.last_latency_ms = counters.latency.last_ms();
  status.min_latency_ms = counters.latency.min_ms();
  status.max_latency_ms = counters.latency.max_ms();
  status.avg_latency_ms = counters.latency.average_ms();
  return status;
}

const char* mode_of(const ReplicaState& replica, bool read_only) {
  if (replica.options.standalone) return "standalone";
  if (read_only) return "read-only";
  switch (replica.engine.role()) {
    case zab::Role::leading:
      return "leader";
    case zab::Role::following:
      return "follower";
    case zab::Role::observing:
      return "observer";
    case zab::Role::looking:
      return "leaderelection";
  }
  return "";
}

const char* name_of(zab::Role role) {
  switch (role) {
    case zab::Role::leading:
      return "leading";
    case zab::Role::following:
      return "following";
    case zab::Role::observing:
      return "observing";
    case zab::Role::looking:
      return "looking";
  }
  return "";
}

// "leading - broadcast"; of an election the role says it all.
std::string report_peer_state(const zab::Engine& engine) {
  const std::string role = name_of(engine.role());
  switch (engine.phase()) {
    case zab::Phase::discovery:
      return role + " - discovery";
    case zab::Phase::synchronization:
      return role + " - synchronization";
    case zab::Phase::broadcast:
      return role + " - broadcast";
    case zab::Phase::election:
      return role;
  }
  return role;
}

void report_ensemble(const ReplicaState& replica, ServerStatus& status) {
  status.peer_state = report_peer_state(replica.engine);
  for (const auto& [id, member] : replica.membership.members) status.quorum_size += !member.observer;
  const zab::EngineStatus engine = replica.engine.status();
  const zab::Role role = replica.engine.role();
  if (const auto master = replica.engine.observer_master()) status.observer_master = master->value;
  if (role == zab::Role::following && replica.options.engine.observer_master_port > 0)
    status.synced_observers = static_cast<int64_t>(engine.synced_observers);
  if (role != zab::Role::leading) return;
  LeaderStatus& leader = status.leader.emplace();
  leader.learners = static_cast<int64_t>(engine.learners);
  leader.synced_followers = static_cast<int64_t>(engine.synced_followers);
  leader.synced_observers = static_cast<int64_t>(engine.synced_observers);
  leader.pending_syncs = static_cast<int64_t>(engine.pending_syncs);
  leader.diff_syncs = static_cast<int64_t>(engine.diff_syncs);
  leader.snap_syncs = static_cast<int64_t>(engine.snap_syncs);
  for (const zab::EngineStatus::Peer& peer : engine.peers)
    leader.peers.push_back({peer.server.value, peer.round_trip_us, peer.behind});
}

}  // namespace

ServerStatus report_server(const ReplicaState& replica) {
  const znode::State& state = *replica.state;
  ServerStatus status;
  status.read_only = replica.service && replica.service->is_read_only();
  status.mode = mode_of(replica, status.read_only);
  if (!replica.options.standalone) report_ensemble(replica, status);
  status.last_zxid = state.last_applied();
  status.proposed = static_cast<int64_t>(replica.engine.outstanding());
  if (const znode::NodeIndex root = state.hidden_child(znode::kRoot); root != znode::kNoNode)
    status.reserved_nodes = static_cast<int64_t>(state.acls().references(state.tree().acl(root)));
  status.node_count = static_cast<int64_t>(state.tree().node_count()) + 1 - status.reserved_nodes;
  status.watch_count = static_cast<int64_t>(replica.watches.count());
  status.ephemeral_count = static_cast<int64_t>(state.tree().ephemeral_count());
  status.data_bytes = state.tree().data_bytes();
  status.sessions = static_cast<int64_t>(state.session_count());
  if (replica.local_sessions) status.local_sessions = static_cast<int64_t>(replica.local_sessions->size());
  status.digest_mismatches = state.digest_mismatches();
  status.restoring = replica.restore.open;
  if (!replica.service) {
    status.outlook = explain(replica.engine.outlook());
  } else if (status.restoring) {
    status.outlook = kRestoringRemark;
  }
  status.stats = report_counters(replica.counters);
  if (replica.service != nullptr)
    status.stats.writes_in_flight_bytes = static_cast<int64_t>(replica.service->submitted_bytes());
  status.stats.told = replica.notifier.told();
  const zab::EngineStatus engine = replica.engine.status();
  status.stats.diff_syncs = static_cast<int64_t>(engine.diff_syncs);
  status.stats.snap_syncs = static_cast<int64_t>(engine.snap_syncs);
  return status;
}

std::vector<ConnectionStatus> report_connections(const ReplicaState& replica) {
  std::vector<ConnectionStatus> connections;
  replica.clients.for_each(
      [&](const ClientConnection& connection) { connections.push_back(report_connection(connection)); });
  return connections;
}

namespace {

std::vector<SessionBucket> report_expiry(std::vector<SessionTracker::Bucket>&& buckets, Now now) {
  std::vector<SessionBucket> expiry;
  for (SessionTracker::Bucket& bucket : buckets) {
    const int64_t wait_ms = bucket.deadline.ms() - now.monotonic.ms();
    expiry.push_back({now.wall.ms + wait_ms, std::move(bucket.sessions)});
  }
  return expiry;
}

}  // namespace

DumpStatus report_dump(const ReplicaState& replica, const SessionTracker* sessions, Now now) {
  DumpStatus dump;
  if (sessions) {
    dump.expiry = report_expiry(sessions->buckets(), now);
  } else {
    dump.keeps_time = false;
    replica.state->for_each_session([&](SessionId session, int32_t timeout_ms) {
      dump.global_sessions.emplace_back(session, timeout_ms);
    });
  }
  if (replica.local_sessions) dump.local_expiry = report_expiry(replica.local_sessions->buckets(), now);
  const znode::Tree& tree = replica.state->tree();
  for (const int64_t owner : tree.ephemeral_owners()) {
    auto& paths = dump.ephemerals.emplace_back(SessionId{owner}, std::vector<std::string>{}).second;
    for (const znode::NodeIndex node : tree.ephemerals_of(owner)) paths.push_back(tree.path(node));
  }
  return dump;
}

size_t report_watches(ReplicaState& replica, size_t first, size_t paths, WatchList& list) {
  return replica.watches.for_each_data(first, paths, [&](const std::string& path, ConnectionId watcher) {
    if (const ClientConnection* const connection = replica.clients.find(watcher))
      list.add(path, connection->session);
  });
}

WatchCounts report_watch_counts(const ReplicaState& replica) {
  const znode::Watches::Counts counts = replica.watches.data_counts();
  return {static_cast<int64_t>(counts.connections), static_cast<int64_t>(counts.paths),
          static_cast<int64_t>(counts.watches)};
}

DigestStatus report_digests(const ReplicaState& replica) {
  DigestStatus status;
  for (const znode::State::DigestEntry& entry : replica.state->digest_history()) {
    status.digests.emplace_back(entry.zxid, entry.digest);
  }
  return status;
}

}  // namespace paddock::replica
