#include "client/program/agent/port/probes.h"

#include <algorithm>

#include "client/connection/tcp_transport.h"
#include "client/program/agent/grpc_health.h"
#include "client/recipes/check_url.h"
#include "client/tls_transport.h"

namespace paddock::agent {
namespace {

using OnAttempt = std::function<void(const recipes::ServiceHealth&)>;

constexpr size_t kMaxSharedTlsContexts = 16;

// recipes::HealthMonitor reports only changes between two states, and Consul's checks have three.
client::Async<void> run_probe(std::shared_ptr<const recipes::HealthCheck> check, OnAttempt report,
                              std::stop_token stop) {
  const auto executor = co_await boost::asio::this_coro::executor;
  client::Wakeup never(executor);
  co_await boost::asio::post(executor, client::use_awaitable);  // the owner is not ready for a report yet
  while (!stop.stop_requested()) {
    const client::Limits next_start(check->interval, stop);
    const client::Limits limits(check->timeout, stop);
    const recipes::ServiceHealth attempt = co_await check->probe(limits);
    if (stop.stop_requested()) co_return;
    report(attempt);
    co_await never.wait(next_start);
  }
}

// Consul takes these two results for a warning.
std::string_view status_of(const recipes::ServiceHealth& attempt) {
  if (attempt.passing) return kPassing;
  return attempt.reason == "status 429" || attempt.reason == "exit code 1" ? kWarning : kCritical;
}

struct GrpcTarget {
  client::HostPort server;
  std::string authority;
  std::string service;
  client::MakeTransport tls;  // null: plain TCP
};

// Carries the bytes of one call, and notifies `wake` of its result.
class GrpcConnection {
 public:
  GrpcConnection(const boost::asio::any_io_executor& executor, const GrpcTarget& target, client::Wakeup& wake)
      : server_(target.server),
        wake_(wake),
        call_(target.authority, target.tls != nullptr, target.service),
        transport_(target.tls ? target.tls(executor) : client::make_tcp_transport(executor)) {
    open();
  }
  ~GrpcConnection() { transport_->close(); }
  GrpcConnection(const GrpcConnection&) = delete;
  GrpcConnection& operator=(const GrpcConnection&) = delete;

  bool is_over() const { return failure_ || call_.result(); }
  recipes::ServiceHealth health() const {
    const Status status = call_.result().value_or(Fault{failure_.value_or("timed out")});
    return {status.ok(), status ? "" : status.fault().message};
  }
  // A transport gives up on a slow name lookup, which continues in the background.
  void retry_lookup() {
    if (failure_ == client::kNameLookupPending) open();
  }

 private:
  void open() {
    const auto on_writable = [this] {
      is_writable_ = true;
      advance();
    };
    const auto on_received = [this](std::string_view bytes) {
      call_.receive(bytes);
      advance();
    };
    const auto on_failed = [this](std::string_view reason) {
      failure_ = reason;
      transport_->close();
      wake_.notify();
    };
    failure_.reset();
    transport_->open(server_, {on_writable, on_received, on_writable, on_failed});
  }

  void advance() {
    if (std::string output = is_writable_ ? call_.take_output() : ""; !output.empty()) {
      is_writable_ = false;
      transport_->send(std::move(output));
    }
    if (is_over()) wake_.notify();
  }

  const client::HostPort server_;
  client::Wakeup& wake_;
  GrpcHealthCall call_;
  const std::shared_ptr<client::Transport> transport_;
  bool is_writable_ = false;
  std::optional<std::string> failure_;
};

client::Async<recipes::ServiceHealth> probe_grpc(std::shared_ptr<const GrpcTarget> target,
                                                 client::Limits limits) {
  const auto executor = co_await boost::asio::this_coro::executor;
  client::Wakeup wake(executor);
  GrpcConnection connection(executor, *target, wake);
  while (!connection.is_over() && !limits.reached()) {
    co_await wake.wait(limits);
    connection.retry_lookup();
  }
  co_return connection.health();
}

Result<recipes::HealthCheck> grpc_check(const CheckDefinition& definition, const client::MakeTransport& tls) {
  const std::string address = definition.target.substr(0, definition.target.find('/'));
  const auto server = recipes::parse_check_address(address);
  if (!server) return server.fault();
  const std::string service =
      definition.target.substr(std::min(address.size() + 1, definition.target.size()));
  const std::string& authority =
      tls && !definition.tls_server_name.empty() ? definition.tls_server_name : address;
  recipes::HealthCheck check;
  check.name = "gRPC check of " + address;
  check.probe = std::bind_front(
      probe_grpc, std::make_shared<const GrpcTarget>(GrpcTarget{*server, authority, service, tls}));
  return check;
}

client::Async<recipes::ServiceHealth> fail_attempt(std::string reason) {
  recipes::ServiceHealth health;
  health.reason = std::move(reason);
  co_return health;
}

recipes::HealthCheck failing_check(const CheckDefinition& definition, const Fault& fault) {
  recipes::HealthCheck check;
  check.name = definition.name;
  check.probe = [fault](const client::Limits&) { return fail_attempt(fault.message); };
  return check;
}

}  // namespace

void Probes::set(const std::string& service_id, const std::vector<CheckDefinition>& checks) {
  std::map<std::string, Probe>& probes = probes_[service_id];
  std::erase_if(probes, [&](const auto& probe) {
    return std::find(checks.begin(), checks.end(), probe.second.definition) == checks.end();
  });
  for (const CheckDefinition& definition : checks) {
    if (definition.kind == CheckDefinition::Kind::ttl || probes.contains(definition.id)) continue;
    const auto made = make_check(definition);
    const auto check =
        std::make_shared<recipes::HealthCheck>(made ? *made : failing_check(definition, made.fault()));
    check->interval = std::chrono::milliseconds(definition.period_ms);
    check->timeout = std::chrono::milliseconds(definition.timeout_ms);
    const OnAttempt report = [this, service_id, id = definition.id,
                              name = check->name](const recipes::ServiceHealth& attempt) {
      report_(service_id, id, status_of(attempt),
              fmt::format("{}: {}", name, attempt.passing ? "success" : attempt.reason));
    };
    const auto run = [check, report](std::stop_token stop) {
      return run_probe(check, report, std::move(stop));
    };
    probes[definition.id] = {definition, std::make_unique<recipes::Background>(zk_, run)};
  }
  if (probes.empty()) probes_.erase(service_id);
}

Result<client::MakeTransport> Probes::tls_for(const CheckDefinition& definition) {
  const client::CheckTlsOptions options{!definition.skips_tls_verification, definition.tls_server_name,
                                        definition.kind == CheckDefinition::Kind::grpc};
  if (tls_.size() > kMaxSharedTlsContexts) tls_.clear();
  client::MakeTransport& shared = tls_[{options.verifies, options.server_name, options.offers_http2}];
  if (shared) return shared;
  auto made = client::make_check_tls_transport(options);
  if (made) shared = *made;
  return made;
}

Result<recipes::HealthCheck> Probes::make_check(const CheckDefinition& definition) {
  using Kind = CheckDefinition::Kind;
  if (definition.kind == Kind::tcp) return recipes::tcp_check(definition.target);
  if (definition.kind == Kind::script) return recipes::command_check(definition.command);
  if (definition.kind == Kind::grpc && !definition.uses_tls) return grpc_check(definition, nullptr);
  const auto tls = tls_for(definition);
  if (!tls) return tls.fault();
  if (definition.kind == Kind::grpc) return grpc_check(definition, *tls);
  recipes::HttpCheckOptions options;
  options.headers = definition.headers;
  if (!definition.method.empty()) options.method = definition.method;
  options.body = definition.body;
  options.tls_transport = *tls;
  options.follows_redirects = definition.follows_redirects;
  return recipes::http_check(definition.target, options);
}

}  // namespace paddock::agent
