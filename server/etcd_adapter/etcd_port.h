// EtcdPort: joins the etcd service to its port and to the admin service, and runs its background jobs. The
// service exists on every server, because any server may become the leader. The port exists only if it is
// configured.
//
// Owner: Host, which destroys it before the I/O threads. Threads: the loop thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/service/admin_service.h"
#include "server/etcd/auth/authentication.h"
#include "server/etcd/port/server.h"
#include "server/etcd/service.h"
#include "server/etcd_adapter/etcd_admin_requests.h"
#include "server/etcd_adapter/etcd_metrics.h"
#include "server/etcd_adapter/etcd_overview.h"
#include "server/main/front_end_port.h"

namespace paddock {

class EtcdPort final : public FrontEndPort, private PortMemory, private PortMembers {
 public:
  // Call it before AdminService::start(). Only the destructor may run after that service is destroyed.
  EtcdPort(AdminHooks& admin, net::IoThreads& threads);
  ~EtcdPort() override;

  Status start() override;
  void flush() override;
  void drain() override { stopping_ = true; }
  bool is_idle() const override { return !server_ || !server_->has_clients(); }
  void adjust(const Settings& settings) override;
  void add_metrics(std::vector<admin::Metric>& metrics) const override;
  void describe(reports::ServerReport& report) const override;
  PortMemory* memory() override { return this; }
  const PortMembers* members() const override { return settings_.service.member_changes ? this : nullptr; }

 private:
  struct JobResult {
    uint64_t id = 0;
    std::string value;
  };

  Use take_use() override;
  void note_memory(int64_t data_bytes, int64_t socket_bytes, int64_t limit_bytes,
                   size_t buffer_bytes) override;
  zab::MemberDirectory directory() const override { return service_.directory(); }
  bool is_removed() const override { return service_.is_removed(); }

  void log_changes();
  void log_limited_logins();
  void run_in_background(etcd::Job job);

  const std::function<void()> step_;
  const EtcdSettings& settings_;  // as at the start
  etcd::Service service_;
  etcd::Authentication& authentication_;
  int64_t max_auth_failures_;
  int64_t logged_limited_logins_ = 0;
  Instant next_login_warning_;
  std::optional<etcd::port::Server> server_;
  std::optional<EtcdMetrics> metrics_;  // if there is a port
  EtcdAdminRequests admin_requests_;
  std::optional<EtcdOverview> overview_;  // if there is a port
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
