#include "client/program/shell/programs/service_agent.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <cstring>
#include <limits>

#include "client/program/shell/connection_diagnosis.h"
#include "client/program/shell/output/errors.h"
#include "client/program/shell/programs/event_loop.h"
#include "client/program/shell/programs/guard.h"
#include "client/program/shell/programs/supervisor.h"
#include "client/recipes/service_registration.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kUnregisterMs = 5000;
constexpr int64_t kCloseSessionMs = 1000;
constexpr int64_t kInspectEveryMs = 1000;
// The supervisor reports a command that cannot be run within this time.
constexpr int64_t kLaunchMs = 100;

std::string registration_error_text(const recipes::ServiceRegistration& registration, ErrorCode err) {
  if (!registration.name_conflict().empty()) return registration.name_conflict();
  if (err == ErrorCode::node_exists) return "another client has registered the same id";
  const std::string_view advice = program_advice(err);
  return std::string(advice.empty() ? name_of(err) : advice);
}

class ServiceAgent {
 public:
  // `supervisor`: null without a command.
  ServiceAgent(boost::asio::io_context& io, ClientPtr zk, ServiceAgentOptions options,
               const Supervisor* supervisor)
      : options_(std::move(options)),
        path_(child_path(child_path(options_.base, options_.instance.name), options_.instance.id)),
        zk_(std::move(zk)),
        supervisor_(supervisor),
        wake_(io.get_executor()),
        reports_(io),
        signals_(io, SIGINT, SIGTERM),
        states_(zk_->listen_state([this](const ConnectionState& state) {
          has_connected_ = has_connected_ || state == ConnectionState::connected;
        })) {
    for (const int signal : {SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2}) {
      struct sigaction action {};
      ::sigaction(signal, nullptr, &action);
      if (action.sa_handler != SIG_IGN) signals_.add(signal);  // nohup(1), for example, ignores SIGHUP
    }
    take_signals();
    if (supervisor_ == nullptr) return;
    reports_.assign(supervisor_->descriptor());
    take_reports();
  }
  ~ServiceAgent() {
    if (reports_.is_open()) reports_.release();
  }
  ServiceAgent(const ServiceAgent&) = delete;
  ServiceAgent& operator=(const ServiceAgent&) = delete;

  Async<int> run() {
    int code = co_await register_instance();
    if (code == 0) code = co_await serve();
    registration_.reset();
    co_await zk_->within_ms(kCloseSessionMs).async_close(use_awaitable);
    co_return code;
  }

 private:
  void report(std::string_view message) const { print_notice(fmt::format("{}: {}", path_, message)); }
  int fail(std::string_view message, ErrorCode cause = ErrorCode::ok) const {
    print_error({kGuardFailed, fmt::format("{}: {}", path_, message), cause, path_});
    return kGuardFailed;
  }
  bool is_over() const { return stop_signal_ != 0 || result_ || zk_->ended(); }

  // 0 or the exit code. An outage is waited for later; at the start it is most often a wrong address.
  Async<int> register_instance() {
    recipes::ServiceInstance instance = options_.instance;
    instance.enabled = supervisor_ == nullptr;
    registration_.emplace(zk_, options_.base, instance, options_.checks,
                          [this](const recipes::ServiceHealth& health) {
                            report(health.passing ? "passing" : "critical: " + health.reason);
                          });
    if (options_.starts_unregistered) co_return 0;
    const Limits limits(Deadline::in_ms(options_.connection.connect_timeout_ms), stop_.get_token());
    const Outcome<Nothing> registered = co_await registration_->registered(limits);
    if (stop_signal_ != 0) co_return 128 + stop_signal_;
    if (registered.timed_out()) {
      co_return fail(
          fmt::format("cannot connect to {} within {} s{}", options_.servers,
                      static_cast<double>(options_.connection.connect_timeout_ms) / 1000,
                      connection_failure_details(options_.servers, options_.connection, zk_->last_error())));
    }
    if (zk_->ended()) co_return fail("the server has rejected the login", ErrorCode::auth_failed);
    if (!registered) co_return fail(registration_error_text(*registration_, registered.err), registered.err);
    status_ = "registered";
    report(status_);
    co_return 0;
  }

  Async<int> serve() {
    if (supervisor_ != nullptr) co_await start_command();
    while (!is_over()) {
      const Limits pause(Deadline::in_ms(kInspectEveryMs));
      co_await wake_.wait(pause);
      if (!is_over()) co_await inspect();
    }
    const bool was_rejected = zk_->ended();
    if (was_rejected) {
      fail("the server has rejected the login");
    } else {
      co_await unregister();
    }
    if (supervisor_ != nullptr) co_await stop_command();
    co_return was_rejected ? kGuardFailed : result_.value_or(0);
  }

  Async<void> start_command() {
    constexpr int64_t kNoDeadline = std::numeric_limits<int64_t>::max();
    supervisor_->start({{"PADDOCK_NODE", path_}}, {kNoDeadline, kNoDeadline, kNoDeadline});
    is_started_ = true;
    const Limits launch(Deadline::in_ms(kLaunchMs));
    while (!is_over() && !launch.reached()) co_await wake_.wait(launch);
    if (!is_over()) co_await registration_->update(options_.instance, launch);
  }

  // Reports changes of the registration, and repeats a write that the server has rejected.
  Async<void> inspect() {
    const Limits limits(Deadline::in_ms(kInspectEveryMs), stop_.get_token());
    const Outcome<Nothing> registered = co_await registration_->registered(limits);
    if (is_over()) co_return;
    std::string status = "registered";
    if (zk_->connection_state() != ConnectionState::connected) {
      status = "no server answers; trying again";
    } else if (registered.timed_out()) {
      co_return;
    } else if (!registered) {
      status = "not registered: " + registration_error_text(*registration_, registered.err);
      // Two processes with the same id must not replace each other in turn.
      if (registered.err != ErrorCode::node_exists) co_await registration_->update(options_.instance, limits);
    }
    // The first outage may be a wrong address, which only the cause shows.
    const bool needs_cause = status_.empty() && zk_->connection_state() != ConnectionState::connected;
    if (needs_cause) {
      report(fmt::format("{}; last: {}", status, zk_->last_error()));
    } else if (status != status_) {
      report(status);
    }
    status_ = status;
  }

  Async<void> unregister() {
    if (!has_connected_) co_return;
    const Limits limits(Deadline::in_ms(kUnregisterMs), hurry_.get_token());
    const Outcome<Nothing> removed = co_await registration_->unregister(limits);
    report(removed ? "deregistered" : "no server answers; the instance disappears when its session expires");
  }

  Async<void> stop_command() {
    const Limits drain(Deadline::in_ms(options_.drain_ms), hurry_.get_token());
    while (!result_ && !drain.reached()) co_await wake_.wait(drain);
    // Some programs give these two a meaning of their own, such as a graceful or a fast shutdown.
    if (!result_ && (stop_signal_ == SIGINT || stop_signal_ == SIGQUIT)) {
      supervisor_->forward(stop_signal_);
      const Limits grace(Deadline::in_ms(options_.kill_after_ms), hurry_.get_token());
      while (!result_ && !grace.reached()) co_await wake_.wait(grace);
    }
    if (!result_) supervisor_->stop();
    const Limits none;
    while (!result_) co_await wake_.wait(none);
  }

  void take_reports() {
    reports_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                        [this](const boost::system::error_code& err) {
                          if (err) return;
                          const auto report = supervisor_->next_report();
                          if (!report) return take_reports();
                          result_ = exit_code_for(*report);
                          stop_.request_stop();
                          wake_.notify();
                        });
  }

  // Without deadlines, every report is the last one.
  int exit_code_for(const Supervisor::Report& report) const {
    if (report.kind == Supervisor::Report::Kind::ended) return report.number;
    if (report.kind != Supervisor::Report::Kind::not_started)
      return fail("the supervisor process was killed, and the command with it");
    print_error(kGuardCommandNotFound,
                fmt::format("{}: {}", options_.command.front(), std::strerror(report.number)));
    return kGuardCommandNotFound;
  }

  void take_signals() {
    signals_.async_wait([this](const boost::system::error_code& err, int number) {
      if (err) return;
      const bool is_user_signal = number == SIGUSR1 || number == SIGUSR2;
      if (is_started_ && (is_user_signal || number == SIGHUP)) {
        supervisor_->forward(number);
      } else if (!is_user_signal && stop_signal_ == 0) {
        stop_signal_ = number;
        stop_.request_stop();
        wake_.notify();
      } else if (number == SIGINT) {
        // Not SIGTERM: timeout(1) and some service managers deliver that twice.
        hurry_.request_stop();
      }
      take_signals();
    });
  }

  const ServiceAgentOptions options_;
  const std::string path_;
  const ClientPtr zk_;
  const Supervisor* const supervisor_;
  std::optional<recipes::ServiceRegistration> registration_;
  Wakeup wake_;
  boost::asio::posix::stream_descriptor reports_;  // the supervisor owns the descriptor
  boost::asio::signal_set signals_;
  bool has_connected_ = false;
  Subscription states_;
  std::stop_source stop_;   // a signal has arrived, or the command has ended
  std::stop_source hurry_;  // a second Ctrl-C ends the waiting
  int stop_signal_ = 0;
  bool is_started_ = false;
  std::string status_;         // as last reported
  std::optional<int> result_;  // the exit code, once the command has ended
};

}  // namespace

int run_service_agent(const ConnectString& servers, const ClientOptions& client,
                      const ServiceAgentOptions& options) {
  std::signal(SIGCHLD, SIG_DFL);  // if it is inherited as ignored, command checks lose their exit codes
  std::unique_ptr<Supervisor> supervisor;
  if (!options.command.empty()) {
    // In its own process group, the command does not see Ctrl-C before the instance is removed.
    auto created = Supervisor::create(options.command, options.kill_after_ms, Supervisor::Terminal::detached);
    if (!created) {
      print_error(kGuardFailed, created.fault().message);
      return kGuardFailed;
    }
    supervisor = std::move(*created);
  }
  boost::asio::io_context io;
  ServiceAgent agent(io, std::make_shared<AsyncClient>(io.get_executor(), servers, client), options,
                     supervisor.get());
  return run_to_exit_code(io, agent.run());
}

}  // namespace paddock::client::shell
