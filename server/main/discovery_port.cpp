#include "server/main/discovery_port.h"

#include <algorithm>

#include "server/discovery/feed.h"
#include "server/discovery/port/catalog_server.h"
#include "server/discovery/voter_monitor.h"
#include "server/logging/logger.h"
#include "server/system/clock.h"
#include "server/system/process.h"
#include "server/system/start_patience.h"
#include "server/system/version.h"
#include "server/zab/engine.h"

namespace paddock {
namespace {

// Every connection has an "ip" identity without a login.
bool admits_anonymous_clients(const Settings& settings) {
  const std::vector<std::string>& required = settings.zookeeper.access.required_schemes;
  return required.empty() || std::ranges::count(required, "ip") > 0;
}

// Waiting queries must leave most file descriptors to ZooKeeper clients and the store.
discovery::DiscoveryOptions within_descriptor_limit(discovery::DiscoveryOptions options) {
  const int64_t descriptors = max_file_descriptors();
  if (descriptors > 0)
    options.max_waiting_queries = std::min(options.max_waiting_queries, static_cast<size_t>(descriptors / 3));
  return options;
}

catalog::VoterPings voter_pings(replica::Replica& replica) {
  return [&replica] {
    std::map<ServerId, int64_t> counts;
    const zab::EngineMetrics metrics = replica.engine().status().metrics();
    for (const zab::EngineMetrics::Peer& peer : metrics.peers)
      counts[peer.server] = peer.round_trips_us.count();
    return counts;
  };
}

class ClosedDiscoveryPort final : public FrontEndPort {
 public:
  explicit ClosedDiscoveryPort(replica::Replica& replica) : monitor_(voter_pings(replica)) {
    replica.attach(replica::FrontEndId::discovery, monitor_);
  }

  Status start() override { return ok_status(); }
  void flush() override {}
  void drain() override {}
  bool is_idle() const override { return true; }
  void add_metrics(std::vector<admin::Metric>&) const override {}

 private:
  catalog::VoterMonitor monitor_;
};

class DiscoveryPort final : public FrontEndPort {
 public:
  DiscoveryPort(boost::asio::io_context& io, const Settings& settings, replica::Replica& replica,
                std::function<void()> step)
      : io_(io),
        options_(within_descriptor_limit(settings.discovery)),
        host_name_(settings.admin.host_name),
        admits_anonymous_(admits_anonymous_clients(settings)),
        step_(std::move(step)),
        feed_({options_.base_path,
               admits_anonymous_,
               {host_name_, std::max<int32_t>(settings.clients.port, 0)},
               voter_pings(replica)},
              [this] { return server_ && server_->is_backlogged(); }) {
    replica.attach(replica::FrontEndId::discovery, feed_);
  }

  Status start() override {
    Status opened = listen_patiently([this] { return open(); });
    if (!opened) return opened;
    logging::info("discovery_listening", {{"http_port", options_.http_port},
                                          {"dns_port", options_.dns_port},
                                          {"base_path", options_.base_path},
                                          {"max_waiting_queries", options_.max_waiting_queries}});
    if (!admits_anonymous_) {
      logging::warn("discovery_empty",
                    {{"reason",
                      "clients must authenticate, and the discovery ports show only what an "
                      "anonymous client may read"}});
    }
    return opened;
  }

  void flush() override {
    if (!server_) return;
    if (auto batch = feed_.take_batch()) server_->send(std::move(*batch));
  }

  // The ports accept no writes, and their clients ask again.
  void drain() override {}
  bool is_idle() const override { return true; }

  void add_metrics(std::vector<admin::Metric>& metrics) const override {
    if (!server_) return;
    using Kind = admin::Metric::Kind;
    const auto add = [&](const char* name, uint64_t value, Kind kind) {
      metrics.push_back({name, static_cast<int64_t>(value), kind});
    };
    const discovery::DiscoveryCounters counters = server_->counters();
    add("paddock_discovery_services", counters.catalog.services, Kind::gauge);
    add("paddock_discovery_passing_instances", counters.catalog.passing, Kind::gauge);
    add("paddock_discovery_critical_instances", counters.catalog.critical, Kind::gauge);
    add("paddock_discovery_skipped_instances", counters.catalog.skipped, Kind::gauge);
    add("paddock_discovery_http_requests", counters.http_requests, Kind::counter);
    add("paddock_discovery_waiting_queries", counters.waiting_queries, Kind::gauge);
    add("paddock_discovery_refused_queries", counters.refused_queries, Kind::counter);
    add("paddock_discovery_dns_queries", counters.dns_queries, Kind::counter);
    add("paddock_discovery_dns_truncated", counters.dns_truncated, Kind::counter);
    if (counters.current_at)
      add("paddock_discovery_age_ms", static_cast<uint64_t>(now().monotonic.ms() - counters.current_at->ms()),
          Kind::gauge);
  }

 private:
  Status open() {
    const auto start_read = [this] {
      feed_.start_read();
      step_();
    };
    auto server = discovery::CatalogServer::open(
        io_, options_, {options_.datacenter, host_name_, std::string(paddock_version())}, start_read);
    if (!server) return server.fault();
    server_ = std::move(*server);
    return ok_status();
  }

  boost::asio::io_context& io_;
  const discovery::DiscoveryOptions options_;
  const std::string host_name_;
  const bool admits_anonymous_;
  const std::function<void()> step_;
  catalog::Feed feed_;
  std::unique_ptr<discovery::CatalogServer> server_;
};

}  // namespace

std::unique_ptr<FrontEndPort> make_discovery_port(boost::asio::io_context& io, const Settings& settings,
                                                  replica::Replica& replica, std::function<void()> step) {
  if (!settings.discovery.is_enabled()) return std::make_unique<ClosedDiscoveryPort>(replica);
  return std::make_unique<DiscoveryPort>(io, settings, replica, std::move(step));
}

}  // namespace paddock
