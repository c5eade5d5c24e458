#include "server/admin/metric_help.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace paddock::admin {
namespace {

struct MetricHelp {
  std::string_view name;
  std::string_view text;
};

constexpr auto kMetricHelp = std::to_array<MetricHelp>({
    {"add_dead_watcher_stall_time", "Always 0: Paddock removes watches when their connection closes."},
    {"approximate_data_size", "Bytes of all znode paths and data."},
    {"auth_failed_count", "Failed client authentications."},
    {"avg_latency", "Average request latency in milliseconds, since the start or the last srst."},
    {"bytes_received_count", "Bytes received from clients."},
    {"commit_count", "Transactions that this server has committed as the leader."},
    {"connection_drop_count", "Client connections that the server has dropped."},
    {"connection_drop_probability", "Always 0: Paddock does not drop connections at random."},
    {"connection_rejected", "Client connections rejected by a connection limit."},
    {"connection_request_count", "Connect requests received from clients."},
    {"connection_revalidate_count", "Connect requests that asked to resume an existing session."},
    {"dbinittime", "Milliseconds taken to load the data at startup."},
    {"dead_watchers_cleared", "Always 0: Paddock removes watches when their connection closes."},
    {"dead_watchers_queued", "Always 0: Paddock removes watches when their connection closes."},
    {"diff_count", "Followers and observers that this server has synchronized from its transaction log."},
    {"digest_mismatches_count", "Times that the digest of the tree differed from the leader's."},
    {"election_time", "Duration of leader elections in milliseconds."},
    {"ensemble_auth_fail", "Clients that named a different ensemble."},
    {"ensemble_auth_skip", "Ensemble authentications that were not checked."},
    {"ensemble_auth_success", "Clients that named this ensemble correctly."},
    {"ephemerals_count", "Number of ephemeral znodes."},
    {"followers", "Followers and observers connected to this leader; the former name of learners."},
    {"fsync_threshold_exceed_count", "Log syncs that took longer than fsync.warningthresholdms."},
    {"fsynctime", "Milliseconds taken to write and sync the transaction log."},
    {"global_sessions", "Number of sessions in the ensemble."},
    {"large_requests_rejected", "Requests rejected by the memory limit for large requests."},
    {"last_client_response_size", "Bytes of the last response to a client; -1 before the first."},
    {"last_proposal_size", "Bytes of the leader's last proposal; -1 before the first."},
    {"leader_uptime", "Milliseconds since this server became the leader."},
    {"learner_commit_received_count", "Commits that this server has received as a follower or observer."},
    {"learner_proposal_received_count", "Proposals that this server has received as a follower or observer."},
    {"learners", "Followers and observers connected to this leader."},
    {"local_sessions", "Number of local sessions on this server."},
    {"looking_count", "Leader elections that this server has entered."},
    {"max_client_response_size", "Bytes of the largest response to a client; -1 before the first."},
    {"max_file_descriptor_count", "Limit of open file descriptors."},
    {"max_latency", "Highest request latency in milliseconds, since the start or the last srst."},
    {"max_proposal_size", "Bytes of the leader's largest proposal; -1 before the first."},
    {"min_client_response_size", "Bytes of the smallest response to a client; -1 before the first."},
    {"min_latency", "Lowest request latency in milliseconds, since the start or the last srst."},
    {"min_proposal_size", "Bytes of the leader's smallest proposal; -1 before the first."},
    {"non_mtls_local_conn_count", "Always 0: Paddock does not count local connections without mutual TLS."},
    {"non_mtls_remote_conn_count", "Always 0: Paddock does not count remote connections without mutual TLS."},
    {"num_alive_connections", "Open client connections."},
    {"op_count", "Client requests that this server has answered."},
    {"open_file_descriptor_count", "Open file descriptors."},
    {"outstanding_requests", "Client requests that are waiting for their response."},
    {"outstanding_tls_handshake", "TLS handshakes with clients that are in progress."},
    {"packets_received", "Packets received from clients, since the start or the last srst."},
    {"packets_sent", "Packets sent to clients, since the start or the last srst."},
    {"paddock_certificate_days", "Days until a certificate expires; negative if it has expired."},
    {"paddock_checkpoint_written_bytes_total", "Bytes written to the checkpoint, including compactions."},
    {"paddock_checkpoint_zxid", "Zxid of the last transaction in the checkpoint."},
    {"paddock_connections_throttled", "Connect requests rejected by the connection rate limit."},
    {"paddock_data_bytes", "Bytes that Paddock stores in dataDir."},
    {"paddock_discovery_critical_instances", "Visible service instances that are not healthy."},
    {"paddock_discovery_dns_queries", "Messages received on the DNS port."},
    {"paddock_discovery_dns_truncated", "DNS responses that were sent with the truncation bit."},
    {"paddock_discovery_http_requests", "Requests received on the HTTP port of service discovery."},
    {"paddock_discovery_passing_instances", "Visible service instances that are healthy."},
    {"paddock_discovery_refused_queries", "Blocking queries rejected because too many were waiting."},
    {"paddock_discovery_services", "Services with at least one visible instance."},
    {"paddock_discovery_skipped_instances", "Readable znodes of services that are not valid instances."},
    {"paddock_discovery_waiting_queries", "Blocking queries that wait for a change."},
    {"paddock_disk_bytes", "Size in bytes of the file system of the data or log directory."},
    {"paddock_disk_free_bytes", "Free bytes in the file system of the data or log directory."},
    {"paddock_etcd_calls_total", "etcd calls received."},
    {"paddock_etcd_compact_revision", "Revision up to which the etcd keyspace is compacted."},
    {"paddock_etcd_connections", "Open connections to the etcd port."},
    {"paddock_etcd_db_bytes", "Size of the etcd keyspace with its history, as the quota counts it."},
    {"paddock_etcd_events_total", "Events sent to etcd watchers."},
    {"paddock_etcd_failed_calls_total", "etcd calls that ended with an error."},
    {"paddock_etcd_held_bytes", "Compacted etcd history that is kept for reads and snapshots in progress."},
    {"paddock_etcd_keys", "Keys in the etcd keyspace."},
    {"paddock_etcd_leases", "Leases in the etcd keyspace."},
    {"paddock_etcd_leases_expired_total", "etcd leases that expired under this leader."},
    {"paddock_etcd_memory_limit_bytes",
     "Memory limit of the process, 75 % of which raises NOSPACE; 0 if there is none."},
    {"paddock_etcd_nospace", "1 while the etcd alarm NOSPACE is raised, otherwise 0."},
    {"paddock_etcd_pending_calls", "etcd calls that wait for their response."},
    {"paddock_etcd_quota_bytes", "Quota of the etcd keyspace; 0 if there is none."},
    {"paddock_etcd_revision", "Current revision of the etcd keyspace."},
    {"paddock_etcd_slow_watchers", "etcd watchers that have undelivered events."},
    {"paddock_etcd_stored_bytes",
     "Size of the etcd keys with their history, including compacted history that is not yet freed."},
    {"paddock_etcd_watch_streams", "Open etcd watch streams."},
    {"paddock_etcd_watchers", "etcd watchers on this server."},
    {"paddock_etcd_watchers_compacted_total", "etcd watchers cancelled because of compaction."},
    {"paddock_failover_connections_closed", "Held client connections that were closed after all."},
    {"paddock_failover_connections_held", "Client connections kept open when the leader was lost."},
    {"paddock_failover_writes_answered", "Writes in flight that were answered from the old leader's log."},
    {"paddock_failover_writes_resubmitted", "Writes in flight that were submitted again to a new leader."},
    {"paddock_health_findings", "Current findings of the health check, by severity: warning or critical."},
    {"paddock_history_begins_ms", "Time at which the change history begins, in milliseconds since 1970."},
    {"paddock_history_begins_zxid", "Zxid after which the change history is complete."},
    {"paddock_history_bytes", "Bytes that the change history takes on disk."},
    {"paddock_history_dropped", "Batches of the change history that could not be written."},
    {"paddock_history_limit",
     "What limits the change history: 0 nothing, 1 age, 2 size, 3 free disk space, 4 a gap."},
    {"paddock_io_thread_connections", "Client connections that the I/O threads serve."},
    {"paddock_io_thread_late_closes_total",
     "Client connections closed because their I/O thread stalled before it wrote a response."},
    {"paddock_io_threads", "Number of I/O threads."},
    {"paddock_last_backup_timestamp_seconds",
     "Unix time of the last complete backup from this server, or 0 if there was none."},
    {"paddock_last_election_ms", "Duration of the last leader election in milliseconds."},
    {"paddock_last_log_sync_us", "Duration of the last sync of the transaction log in microseconds."},
    {"paddock_last_synchronization_ms",
     "Milliseconds from the last election until the ensemble accepted writes."},
    {"paddock_log_bytes", "Bytes that the transaction log takes on disk."},
    {"paddock_log_group_writes", "Writes that share one sync of the transaction log."},
    {"paddock_log_syncs", "Syncs of the transaction log."},
    {"paddock_log_tail_bytes", "Bytes of the transaction log after the checkpoint, which a restart replays."},
    {"paddock_other_protocol",
     "Client connections closed because they did not speak the ZooKeeper protocol."},
    {"paddock_out_of_descriptors",
     "Connections to any port that were rejected for lack of file descriptors."},
    {"paddock_peer_behind", "Replication lag of a follower or observer in proposals, as the leader sees it."},
    {"paddock_peer_round_trip_ms", "Round-trip time of the leader's last ping to a peer in milliseconds."},
    {"paddock_queued", "Writes waiting for the log or the quorum, and batches waiting for the checkpoint."},
    {"paddock_refused_total", "Rejected clients, by reason."},
    {"paddock_request_ms", "Milliseconds from the arrival of a request to its response, by operation."},
    {"paddock_resident_bytes", "Resident memory of the process in bytes."},
    {"paddock_serving", "1 if the server is standalone or part of a working quorum, otherwise 0."},
    {"paddock_slow_requests_total", "Requests that took 100 ms or more, by the stage that took longest."},
    {"paddock_thread_cpu_seconds_total", "CPU time in seconds, by kind of thread: loop, io or tls."},
    {"paddock_tls_handshakes_total",
     "Completed TLS handshakes on the client port, by kind: full or resumed."},
    {"paddock_top_requests", "Requests in the last minute of the busiest subtrees and client addresses."},
    {"paddock_write_ms", "Milliseconds that writes spend in each stage: queue, disk, quorum and apply."},
    {"paddock_writes_delayed", "Writes that had to wait because too many bytes were being replicated."},
    {"paddock_writes_in_flight_bytes", "Bytes of this server's clients' writes that are being replicated."},
    {"pending_syncs", "Sync requests that are waiting on this leader."},
    {"process_cpu_seconds_total", "User and system CPU time of the process in seconds."},
    {"process_max_fds", "Limit of open file descriptors."},
    {"process_open_fds", "Open file descriptors."},
    {"process_resident_memory_bytes", "Resident memory of the process in bytes."},
    {"process_start_time_seconds", "Start time of the process in seconds since 1970."},
    {"process_virtual_memory_bytes", "Virtual memory of the process in bytes."},
    {"proposal_count", "Transactions that this server has proposed as the leader."},
    {"quorum_size", "Number of voting servers in the ensemble."},
    {"readlatency", "Latency of read requests in milliseconds."},
    {"request_throttle_wait_count", "Times that a request had to wait for the request throttle."},
    {"response_bytes", "Bytes sent to clients."},
    {"response_packet_cache_hits", "Always 0: Paddock does not have ZooKeeper's response cache."},
    {"response_packet_cache_misses", "Always 0: Paddock does not have ZooKeeper's response cache."},
    {"response_packet_get_children_cache_hits",
     "Always 0: Paddock does not have ZooKeeper's response cache."},
    {"response_packet_get_children_cache_misses",
     "Always 0: Paddock does not have ZooKeeper's response cache."},
    {"restore_error_count", "Restores from a snapshot that failed."},
    {"restore_rate_limited_count", "Restores rejected by the rate limit or because another one was running."},
    {"restore_time", "Duration of restores from a snapshot in milliseconds."},
    {"revalidate_count", "Sessions that this server has revalidated for followers and observers."},
    {"sessionless_connections_expired", "Connections closed because they did not open a session in time."},
    {"snap_count", "Followers and observers that this server has synchronized with a snapshot."},
    {"snapshottime", "Milliseconds taken to write a batch of changes to the checkpoint."},
    {"stale_requests", "Queued requests that the request throttle found to be stale."},
    {"stale_requests_dropped", "Stale requests that the request throttle has dropped."},
    {"stale_sessions_expired", "Sessions that have expired."},
    {"startup_txns_loaded", "Transactions replayed from the log at startup."},
    {"synced_followers", "Followers that are synchronized with this leader."},
    {"synced_non_voting_followers", "Always 0: Paddock does not count non-voting followers separately."},
    {"synced_observers", "Observers that are synchronized with this server."},
    {"throttled_ops", "Requests rejected because they waited too long for the request throttle."},
    {"tls_handshake_exceeded", "Connections closed because too many TLS handshakes were in progress."},
    {"unrecoverable_error_count", "Always 0: the server exits after an unrecoverable error."},
    {"unsuccessful_handshake", "TLS handshakes with clients that failed."},
    {"updatelatency", "Latency of write requests in milliseconds."},
    {"uptime", "Milliseconds since the server started."},
    {"watch_count", "Number of watches on this server."},
    {"znode_count", "Number of znodes."},
});

// Metrics whose names differ only in the part between a prefix and a suffix.
struct FamilyHelp {
  std::string_view prefix;
  std::string_view suffix;
  std::string_view text;  // {} stands for that part
};

constexpr auto kFamilyHelp = std::to_array<FamilyHelp>({
    {"node_", "_watch_count", "Watches triggered per event of the type '{}'."},
    {"op_count_", "", "Requests of the type '{}' that this server has answered."},
    {"paddock_clients_refused_", "", "Clients rejected for the reason '{}'."},
});

}  // namespace

std::string metric_help(std::string_view name) {
  if (const auto* const found = std::ranges::find(kMetricHelp, name, &MetricHelp::name);
      found != kMetricHelp.end())
    return std::string(found->text);
  for (const auto& [prefix, suffix, text] : kFamilyHelp) {
    if (name.size() <= prefix.size() + suffix.size() || !name.starts_with(prefix) || !name.ends_with(suffix))
      continue;
    return fmt::format(fmt::runtime(text),
                       name.substr(prefix.size(), name.size() - prefix.size() - suffix.size()));
  }
  return "";
}

}  // namespace paddock::admin
