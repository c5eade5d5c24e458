#include "client/program/bench/lock_load.h"

#include <cerrno>
#include <chrono>
#include <exception>
#include <memory>
#include <string_view>
#include <utility>

#include "client/helpers.h"
#include "client/recipes/lock.h"

namespace paddock::client::bench {
namespace {

constexpr int64_t kLockStepLimitMs = 10'000;  // for the start, and for each step of the clean-up

int64_t lock_step_deadline_ns() {
  return clock_ns() + kLockStepLimitMs * 1'000'000;
}

recipes::LossPolicy policy_named(std::string_view name) {
  if (name == "suspended") return recipes::LossPolicy::suspended;
  return name == "lost" ? recipes::LossPolicy::lost : recipes::LossPolicy::before_expiry;
}

}  // namespace

template <class T>
Result<ErrorCode> LockLoad::await(Async<Outcome<T>> request) {
  const auto result = std::make_shared<std::optional<ErrorCode>>();
  boost::asio::co_spawn(
      io_, std::move(request),
      [result](const std::exception_ptr&, const Outcome<T>& outcome) { *result = outcome.err; });
  if (auto ran = run_until(lock_step_deadline_ns(), [&] { return result->has_value(); }); !ran)
    return ran.fault();
  if (!*result) return make_fault("no response within {} s", kLockStepLimitMs / 1000);
  return **result;
}

Status LockLoad::prepare() {
  const auto& hosts = options_.servers.hosts;
  for (size_t i = 0; i < static_cast<size_t>(options_.connections); ++i) {
    if (auto connected = connect(hosts[i % hosts.size()], options_.client); !connected) return connected;
  }
  const auto created = await(ensure_path(clients_.front(), path_));
  if (!created) return created.fault();
  if (*created != ErrorCode::ok)
    return make_fault("creating {} failed with {}", path_, paddock::name_of(*created));
  return ok_status();
}

Status LockLoad::connect(const HostPort& server, const ClientOptions& client) {
  const ConnectString only{{server}, options_.servers.chroot};
  AsyncClient& zk = *clients_.emplace_back(std::make_shared<AsyncClient>(io_.get_executor(), only, client));
  const auto is_connected = [&] { return zk.connection_state() == ConnectionState::connected; };
  const auto is_refused = [&] { return zk.state() == SessionState::auth_failed; };
  const auto has_result = [&] { return is_connected() || is_refused() || !zk.last_error().empty(); };
  const int64_t deadline_ns = clock_ns() + int64_t{options_.connect_timeout_ms} * 1'000'000;
  if (auto ran = run_until(deadline_ns, has_result); !ran) return ran;
  if (is_refused()) return Fault{to_string(server) + " refused the login", FaultKind::other, EACCES};
  if (!is_connected()) {
    const std::string error = zk.last_error();
    return make_fault("cannot connect to {}", error.empty() ? to_string(server) : error);
  }
  states_.push_back(zk.listen_state([this, &zk](const ConnectionState&) {
    if (!lost_) lost_ = make_fault("lost the connection to {}", zk.last_error());
  }));
  return ok_status();
}

Status LockLoad::start() {
  for (const ClientPtr& zk : clients_) {
    ++contending_;
    boost::asio::co_spawn(io_, contend(zk), [this](const std::exception_ptr&) { --contending_; });
  }
  return run_until(lock_step_deadline_ns(),
                   [this] { return counters_.latency.count() + counters_.errors >= clients_.size(); });
}

Status LockLoad::run(int64_t deadline_ns) {
  return run_until(deadline_ns, [] { return false; });
}

Async<void> LockLoad::contend(ClientPtr zk) {
  recipes::LockOptions options;
  options.lost_when = policy_named(options_.policy);
  recipes::Lock lock(std::move(zk), path_, options);
  const Limits until_stopped(stop_.get_token());
  while (!stop_.stop_requested()) {
    Outcome<recipes::Hold> hold = co_await lock.acquire(until_stopped);
    if (!hold) {
      count_error(hold.err);
      continue;
    }
    if (hold.value.is_lost()) count_error(ErrorCode::session_expired);
    const int64_t now_ns = clock_ns();
    if (const auto released_ns = std::exchange(released_ns_, now_ns))
      counters_.latency.record(now_ns - *released_ns);
    const Outcome<Nothing> released = co_await hold.value.release();
    if (!released) count_error(released.err);
  }
}

void LockLoad::count_error(ErrorCode err) {
  if (counters_.errors++ == 0) counters_.first_error = err;
}

Status LockLoad::finish() {
  stop_.request_stop();
  if (auto ran = run_until(lock_step_deadline_ns(), [this] { return contending_ == 0; }); !ran) return ran;
  // A contender that has given up keeps its client until it has deleted its node.
  auto have_left = [this, next = clients_.begin()]() mutable {
    while (next != clients_.end() && next->use_count() == 1) ++next;
    return next == clients_.end();
  };
  if (auto ran = run_until(lock_step_deadline_ns(), have_left); !ran) return ran;
  if (!options_.keep) {
    // Another bench may still have nodes here, so the results do not matter.
    for (const std::string& path : {path_, options_.root}) {
      if (auto removed = await(clients_.front()->async_remove(path, -1, use_awaitable)); !removed)
        return removed.fault();
    }
  }
  states_.clear();
  const auto open = std::make_shared<size_t>(clients_.size());
  for (const ClientPtr& zk : clients_) zk->close([open](const Outcome<Nothing>&) { --*open; });
  return run_until(lock_step_deadline_ns(), [&] { return *open == 0; });
}

Status LockLoad::run_until(int64_t deadline_ns, const std::function<bool()>& done) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::nanoseconds(deadline_ns - clock_ns());
  io_.restart();
  while (!lost_ && !done() && io_.run_one_until(deadline) > 0) {
  }
  if (lost_) return *lost_;
  return ok_status();
}

}  // namespace paddock::client::bench
