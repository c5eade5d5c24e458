#include "server/discovery/port/catalog_server.h"

#include <algorithm>
#include <atomic>
#include <boost/asio/steady_timer.hpp>
#include <mutex>
#include <random>

#include "server/discovery/consul/consul_api.h"
#include "server/discovery/port/dns_server.h"
#include "server/http/http_server.h"
#include "server/logging/logger.h"
#include "server/net/threads/mailbox.h"
#include "server/system/clock.h"

namespace paddock::discovery {
namespace {

// Logs a few malformed instances a minute. Any client that may create a znode can cause them.
class SkippedInstanceLog {
 public:
  explicit SkippedInstanceLog(std::string base_path) : base_path_(std::move(base_path)) {}

  void write(const catalog::SkippedInstance& skipped, Instant now) {
    if (now >= period_end_) {
      period_end_ = now.plus_ms(60'000);
      written_ = 0;
    }
    if (++written_ > kPerMinute) {
      ++suppressed_;
      return;
    }
    logging::warn("discovery_instance_skipped",
                  {{"path", fmt::format("{}/{}{}{}", base_path_, skipped.service,
                                        skipped.id.empty() ? "" : "/", skipped.id)},
                   {"reason", skipped.reason},
                   {"suppressed", std::exchange(suppressed_, 0)}});
  }

 private:
  static constexpr int kPerMinute = 50;
  const std::string base_path_;
  Instant period_end_;
  int64_t written_ = 0;
  int64_t suppressed_ = 0;
};

}  // namespace

class CatalogServer::Impl {
 public:
  Impl(boost::asio::io_context& loop, const DiscoveryOptions& options, catalog::AgentInfo agent,
       std::function<void()> start_read)
      : options_(options),
        api_(catalog_, std::move(agent), options.max_waiting_queries, std::random_device()(),
             options.max_stale_ms),
        skipped_log_(options.base_path),
        updates_(std::make_shared<net::Mailbox<catalog::UpdateBatch>>(
            loop, http_.context(), [this](std::vector<catalog::UpdateBatch>& batches) { apply(batches); })),
        reads_(std::make_shared<net::Mailbox<Unit>>(
            http_.context(), loop,
            [start_read = std::move(start_read)](std::vector<Unit>&) { start_read(); })) {}

  ~Impl() {
    http_.stop();
    reads_->close();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  Status start() {
    if (options_.dns_port != 0) {
      dns_.emplace(options_);
      if (const Status opened = dns_->listen(); !opened)
        return reword_fault(opened.fault(), "paddock.discovery.dnsPort: {}", opened.fault().message);
    }
    if (options_.http_port != 0) {
      if (const Status opened = listen_for_http(); !opened)
        return reword_fault(opened.fault(), "paddock.discovery.httpPort: {}", opened.fault().message);
    }
    if (dns_) dns_->start();
    http_.start("paddock-catalog");  // its thread is the catalog thread, with or without a port
    return ok_status();
  }

  void send(catalog::UpdateBatch batch) {
    backlog_bytes_ += batch.bytes;
    updates_->send(std::move(batch));
  }

  bool is_backlogged() const { return backlog_bytes_ > kMaxBacklogBytes; }

  DiscoveryCounters counters() const {
    const std::lock_guard lock(counters_mutex_);
    DiscoveryCounters counters = counters_;
    if (dns_) {
      counters.dns_queries = dns_->queries();
      counters.dns_truncated = dns_->truncated_responses();
    }
    return counters;
  }

 private:
  Status listen_for_http() {
    http::HttpPort port;
    port.address = options_.address;
    port.port = options_.http_port;
    port.accepts_any_host = true;
    port.kind = net::PortKind::discovery;
    // Requests that do not block need connections too.
    http_.set_max_connections(options_.max_waiting_queries +
                              std::clamp<size_t>(options_.max_waiting_queries / 4, 64, 1024));
    // The callback is called again only after a failure, and then the thread is never started.
    const auto opened = std::make_shared<Status>(ok_status());
    http_.listen(
        port, [this](const http::Request& request, http::Reply reply) { handle(request, std::move(reply)); },
        [opened](const Result<uint16_t>& result) {
          if (!result) *opened = result.fault();
        });
    return *opened;
  }

  void handle(const http::Request& request, http::Reply reply) {
    ++http_requests_;
    const auto respond = [reply = std::move(reply)](http::Response response) {
      reply([made = std::make_shared<http::Response>(std::move(response))] { return std::move(*made); });
    };
    const auto id = api_.handle(request.method, request.target, respond, now().monotonic);
    // Only a query that may block is watched: other clients may close their side early, as `nc` does.
    if (id && request.target.parameter("index")) {
      request.hold([this, id = *id] {
        api_.cancel(id);
        carry_out();
      });
    }
    carry_out();
  }

  // Batches that arrive together are merged, so that a large service is rebuilt once for all of them.
  void apply(std::vector<catalog::UpdateBatch>& batches) {
    catalog::UpdateBatch merged;
    for (catalog::UpdateBatch& batch : batches) merged.append(std::move(batch));
    const catalog::CatalogChanges changes = catalog_.apply(merged);
    backlog_bytes_ -= merged.bytes;
    const Instant time = now().monotonic;
    if (dns_ && merged.ensemble) dns_->set_servers(merged.ensemble->voters);
    if (dns_ && (changes.is_replaced || !changes.services.empty())) dns_->update(changes.services);
    if (dns_ && merged.current_at) dns_->set_current_at(*merged.current_at);
    if (merged.current_at) current_at_ = merged.current_at;
    api_.update(merged, changes, time);
    for (const catalog::SkippedInstance& skipped : changes.skipped) skipped_log_.write(skipped, time);
    carry_out();
  }

  // After each call of the ConsulApi.
  void carry_out() {
    if (api_.take_read_request()) reads_->send({});
    arm_timer();
    const std::lock_guard lock(counters_mutex_);
    counters_ = {catalog_.counts(), http_requests_, api_.waiting(), api_.refused()};
    counters_.current_at = current_at_;
  }

  void arm_timer() {
    const std::optional<Instant> deadline = api_.next_deadline();
    if (!deadline || (armed_for_ && *armed_for_ <= *deadline)) return;
    armed_for_ = deadline;
    timer_.expires_after(std::chrono::nanoseconds(deadline->ns - now().monotonic.ns));
    timer_.async_wait([this](const boost::system::error_code& stopped) {
      if (stopped) return;
      armed_for_.reset();
      api_.expire(now().monotonic);
      carry_out();
    });
  }

  const DiscoveryOptions options_;
  std::optional<DnsServer> dns_;
  // Before everything that uses its io_context.
  http::HttpServer http_{[](std::string_view remark) { logging::warn("client", {{"remark", remark}}); }};
  boost::asio::steady_timer timer_{http_.context()};
  std::optional<Instant> armed_for_;
  catalog::Catalog catalog_;
  catalog::ConsulApi api_;
  SkippedInstanceLog skipped_log_;
  uint64_t http_requests_ = 0;
  std::optional<Instant> current_at_;
  const std::shared_ptr<net::Mailbox<catalog::UpdateBatch>> updates_;
  const std::shared_ptr<net::Mailbox<Unit>> reads_;
  std::atomic<size_t> backlog_bytes_ = 0;
  mutable std::mutex counters_mutex_;  // guards counters_
  DiscoveryCounters counters_;
};

Result<std::unique_ptr<CatalogServer>> CatalogServer::open(boost::asio::io_context& loop,
                                                           const DiscoveryOptions& options,
                                                           catalog::AgentInfo agent,
                                                           std::function<void()> start_read) {
  auto impl = std::make_unique<Impl>(loop, options, std::move(agent), std::move(start_read));
  if (const Status started = impl->start(); !started) return started.fault();
  return std::unique_ptr<CatalogServer>(new CatalogServer(std::move(impl)));
}

CatalogServer::CatalogServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

CatalogServer::~CatalogServer() = default;

void CatalogServer::send(catalog::UpdateBatch batch) {
  impl_->send(std::move(batch));
}

bool CatalogServer::is_backlogged() const {
  return impl_->is_backlogged();
}

DiscoveryCounters CatalogServer::counters() const {
  return impl_->counters();
}

}  // namespace paddock::discovery
