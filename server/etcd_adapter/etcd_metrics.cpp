#include "server/etcd_adapter/etcd_metrics.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/admin/details.h"
#include "server/admin/prometheus_text.h"
#include "server/admin/service/local_server.h"
#include "server/etcd/planner.h"
#include "server/system/clock.h"

namespace paddock {
namespace {

constexpr int32_t kQuorumTimeoutMs = 1500;

// The figures of one moment.
struct EtcdFigures {
  replica::ServerState server;
  bool is_learner = false;
  int64_t leader_changes = 0;
  etcd::ServiceStats stats;
  etcd::CallTotals calls;
  Summary log_syncs_us;
  Summary checkpoint_writes_us;
  std::optional<PeerStatus::Traffic> traffic;
  std::vector<zab::EngineMetrics::Peer> peers;
};

class EtcdPage {
 public:
  explicit EtcdPage(const EtcdFigures& figures) {
    add_server(figures);
    add_keyspace(figures.stats);
    add_network(figures);
    add_calls(figures.calls);
    for (admin::Metric& metric : process_metrics()) metrics_.push_back(std::move(metric));
  }

  std::string text() const { return admin::prometheus_text(metrics_, {}); }

 private:
  static std::string member_label(std::string_view name, ServerId server) {
    return admin::label(name, fmt::format("{:x}", etcd::member_id_of(server)));
  }

  static std::string method_labels(const etcd::MethodInfo& method) {
    const std::string_view service = method.grpc_path.substr(1, method.grpc_path.rfind('/') - 1);
    const char* const type = method.streaming == etcd::Streaming::none   ? "unary"
                             : method.streaming == etcd::Streaming::both ? "bidi_stream"
                                                                         : "server_stream";
    return fmt::format(R"(grpc_method="{}",grpc_service="{}",grpc_type="{}")", method.name, service, type);
  }

  void gauge(const char* name, int64_t value, std::string labels = {}) {
    metrics_.push_back({name, value, admin::Metric::Kind::gauge, std::move(labels)});
  }

  void counter(const char* name, int64_t value, std::string labels = {}) {
    metrics_.push_back({name, value, admin::Metric::Kind::counter, std::move(labels)});
  }

  void seconds(const char* name, const Summary& microseconds, std::string labels = {}) {
    metrics_.push_back({name, admin::Distribution{microseconds, 1e-6, false, true},
                        admin::Metric::Kind::gauge, std::move(labels)});
  }

  void add_server(const EtcdFigures& figures) {
    gauge("etcd_server_id", 1, member_label("server_id", figures.server.self));
    gauge("etcd_server_version", 1, admin::label("server_version", etcd::kServerVersion));
    gauge("etcd_server_has_leader", figures.server.has_leader);
    gauge("etcd_server_is_leader", figures.server.is_leader);
    gauge("etcd_server_is_learner", figures.is_learner);
    counter("etcd_server_leader_changes_seen_total", figures.leader_changes);
    // A server applies a transaction in the batch in which it learns of the commit.
    counter("etcd_server_proposals_committed_total", figures.stats.transactions);
    counter("etcd_server_proposals_applied_total", figures.stats.transactions);
    gauge("etcd_server_proposals_pending", figures.stats.pending_writes);
    counter("etcd_server_proposals_failed_total", figures.stats.failed_writes);
    seconds("etcd_disk_wal_fsync_duration_seconds", figures.log_syncs_us);
    seconds("etcd_disk_backend_commit_duration_seconds", figures.checkpoint_writes_us);
  }

  void add_keyspace(const etcd::ServiceStats& stats) {
    // etcd's alerts would take a quota of 0 for a full one.
    if (stats.quota_bytes > 0) gauge("etcd_server_quota_backend_bytes", stats.quota_bytes);
    gauge("etcd_debugging_mvcc_watch_stream_total", stats.watch_streams);
    gauge("etcd_debugging_mvcc_watcher_total", stats.watchers);
    gauge("etcd_debugging_mvcc_slow_watcher_total", stats.slow_watchers);
    counter("etcd_debugging_mvcc_events_total", stats.events_sent);
    counter("etcd_debugging_server_lease_expired_total", stats.leases_expired);
    if (!stats.is_ready) return;
    gauge("etcd_mvcc_db_total_size_in_bytes", stats.size_bytes);
    gauge("etcd_mvcc_db_total_size_in_use_in_bytes", stats.size_bytes);
    gauge("etcd_debugging_mvcc_keys_total", stats.keys);
    gauge("etcd_debugging_mvcc_current_revision", stats.revision);
    gauge("etcd_debugging_mvcc_compact_revision", stats.compact_revision);
  }

  void add_network(const EtcdFigures& figures) {
    counter("etcd_network_client_grpc_received_bytes_total", figures.calls.received_bytes);
    counter("etcd_network_client_grpc_sent_bytes_total", figures.calls.sent_bytes);
    if (!figures.traffic) return;
    counter("etcd_network_peer_received_bytes_total", figures.traffic->received);
    counter("etcd_network_peer_sent_bytes_total", figures.traffic->sent);
    for (const zab::EngineMetrics::Peer& peer : figures.peers) {
      // A learner with a negative id is not a member.
      if (peer.server.value < 0) continue;
      seconds("etcd_network_peer_round_trip_time_seconds", peer.round_trips_us,
              member_label("To", peer.server));
    }
  }

  // As in etcd, the counters exist from the start, because rate() misses the first value of a new series.
  void add_calls(const etcd::CallTotals& calls) {
    std::vector<std::pair<std::string, const etcd::CallTotals::OfMethod*>> methods;
    for (size_t i = 0; i < etcd::kMethodCount; ++i) {
      const etcd::MethodInfo& method = etcd::info_of(static_cast<etcd::Method>(i));
      if (!method.grpc_path.empty()) methods.emplace_back(method_labels(method), &calls.methods[i]);
    }
    for (const auto& [labels, totals] : methods)
      counter("grpc_server_started_total", totals->started, labels);
    for (const auto& [labels, totals] : methods) {
      for (size_t code = 0; code < etcd::kGrpcCodeCount; ++code) {
        counter("grpc_server_handled_total", totals->handled[code],
                admin::label("grpc_code", etcd::name_of(static_cast<etcd::GrpcCode>(code))) + ',' + labels);
      }
    }
    for (const auto& [labels, totals] : methods) {
      if (totals->started > 0) seconds("grpc_server_handling_seconds", totals->handling_us, labels);
    }
  }

  std::vector<admin::Metric> metrics_;
};

}  // namespace

bool EtcdMetrics::intercept(const etcd::CallEvent& event, Instant now) {
  calls_.observe(event, now);
  if (event.kind == etcd::CallEvent::Kind::cancel) {
    waiting_.erase(event.call);
    formatting_.erase(event.call);
  }
  if (event.kind != etcd::CallEvent::Kind::open || event.method != etcd::Method::metrics) return false;
  service_.outbox().observe(event);
  waiting_.insert(event.call);
  return true;
}

void EtcdMetrics::flush() {
  const ServerId leader = service_.server().leader;
  if (std::exchange(leader_, leader) != leader && service_.server().has_leader) ++leader_changes_;
  if (const std::vector<etcd::CallOutput>& outputs = service_.outbox().outputs(); !outputs.empty()) {
    const Instant sent = now().monotonic;
    for (const etcd::CallOutput& output : outputs) calls_.observe(output, sent);
  }
  if (!waiting_.empty() && !is_formatting_) format_page();
}

void EtcdMetrics::format_page() {
  is_formatting_ = true;
  formatting_.swap(waiting_);
  const auto figures = std::make_shared<EtcdFigures>();
  figures->server = service_.server();
  // A role outlasts a silent quorum by up to syncLimit, but alerts expect etcd's election timeout.
  // A leader that no quorum has confirmed for this long counts as none.
  const int32_t quorum_timeout_ms = std::max(parts_.settings.replica.engine.stall_ms, kQuorumTimeoutMs);
  const std::optional<Instant> confirmed = parts_.replica.engine().status().confirmed_at();
  if (confirmed && now().monotonic > confirmed->plus_ms(quorum_timeout_ms))
    figures->server.has_leader = figures->server.is_leader = false;
  figures->is_learner =
      !parts_.replica.engine().status().configs().committed().is_voter(figures->server.self);
  figures->leader_changes = leader_changes_;
  figures->stats = service_.stats();
  figures->calls = calls_.totals();
  figures->log_syncs_us = parts_.store.sync_times();
  figures->checkpoint_writes_us = parts_.store.checkpoint_times();
  if (parts_.peers != nullptr) figures->traffic = parts_.peers->traffic();
  figures->peers = parts_.replica.engine().status().metrics().peers;
  using Answer = errands::Errands::Answer;
  errands_.run([figures]() -> Answer { return std::optional(EtcdPage(*figures).text()); },
               [this](const Answer& page) { answer(page); });
}

void EtcdMetrics::answer(const errands::Errands::Answer& page) {
  is_formatting_ = false;
  etcd::Outbox& outbox = service_.outbox();
  const Bytes text(page ? page->value() : std::string());
  for (const etcd::CallId call : std::exchange(formatting_, {})) {
    if (!page) {
      outbox.finish(call, etcd::GrpcCode::unavailable, page.fault().message);
    } else if (outbox.room(call) == 0) {
      outbox.finish(call, etcd::Error::too_many_requests);
    } else {
      outbox.send(call, {}, text);
      outbox.finish(call);
    }
  }
  parts_.step();
}

}  // namespace paddock
