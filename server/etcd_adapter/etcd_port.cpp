#include "server/etcd_adapter/etcd_port.h"

#include <openssl/rand.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <numeric>
#include <random>
#include <utility>

#include "server/etcd/store.h"
#include "server/logging/logger.h"
#include "server/system/clock.h"
#include "server/system/processors.h"
#include "server/system/service_manager.h"
#include "server/system/start_patience.h"

namespace paddock {
namespace {

etcd::ServiceOptions with_secure_random(etcd::ServiceOptions options) {
  options.secure_random = [](size_t size) {
    std::string bytes(size, '\0');
    const int result = RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(size));
    PADDOCK_CHECK(result == 1, "OpenSSL cannot generate random bytes");
    return bytes;
  };
  return options;
}

// Not from OpenSSL, whose initialization would cost memory on a server that needs none of it.
Random seeded_random() {
  std::random_device device;
  return Random(uint64_t{device()} << 32 | device());
}

etcd::Authentication& authentication_of(const etcd::Service& service) {
  etcd::Authentication* found = nullptr;
  for (const auto& extension : service.extensions()) {
    if (found == nullptr) found = dynamic_cast<etcd::Authentication*>(extension.get());
  }
  PADDOCK_CHECK(found != nullptr, "the etcd service has no authentication");
  return *found;
}

}  // namespace

EtcdPort::EtcdPort(AdminHooks& admin, net::IoThreads& threads)
    : step_(admin.parts.step),
      settings_(admin.parts.settings.etcd),
      service_(with_secure_random(settings_.service), seeded_random()),
      authentication_(authentication_of(service_)),
      max_auth_failures_(settings_.service.max_auth_failures),
      admin_requests_(admin, service_),
      job_results_(std::make_shared<net::Mailbox<JobResult>>(
          threads.loop(), threads.loop(), [this](std::vector<JobResult>& results) {
            for (JobResult& result : results) service_.job_done(result.id, std::move(result.value), now());
            step_();
          })) {
  admin.parts.replica.attach(replica::FrontEndId::etcd, service_.front_end());
  if (!settings_.port) return;
  const auto on_events = [this](std::vector<etcd::CallEvent>& events) {
    const Now received = now();
    for (etcd::CallEvent& event : events) {
      if (!metrics_->intercept(event, received.monotonic)) service_.on_event(std::move(event), received);
    }
    step_();
  };
  server_.emplace(threads, *settings_.port, on_events, [](std::string_view text) {
    logging::warn("etcd_client", {{"remark", text}});
  });
  metrics_.emplace(admin.parts, service_);
  overview_.emplace(admin.parts, admin.view, service_);
  admin.etcd_view = [this](const http::Request& request) { return overview_->answer(request); };
}

EtcdPort::~EtcdPort() {
  skips_jobs_ = true;
  job_results_->close();
  job_threads_.clear();
}

Status EtcdPort::start() {
  if (!server_) return ok_status();
  if (auto listening = listen_patiently([this] { return server_->listen(); }); !listening) return listening;
  logging::info("etcd_listening", {{"port", server_->port()}, {"url", settings_.service.client_url}});
  return ok_status();
}

void EtcdPort::flush() {
  for (etcd::Job& job : service_.take_jobs()) run_in_background(std::move(job));
  log_changes();
  if (!server_) return;
  log_limited_logins();
  metrics_->flush();
  server_->send(service_.outbox().outputs());
  server_->set_draining(stopping_ || service_.is_drained());
}

PortMemory::Use EtcdPort::take_use() {
  if (!server_) return {service_.store().has_root()};
  Use use{service_.store().has_root(), service_.buffered_bytes(), service_.take_refused()};
  for (std::string& address : server_->take_refused()) use.refused.push_back(std::move(address));
  return use;
}

void EtcdPort::note_memory(int64_t data_bytes, int64_t socket_bytes, int64_t limit_bytes,
                           size_t buffer_bytes) {
  if (!service_.store().has_root()) return;
  const etcd::MemoryUse use{data_bytes, limit_bytes, buffer_bytes};
  if (server_) server_->limit_memory(use.buffer_bytes, use.room_below(memory_levels::kUploads), socket_bytes);
  const bool is_near = service_.note_memory(use);
  if (!std::exchange(was_near_memory_limit_, is_near) && is_near)
    logging::warn("etcd_memory_limit", {{"bytes", use.resident_bytes}, {"limit", use.limit_bytes}});
}

void EtcdPort::log_changes() {
  const etcd::Store& store = service_.store();
  if (store.problem() != logged_problem_) {
    logged_problem_ = store.problem();
    if (server_ && !logged_problem_.empty())
      logging::error("etcd_unavailable", {{"reason", logged_problem_}});
  }
  if (server_ && store.is_ready() && store.has_root() && !std::exchange(was_ready_, true)) {
    // Testcontainers and test fixtures wait for these words of etcd. A word is logged with its quotes intact.
    logging::info("etcd_ready", {{"remark", "ready to serve client requests"},
                                 {"grpc", logging::word(R"({"status":"SERVING"})")}});
    notify_service_manager("READY=1");
  }
  const bool is_full = store.header().has_alarm(etcd::AlarmType::no_space);
  if (std::exchange(was_full_, is_full) == is_full) return;
  if (is_full) {
    logging::warn("etcd_no_space",
                  {{"bytes", service_.stats().size_bytes}, {"quota", service_.stats().quota_bytes}});
  } else {
    logging::info("etcd_no_space_cleared", {{"bytes", service_.stats().size_bytes}});
  }
}

void EtcdPort::log_limited_logins() {
  constexpr int64_t kIntervalMs = 10'000;
  const etcd::LoginCounters& logins = authentication_.logins();
  if (logins.limited == logged_limited_logins_ || now().monotonic < next_login_warning_) return;
  next_login_warning_ = now().monotonic.plus_ms(kIntervalMs);
  const int64_t times = logins.limited - std::exchange(logged_limited_logins_, logins.limited);
  logging::warn("limit_reached", {{"key", logging::word("paddock.maxAuthFailuresPerMinute")},
                                  {"limit", max_auth_failures_},
                                  {"address", logging::word(logins.last_limited_address)},
                                  {"times", times}});
}

void EtcdPort::run_in_background(etcd::Job job) {
  // Logins must leave most of the processors to the other clients.
  static const auto max_threads = static_cast<size_t>(std::clamp<int64_t>(available_processors() / 2, 1, 4));
  const size_t index = jobs_started_++ % max_threads;
  if (index == job_threads_.size()) {
    job_threads_.push_back(
        std::make_unique<net::IoThread>(fmt::format("paddock-auth-{}", index), std::chrono::microseconds(0)));
  }
  boost::asio::post(job_threads_[index]->io(), [this, job = std::move(job)] {
    if (!skips_jobs_) job_results_->send({job.id, job.work()});
  });
}

void EtcdPort::adjust(const Settings& settings) {
  max_auth_failures_ = settings.etcd.service.max_auth_failures;
  authentication_.set_max_auth_failures(max_auth_failures_);
  authentication_.set_subjects(settings.zookeeper.access.super_subjects,
                               settings.zookeeper.access.reader_subjects);
  if (server_ && server_->tls() != nullptr) server_->tls()->look();
}

void EtcdPort::add_metrics(std::vector<admin::Metric>& metrics) const {
  const etcd::ServiceStats stats = service_.stats();
  if (!server_ && !stats.has_root) return;
  constexpr auto kCounter = admin::Metric::Kind::counter;
  metrics.push_back({"paddock_etcd_connections", static_cast<int64_t>(server_ ? server_->connections() : 0)});
  metrics.push_back({"paddock_etcd_revision", stats.revision});
  metrics.push_back({"paddock_etcd_compact_revision", stats.compact_revision});
  metrics.push_back({"paddock_etcd_keys", stats.keys});
  metrics.push_back({"paddock_etcd_db_bytes", stats.size_bytes});
  metrics.push_back({"paddock_etcd_held_bytes", stats.held_bytes});
  metrics.push_back({"paddock_etcd_quota_bytes", stats.quota_bytes});
  metrics.push_back({"paddock_etcd_stored_bytes", stats.stored_bytes});
  metrics.push_back({"paddock_etcd_memory_limit_bytes", stats.memory.limit_bytes});
  metrics.push_back({"paddock_etcd_nospace", int64_t{stats.no_space_alarm}});
  metrics.push_back({"paddock_etcd_logins_failed_total", authentication_.logins().failed, kCounter});
  metrics.push_back({"paddock_etcd_logins_limited_total", authentication_.logins().limited, kCounter});
  metrics.push_back({"paddock_etcd_joining_members", std::ssize(service_.store().header().roster.joining)});
  metrics.push_back({"paddock_etcd_leases", stats.leases});
  metrics.push_back({"paddock_etcd_pending_calls", stats.pending_calls});
  metrics.push_back({"paddock_etcd_watch_streams", stats.watch_streams});
  metrics.push_back({"paddock_etcd_watchers", stats.watchers});
  metrics.push_back({"paddock_etcd_slow_watchers", stats.slow_watchers});
  metrics.push_back({"paddock_etcd_events_total", stats.events_sent, kCounter});
  metrics.push_back({"paddock_etcd_watchers_compacted_total", stats.watchers_compacted, kCounter});
  metrics.push_back({"paddock_etcd_leases_expired_total", stats.leases_expired, kCounter});
  for (const auto& [name, counts] : {std::pair("paddock_etcd_calls_total", &stats.calls),
                                     std::pair("paddock_etcd_failed_calls_total", &stats.failed_calls)}) {
    metrics.push_back({name, std::accumulate(counts->begin(), counts->end(), int64_t{0}), kCounter});
  }
}

void EtcdPort::describe(reports::ServerReport& report) const {
  report.is_memory_full = service_.server().is_short_of_memory;
  const etcd::ServiceStats stats = service_.stats();
  if (!server_ && !stats.has_root) return;
  report.etcd = {stats.size_bytes, stats.quota_bytes, stats.no_space_alarm, stats.problem};
  report.etcd->memory = {stats.memory.resident_bytes, stats.memory.limit_bytes, stats.is_near_memory_limit,
                         stats.servers_near_memory_limit};
  if (server_ && stats.problem.empty() && stats.is_leader_unsupported)
    report.etcd->problem = "the leader does not support the etcd API";
  if (server_ && stats.problem.empty() && !stats.is_ready && service_.server().has_leader)
    report.etcd->problem = "it is still loading the keyspace";
  if (stats.revision >= etcd::kMaxRevision) report.etcd->problem = "the revision has reached its maximum";
  report.etcd->has_corrupt_alarm = stats.corrupt_alarm;
  for (const auto& entry : service_.directory().joining.members)
    report.etcd->joining.push_back(entry.first.value);
}

}  // namespace paddock
