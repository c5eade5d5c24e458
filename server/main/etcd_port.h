// EtcdPort: joins the etcd service to its port, and runs the service's background jobs. The service exists on
// every server, because any server may become the leader. The port exists only if it is configured.
//
// Owner: Host, which destroys it before the I/O threads. Threads: the loop thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/etcd/auth/authentication.h"
#include "server/etcd/port/server.h"
#include "server/etcd/service.h"
#include "server/main/etcd_metrics.h"
#include "server/main/front_end_port.h"
#include "server/replica/replica.h"

namespace paddock {

class EtcdPort final : public FrontEndPort {
 public:
  EtcdPort(net::IoThreads& threads, const EtcdSettings& settings, replica::Replica& replica,
           std::function<void()> step);
  ~EtcdPort() override;

  etcd::Service& service() { return service_; }
  bool has_keyspace() const;
  bool has_port() const { return server_.has_value(); }
  // The client address of each refusal for lack of memory since the last call.
  std::vector<std::string> take_refused();
  // Call it after each measurement.
  void note_memory(etcd::MemoryUse use, int64_t socket_bytes);
  // Must be called before start().
  void serve_metrics(const EtcdMetrics::Sources& sources);

  Status start() override;
  void flush() override;
  void drain() override { stopping_ = true; }
  bool is_idle() const override { return !server_ || !server_->has_clients(); }
  void adjust(const Settings& settings) override;
  void add_metrics(std::vector<admin::Metric>& metrics) const override;
  void describe(reports::ServerReport& report) const override;

 private:
  struct JobResult {
    uint64_t id = 0;
    std::string value;
  };

  void log_changes();
  void log_limited_logins();
  void run_in_background(etcd::Job job);

  const std::function<void()> step_;
  const std::string client_url_;
  etcd::Service service_;
  etcd::Authentication& authentication_;
  int64_t max_auth_failures_;
  int64_t logged_limited_logins_ = 0;
  Instant next_login_warning_;
  std::optional<etcd::port::Server> server_;
  std::unique_ptr<EtcdMetrics> metrics_;  // if there is a port
  bool stopping_ = false;
  std::string logged_problem_;
  bool was_ready_ = false;
  bool was_full_ = false;
  bool was_near_memory_limit_ = false;
  const std::shared_ptr<net::Mailbox<JobResult>> job_results_;
  std::atomic<bool> skips_jobs_ = false;
  size_t jobs_started_ = 0;
  std::vector<std::unique_ptr<net::IoThread>> job_threads_;  // started on demand
};

}  // namespace paddock
