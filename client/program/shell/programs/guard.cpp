#include "client/program/shell/programs/guard.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <csignal>
#include <cstdlib>
#include <cstring>

#include "client/program/shell/connection_diagnosis.h"
#include "client/program/shell/isolation_advice.h"
#include "client/program/shell/output/errors.h"
#include "client/program/shell/programs/event_loop.h"
#include "client/program/shell/programs/signal_reader.h"
#include "client/program/shell/programs/supervisor.h"
#include "client/recipes/election.h"
#include "client/recipes/lock.h"
#include "client/recipes/private_locks.h"
#include "client/recipes/semaphore.h"
#include "client/recipes/session_heartbeat.h"

namespace paddock::client::shell {
namespace {

using recipes::Hold;
using recipes::LossPolicy;

// The supervisor enforces these, and not LossPolicy::before_expiry, because this process may be stopped.
Supervisor::Deadlines deadlines_after(const recipes::SessionConfirmation& confirmed,
                                      const GuardOptions& options) {
  if (options.policy == StopPolicy::after_expiry) {
    const int64_t grace_ms = options.kill_after_ms.value_or(recipes::kUsualGracePeriodMs);
    return {confirmed.expiry_ms(), confirmed.expiry_ms() + grace_ms, confirmed.safe_ms()};
  }
  return {confirmed.stop_ms(options.kill_after_ms), confirmed.safe_ms(), confirmed.safe_ms()};
}

std::string acquisition_error_text(ErrorCode err) {
  const std::string_view advice = err == ErrorCode::bad_version
                                      ? "the semaphore exists with a different number of leases"
                                      : program_advice(err);
  return fmt::format("{}{}{}", name_of(err), advice.empty() ? "" : ": ", advice);
}

std::string missing_directory_text(const std::string& directory) {
  return fmt::format(
      "NoAuth: {0} does not exist, and the ACL of / does not let you create it. An administrator must log in "
      "and run: paddock create {0} '' auth::cdrwa,world:anyone:cr",
      directory);
}

class Guard {
 public:
  Guard(boost::asio::io_context& io, ClientPtr zk, GuardOptions options, const Supervisor& supervisor,
        const SignalReader& signal_reader)
      : options_(std::move(options)),
        zk_(std::move(zk)),
        supervisor_(supervisor),
        signal_reader_(signal_reader),
        wake_(io.get_executor()),
        reports_(io, supervisor.descriptor()),
        signals_(io, signal_reader.descriptor()) {
    take_signals();
    take_reports();
  }
  ~Guard() {
    reports_.release();
    signals_.release();
  }
  Guard(const Guard&) = delete;
  Guard& operator=(const Guard&) = delete;

  Async<int> run() {
    int code = co_await find_server();
    if (code == 0) code = co_await hold_and_run();
    // Closing the session deletes the node.
    co_await zk_->within_ms(2000).async_close(use_awaitable);
    co_return code;
  }

 private:
  // Reports the error and returns `code`.
  int fail(int code, std::string_view message, ErrorCode cause = ErrorCode::ok) const {
    print_error({code, fmt::format("{}: {}", options_.path, message), cause, options_.path});
    return code;
  }
  void warn(std::string_view message) const {
    print_notice(fmt::format("{}: warning: {}", options_.path, message));
  }

  // 0 or the exit code. An outage is waited for later; at the start it is most often a wrong address.
  Async<int> find_server() {
    int64_t timeout_ms = options_.connection.connect_timeout_ms;
    if (const int64_t wait_ms = options_.wait_ms.value_or(0); wait_ms > 0)
      timeout_ms = std::min(timeout_ms, wait_ms);
    const Limits limits(Deadline::in_ms(timeout_ms), stop_.get_token());
    const Outcome<Stat> root = co_await zk_->under(limits).async_exists("/", false, use_awaitable);
    if (root.err != ErrorCode::operation_timeout) co_return 0;
    if (interrupted_) co_return 128 + interrupted_;
    print_error(kGuardFailed, fmt::format("cannot connect to {} within {} s{}", options_.servers,
                                          static_cast<double>(timeout_ms) / 1000,
                                          connection_failure_details(options_.servers, options_.connection,
                                                                     zk_->last_error())));
    co_return kGuardFailed;
  }

  Async<int> hold_and_run() {
    Outcome<Hold> hold = co_await acquire();
    if (hold) {
      const int code = co_await run_while(hold.value);
      const Limits limits(Deadline::in_ms(2000));
      co_await hold.value.release(limits);
      co_return code;
    }
    if (hold.cancelled()) co_return fail(128 + interrupted_, "interrupted");
    if (hold.busy()) co_return fail(kGuardTimedOut, "not acquired: it is taken");
    if (hold.timed_out() && (options_.wait_ms != 0 || was_blocked_))
      co_return fail(kGuardTimedOut, "not acquired in time", hold.err);
    std::string text = acquisition_error_text(hold.err);
    const std::string top = options_.path.substr(0, options_.path.find('/', 1));
    if (hold.err == ErrorCode::no_auth && (top == "/locks" || top == "/elections" || top == "/semaphores")) {
      const Limits limits(Deadline::in_ms(options_.connection.connect_timeout_ms), stop_.get_token());
      const Outcome<Stat> found = co_await zk_->under(limits).async_exists(top, false, use_awaitable);
      if (found.err == ErrorCode::no_node) text = missing_directory_text(top);
    }
    if (hold.err == ErrorCode::no_auth && co_await is_reader())
      text = std::string("NoAuth: ") + kReaderAdvice;
    co_return fail(kGuardFailed, text, hold.err);
  }

  Async<bool> is_reader() {
    if (!options_.connection.transport) co_return false;
    const Limits limits(Deadline::in_ms(options_.connection.connect_timeout_ms), stop_.get_token());
    const Outcome<std::vector<Identity>> own = co_await zk_->under(limits).async_who_am_i(use_awaitable);
    co_return are_of_reader(own.value);
  }

  Async<Outcome<Hold>> acquire() {
    const bool once = options_.wait_ms == 0;
    Limits limits(stop_.get_token());
    if (options_.wait_ms)
      limits.deadline = Deadline::in_ms(once ? options_.connection.connect_timeout_ms : *options_.wait_ms);
    // It confirms the session during the wait. run_while() replaces it.
    const LossPolicy policy = LossPolicy::before_expiry;
    recipes::Semaphore semaphore(zk_, options_.path, options_.leases.value_or(1),
                                 {.naming = options_.naming,
                                  .identifier = options_.identifier,
                                  .lost_when = policy,
                                  .parents = options_.parents,
                                  .on_blocked = [this] { was_blocked_ = true; }});
    const recipes::LockOptions exclusive{.naming = options_.naming,
                                         .identifier = options_.identifier,
                                         .lost_when = policy,
                                         .parents = options_.parents};
    recipes::Lock lock(zk_, options_.path, exclusive);
    recipes::Election election(zk_, options_.path, exclusive);
    const auto attempt = [&](auto& recipe) {
      return once ? recipe.try_acquire(limits) : recipe.acquire(limits);
    };
    const auto campaign = [&] { return once ? election.try_campaign(limits) : election.campaign(limits); };
    Async<Outcome<Hold>> acquisition = options_.leases        ? attempt(semaphore)
                                       : options_.is_election ? campaign()
                                                              : attempt(lock);
    co_return co_await std::move(acquisition);
  }

  Async<int> run_while(Hold& hold) {
    const int64_t timeout_ms = zk_->negotiated_timeout_ms();
    hold.holding()->change_policy(options_.policy == StopPolicy::on_suspension ? LossPolicy::suspended
                                                                               : LossPolicy::lost);
    const auto extend =
        [this, session = hold.holding()->node().owner](const recipes::SessionConfirmation& confirmed) {
          if (confirmed.session != session) return;
          deadlines_ = deadlines_after(confirmed, options_);
          if (started_) supervisor_.extend(deadlines_);
          wake_.notify();
        };
    const auto heartbeat = recipes::SessionHeartbeat::of(zk_);
    const Subscription confirmations = heartbeat->listen(extend);
    if (const auto& latest = heartbeat->latest()) extend(*latest);
    const std::stop_callback when_lost(hold.lost(), wake_.notifier());
    const Limits starting(Deadline::in_ms(timeout_ms), stop_.get_token());
    co_await warn_about_settings(hold.path(), timeout_ms, starting);
    while (boot_clock_ms() >= deadlines_.stop_ms && !hold.is_lost() && !starting.reached())
      co_await wake_.wait(starting);
    if (interrupted_) co_return 128 + interrupted_;
    if (hold.is_lost() || boot_clock_ms() >= deadlines_.stop_ms) {
      co_return fail(kGuardLost, "lost before the command started");
    }

    supervisor_.start({{"PADDOCK_FENCE", std::to_string(hold.fence().value)}, {"PADDOCK_NODE", hold.path()}},
                      deadlines_);
    started_ = true;
    const Limits minimum(Deadline::in_ms(options_.min_hold_ms), stop_.get_token());
    const Limits none;
    while (!result_ && !hold.is_lost()) co_await wake_.wait(none);
    // The command may have ended before the loss, while this process was not running.
    if (options_.min_hold_ms > 0) read_reports();
    if (!result_ && !lost_) {
      supervisor_.stop();
      fail(kGuardLost, "lost");
      lost_ = true;
    }
    while (!result_) co_await wake_.wait(none);
    if (lost_) co_return kGuardLost;
    if (options_.min_hold_ms > 0) {
      while (!hold.is_lost() && !minimum.reached()) co_await wake_.wait(minimum);
      if (!minimum.reached())
        warn("lost during --min-hold, after the command had ended; another host may run it again");
    }
    co_return *result_;
  }

  Async<void> warn_about_settings(std::string node, int64_t timeout_ms, Limits limits) {
    const int64_t grace_ms = recipes::grace_period_ms(timeout_ms, options_.kill_after_ms);
    if (options_.policy != StopPolicy::after_expiry && grace_ms < options_.kill_after_ms.value_or(0)) {
      warn(
          fmt::format("--kill-after does not fit into the session timeout of {} ms; if no server answers, "
                      "the command gets {} ms to exit",
                      timeout_ms, grace_ms));
    }
    const auto warning = co_await recipes::open_directory_warning(zk_, node, limits);
    if (warning) warn(*warning);
  }

  void read_reports() {
    while (!result_) {
      const auto report = supervisor_.next_report();
      if (!report) return;
      take(*report);
    }
  }

  void take_reports() {
    reports_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                        [this](const boost::system::error_code& err) {
                          if (err) return;
                          read_reports();
                          if (!result_) return take_reports();
                          wake_.notify();
                        });
  }

  void take(const Supervisor::Report& report) {
    switch (report.kind) {
      case Supervisor::Report::Kind::not_started:
        print_error(kGuardCommandNotFound,
                    fmt::format("{}: {}", options_.command.front(), std::strerror(report.number)));
        result_ = kGuardCommandNotFound;
        stop_.request_stop();  // no minimum hold: another host may be able to run it
        break;
      case Supervisor::Report::Kind::overdue:
        if (!lost_) fail(kGuardLost, "lost: no server has confirmed the session, and it may expire");
        lost_ = true;
        break;
      case Supervisor::Report::Kind::lingering:
        warn(fmt::format("still held for process {}{}, which the command has left running. {}",
                         report.number < 0 ? "group " : "", std::abs(report.number),
                         options_.is_election
                             ? "To stop it and resign, send SIGTERM to paddock"
                             : "To let such a process run without the lock, write: -- setsid -w COMMAND"));
        break;
      case Supervisor::Report::Kind::ended:
        result_ = report.number;
        break;
      case Supervisor::Report::Kind::vanished:
        result_ = fail(kGuardFailed, "the supervisor process was killed, and the command with it");
        break;
    }
  }

  // They are meant for the command; before there is one they end the wait.
  void take_signals() {
    const auto readable = [this](const boost::system::error_code& err) {
      if (err) return;
      while (const auto signal = signal_reader_.next()) {
        if (started_) {
          supervisor_.forward(signal->number, signal->sent_to_group);
          // A request to stop also ends the minimum hold. A running command may reload on SIGHUP.
          const bool informs = signal->number == SIGUSR1 || signal->number == SIGUSR2;
          if (!informs && (signal->number != SIGHUP || result_)) stop_.request_stop();
        } else {
          interrupted_ = signal->number;
          stop_.request_stop();
        }
      }
      take_signals();
    };
    signals_.async_wait(boost::asio::posix::descriptor_base::wait_read, readable);
  }

  const GuardOptions options_;
  const ClientPtr zk_;
  const Supervisor& supervisor_;
  const SignalReader& signal_reader_;
  Wakeup wake_;
  boost::asio::posix::stream_descriptor reports_;  // the supervisor owns the descriptor
  boost::asio::posix::stream_descriptor signals_;  // the signal reader owns the descriptor
  std::stop_source stop_;
  Supervisor::Deadlines deadlines_;
  int interrupted_ = 0;
  bool was_blocked_ = false;  // by another contender for the semaphore
  bool started_ = false;
  bool lost_ = false;
  std::optional<int> result_;  // the exit code, once the command has ended
};

}  // namespace

int run_guarded(const ConnectString& servers, const ClientOptions& client, const GuardOptions& options) {
  const auto supervisor =
      Supervisor::create(options.command, options.kill_after_ms.value_or(recipes::kUsualGracePeriodMs),
                         Supervisor::Terminal::shared,
                         options.is_election ? Supervisor::Background::all : Supervisor::Background::jobs);
  if (!supervisor) {
    print_error(kGuardFailed, supervisor.fault().message);
    return kGuardFailed;
  }
  const auto signals = SignalReader::create();
  if (!signals) {
    print_error(kGuardFailed, signals.fault().message);
    return kGuardFailed;
  }
  boost::asio::io_context io;
  Guard guard(io, std::make_shared<AsyncClient>(io.get_executor(), servers, client), options,
              *supervisor.value(), *signals.value());
  return run_to_exit_code(io, guard.run());
}

}  // namespace paddock::client::shell
