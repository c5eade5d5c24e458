#include "client/program/shell/commands/waiting.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <list>
#include <set>

#include "client/program/shell/connection_diagnosis.h"
#include "client/program/shell/ensemble/readiness.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/errors.h"
#include "client/program/shell/shell.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kDefaultReadyTimeoutMs = 600'000;
constexpr auto kReadinessPoll = std::chrono::milliseconds(20);
constexpr auto kDiagnosisInterval = std::chrono::seconds(3);
constexpr auto kSessionCloseTimeout = std::chrono::seconds(5);

constexpr const char* kWaitReadyDetails =
    R"(Without an argument, it waits for each server of --server. A server counts once it accepts a session and
responds to a request, whatever health finds. A server that is read-only, drained or without a quorum does not.

Exit codes: 0 every server has served; 2 invalid arguments; 3 the time is up, or the port or the TLS settings are
wrong; 4 the login was rejected.)";

class ReadyWait {
 public:
  // `shell` must outlive it.
  ReadyWait(Shell& shell, int64_t timeout_ms) : shell_(shell), timeout_ms_(timeout_ms) {}

  Status add(const HostPort& server);
  ExitCode run();

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Waited {
    Waited(boost::asio::io_context& io, const HostPort& server, const ConnectionOptions& options)
        : readiness(io.get_executor(), server, options) {}

    ServerReadiness readiness;
    bool lacks_profile = false;  // there is a profile, but its servers have not reported this one yet
  };

  static Time now() { return std::chrono::steady_clock::now(); }
  ExitCode wait();
  // Returns at `end`, or as soon as there is nothing left to wait for.
  void poll_until(Time end);
  bool all_serve() const;
  const ReadinessProbe* rejected_login() const;
  void apply_profile_to_new_members();
  std::vector<Diagnosis> causes() const;
  ExitCode fail_with(const std::string& outcome, const std::vector<Diagnosis>& causes);
  void close_sessions();

  Shell& shell_;
  const int64_t timeout_ms_;
  boost::asio::io_context io_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{io_.get_executor()};
  std::list<Waited> servers_;
};

Status ReadyWait::add(const HostPort& server) {
  auto target = shell_.target_for_named({server}, "name it with -s");
  if (!target) return target.fault();
  target->connection.connect_timeout_ms = timeout_ms_;
  Waited& added = servers_.emplace_back(io_, server, target->connection);
  added.lacks_profile = shell_.options().scope && target->profile.empty();
  return ok_status();
}

ExitCode ReadyWait::run() {
  const ExitCode code = wait();
  close_sessions();
  for (const Waited& each : servers_) {
    const std::string name = to_string(each.readiness.server());
    if (each.readiness.is_serving())
      shell_.out().row(name + " is serving clients", {{"server", name}, {"serving", true}});
  }
  return code;
}

ExitCode ReadyWait::wait() {
  const Time deadline = now() + std::chrono::milliseconds(timeout_ms_);
  const auto has_mistake = [](const std::vector<Diagnosis>& found) {
    return std::ranges::any_of(found, &Diagnosis::is_mistake);
  };
  std::set<std::string> shown;
  for (;;) {
    poll_until(std::min(deadline, now() + kDiagnosisInterval));
    if (all_serve()) return ExitCode::ok;
    if (interrupt::requested()) return shell_.interrupted();
    if (const ReadinessProbe* probe = rejected_login()) {
      return shell_.fail(ExitCode::not_permitted,
                         to_string(probe->address()) + " refused the login. Check the user and the password");
    }
    if (now() >= deadline) {
      return fail_with(fmt::format("did not serve clients within {} s. To wait longer, raise -t",
                                   static_cast<double>(timeout_ms_) / 1000),
                       causes());
    }
    std::vector<Diagnosis> found = causes();
    // A server that starts between two probes can look like one with other TLS settings.
    if (has_mistake(found)) found = causes();
    if (has_mistake(found)) return fail_with("cannot be reached with these options", found);
    std::set<std::string> current;
    for (const Diagnosis& cause : found) {
      if (!shown.contains(cause.text)) print_notice("Waiting: " + cause.text);
      current.insert(cause.text);
    }
    shown = std::move(current);
    apply_profile_to_new_members();
  }
}

void ReadyWait::poll_until(Time end) {
  for (;;) {
    for (Waited& each : servers_) each.readiness.poll();
    if (all_serve() || rejected_login() != nullptr || interrupt::requested() || now() >= end) return;
    io_.run_for(kReadinessPoll);
  }
}

bool ReadyWait::all_serve() const {
  return std::ranges::all_of(servers_, [](const Waited& each) { return each.readiness.is_serving(); });
}

const ReadinessProbe* ReadyWait::rejected_login() const {
  for (const Waited& each : servers_) {
    if (each.readiness.is_serving()) continue;
    for (const ReadinessProbe* probe : each.readiness.pending()) {
      if (probe->state() == ReadinessProbe::State::login_rejected) return probe;
    }
  }
  return nullptr;
}

// The profile's servers may have been down at first, or the server may be about to join them.
void ReadyWait::apply_profile_to_new_members() {
  ProfileScope* const scope = shell_.options().scope.get();
  if (scope == nullptr || !scope->own()) return;
  scope->allow_new_query();
  for (Waited& each : servers_) {
    if (!each.lacks_profile || each.readiness.is_serving() || !scope->covers({each.readiness.server()}))
      continue;
    each.lacks_profile = false;
    each.readiness.restart(scope->own()->connection);
  }
}

std::vector<Diagnosis> ReadyWait::causes() const {
  std::vector<DiagnosisRequest> requests;
  std::vector<std::pair<const Waited*, std::string>> origins;  // of each request, with the last error
  for (const Waited& each : servers_) {
    if (each.readiness.is_serving()) continue;
    const auto probes = each.readiness.pending();
    if (probes.empty()) {
      requests.push_back({each.readiness.server(), each.readiness.options()});
      origins.emplace_back(&each, "the name does not resolve");
    }
    for (const ReadinessProbe* probe : probes) {
      requests.push_back({probe->address(), probe->options()});
      origins.emplace_back(&each, probe->last_error());
    }
  }
  std::vector<Diagnosis> found = diagnose(requests);
  for (size_t i = 0; i < found.size(); ++i) {
    const auto& [waited, error] = origins[i];
    if (found[i].text.empty()) {
      found[i].text = fmt::format("{} does not serve clients yet{}. See its log",
                                  to_string(requests[i].server), error.empty() ? "" : " (" + error + ")");
    }
    if (waited->readiness.has_several_addresses()) {
      found[i].text += fmt::format(". It is one of several addresses of {}, each of which must serve",
                                   waited->readiness.server().host);
    }
    if (waited->lacks_profile) found[i].is_mistake = false;
  }
  return found;
}

ExitCode ReadyWait::fail_with(const std::string& outcome, const std::vector<Diagnosis>& causes) {
  std::vector<std::string> names;
  for (const Waited& each : servers_) {
    if (!each.readiness.is_serving()) names.push_back(to_string(each.readiness.server()));
  }
  std::string text = fmt::format("{} {}", fmt::join(names, ","), outcome);
  for (const Diagnosis& cause : causes) text += '\n' + cause.text;
  return shell_.fail(ExitCode::unreachable, text);
}

void ReadyWait::close_sessions() {
  for (Waited& each : servers_) each.readiness.close();
  const Time end = now() + kSessionCloseTimeout;
  const auto has_session = [](const Waited& each) { return each.readiness.has_session(); };
  io_.poll();
  while (std::ranges::any_of(servers_, has_session) && io_.run_one_until(end) > 0) {
  }
}

ExitCode wait_ready(Shell& shell, const Arguments& arguments) {
  const ShellOptions& options = shell.options();
  const auto servers = parse_connect_string(arguments.count() > 0 ? arguments.at(0) : options.servers);
  if (!servers) return shell.wrong_usage(servers.fault().message);
  const auto timeout_ms = arguments.duration_ms("--timeout", {.min_ms = 1});
  if (!timeout_ms) return shell.wrong_usage(timeout_ms.fault().message);
  const ConnectionOptions& connection = options.connection;
  ReadyWait wait(shell,
                 timeout_ms->value_or(connection.has_own_connect_timeout ? connection.connect_timeout_ms
                                                                         : kDefaultReadyTimeoutMs));
  for (const HostPort& server : servers->hosts) {
    if (const Status added = wait.add(server); !added) return shell.wrong_usage(added.fault().message);
  }
  return wait.run();
}

}  // namespace

Command wait_ready_command() {
  return {
      .name = "wait-ready",
      .parameters = "[HOST:PORT]",
      .summary = "wait until a server serves clients, as after its start or restart",
      .flags = {{"--timeout", "SECONDS", "how long to wait (default: -t before the command, or 10m)", "-t"}},
      .examples = {"wait-ready 127.0.0.1:2181", "wait-ready --timeout 30s"},
      .most = 1,
      .paths = 0,
      .needs_session = false,
      .run = wait_ready,
      .only_reads = true,
      .details = kWaitReadyDetails,
      .count_advice = "separate servers with commas",
  };
}

}  // namespace paddock::client::shell
