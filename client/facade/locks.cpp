// The locks and elections of a Connection.
#include <paddock/paddock.h>

#include <ostream>

#include "client/facade/call.h"
#include "client/recipes/election.h"
#include "client/recipes/read_write_lock.h"
#include "client/recipes/semaphore.h"

namespace paddock::facade {
namespace {

using client::Async;
using client::Outcome;
using recipes::Hold;

constexpr std::chrono::seconds kReleaseTimeout(2);

struct LockKind {
  recipes::Claim claim = recipes::Claim::lock;
  int permits = 1;
  bool waits = true;
  bool is_campaign = false;
};

// A recipe object for each attempt, because an object releases the lost handles of its earlier callers.
Async<Outcome<Hold>> take_lock(const Call& call, const LockKind& kind) {
  const client::ClientPtr zk = call.zk().client();
  const client::Limits& limits = call.limits();
  recipes::LockOptions options;
  recipes::SemaphoreOptions counted;
  options.naming = counted.naming = call.core().naming();
  options.identifier = counted.identifier = call.core().id();
  options.lost_when = counted.lost_when = recipes::LossPolicy::before_expiry;
  recipes::Lock exclusive(zk, call.path(), options);
  recipes::ReadWriteLock shared(zk, call.path(), options);
  recipes::Semaphore semaphore(zk, call.path(), kind.permits, counted);
  Async<Outcome<Hold>> attempt;
  if (kind.claim == recipes::Claim::read) {
    attempt = kind.waits ? shared.read(limits) : shared.try_read(limits);
  } else if (kind.claim == recipes::Claim::write) {
    attempt = kind.waits ? shared.write(limits) : shared.try_write(limits);
  } else if (kind.claim == recipes::Claim::lease) {
    attempt = kind.waits ? semaphore.acquire(limits) : semaphore.try_acquire(limits);
  } else {
    attempt = kind.waits ? exclusive.acquire(limits) : exclusive.try_acquire(limits);
  }
  Outcome<Hold> hold = co_await std::move(attempt);
  co_return hold;
}

Async<Outcome<recipes::Leader>> read_leader(const Call& call) {
  recipes::Election election(call.zk().client(), call.path());
  Outcome<recipes::Leader> leader = co_await election.leader(call.limits());
  co_return leader;
}

// The time in which one lock is held. Its thread fires `lost`, and its destructor releases the lock.
class Term {
 public:
  Term(const Call& call, Hold hold) : call_(call), hold_(std::move(hold)) {
    // Only these hooks run on the threads that report a loss. The program's run on the term's own thread.
    const auto wake = [this] {
      const std::scoped_lock guard(lock_);
      changed_.notify_one();
    };
    on_loss_.emplace(hold_.lost(), wake);
    on_close_.emplace(call.core().closing(), wake);
  }
  ~Term() {
    {
      const std::scoped_lock guard(lock_);
      has_ended_ = true;
      changed_.notify_one();
    }
    notifier_.reset();
    // Otherwise the handle's destructor deletes the node once the client has reconnected.
    if (call_.zk().connection_state() != client::ConnectionState::connected) return;
    call_.zk().run([this] { return hold_.release(kReleaseTimeout); });
  }
  Term(const Term&) = delete;
  Term& operator=(const Term&) = delete;

  bool is_lost() const { return hold_.is_lost() || call_.has_lost_a_lock(); }

  // Asks the servers too, because the news of a deletion or of an expiry may still be on its way.
  bool was_lost() const {
    if (is_lost()) return true;
    if (call_.zk().connection_state() != client::ConnectionState::connected) return false;
    const ErrorCode err = call_.zk().fresh().exists(hold_.path(), kReleaseTimeout).err;
    return err == ErrorCode::no_node || err == ErrorCode::session_expired;
  }

  void run(const Work& work, const std::stop_token& shutdown) {
    notifier_.emplace([this, shutdown] { notify_loss(shutdown); });
    const HeldLock held(call_.core(), call_.path(), hold_);
    work(lost_.get_token(), Fence(hold_.fence().value));
  }

 private:
  void notify_loss(const std::stop_token& shutdown) {
    // is_lost() reads the clock. Polling it notices a pause of the process without the client's thread, and
    // notices `shutdown` however long the program's own callbacks on that token take.
    constexpr std::chrono::milliseconds kPollInterval(50);
    std::unique_lock guard(lock_);
    while (!has_ended_ && !is_lost() && !shutdown.stop_requested() &&
           !call_.core().closing().stop_requested()) {
      changed_.wait_for(guard, kPollInterval);
    }
    guard.unlock();
    lost_.request_stop();
  }

  const Call& call_;
  Hold hold_;
  std::stop_source lost_;
  std::mutex lock_;  // guards has_ended_
  std::condition_variable changed_;
  bool has_ended_ = false;
  std::optional<StopHook> on_loss_;
  std::optional<StopHook> on_close_;
  std::optional<CallbackThread> notifier_;
};

// Acquires the lock and runs `work` once.
Expected<> run_term(const Call& call, const LockKind& kind, const std::stop_token& shutdown,
                    const Work& work) {
  for (const HeldLock* lock : call.held_locks()) {
    if (lock->path() == call.path()) return call.error(Errc::already_held);
  }
  bool has_warned = false;
  for (;;) {
    if (call.has_lost_a_lock()) return call.error(Errc::lost);
    if (const ErrorCode err = call.await_connection(); err != ErrorCode::ok) return call.error(err);
    Outcome<Hold> hold = call.zk().run([&] { return take_lock(call, kind); });
    if (hold.busy()) return call.error(Errc::timeout, "the lock is taken");
    if (!hold && call.may_retry(hold.err)) continue;
    // A server with a nearly full disk answers so, and a campaign must outlast that.
    if (hold.err == ErrorCode::system_error && kind.is_campaign) {
      if (!std::exchange(has_warned, true)) call.core().log(LogLevel::warning, call.error(hold.err).what());
      call.zk().run([&] { return client::is_for_later(call.zk().client(), hold.err); });
      continue;
    }
    if (hold.err == ErrorCode::bad_version)
      return call.error(hold.err, "the semaphore has another number of permits");
    if (!hold) return call.error(hold.err);
    const auto term = make_process_local<Term>(call, std::move(hold.value));
    if (term->is_lost() || call.limits().stop.stop_requested()) continue;
    term->run(work, shutdown);
    if (call.core().is_forked()) return call.error(Errc::forked);
    if (term->was_lost()) return call.error(Errc::lost);
    if (call.core().closing().stop_requested()) return call.error(Errc::closed);
    return {};
  }
}

// These results may be ignored without a compiler warning, so a failure must leave a trace.
Expected<> logged(const std::shared_ptr<Core>& core, Expected<> result) {
  const Errc code = result.code();
  if (code != Errc::ok && code != Errc::cancelled && code != Errc::closed && core && !core->is_forked()) {
    core->log(LogLevel::warning, result.message());
  }
  return result;
}

// `core` is a copy, because `work` may destroy the Connection.
// NOLINTNEXTLINE(performance-unnecessary-value-param)
Expected<> run_locked(std::shared_ptr<Core> core, CallRequest request, LockKind kind, const Work& work) {
  request.fencing = Fencing::by_held_locks;
  kind.waits = request.timeout.duration.count() > 0;
  if (!kind.waits) request.timeout.duration = Timeout().duration;  // the server still has to answer
  if (kind.permits < 1)
    return logged(core, call_error(request, Errc::bad_arguments, "permits must be at least 1"));
  if (kind.claim == recipes::Claim::lease && core && core->naming() == recipes::Naming::bridge) {
    return logged(core, call_error(request, Errc::bad_arguments, "LockLayout::both has no semaphores"));
  }
  if (const auto error = admit(core.get(), request)) return logged(core, *error);
  const auto call = make_process_local<Call>(core, request);
  Expected<> result = run_term(*call, kind, {}, work);
  return !kind.waits && result.code() == Errc::timeout ? result : logged(core, result);
}

}  // namespace
}  // namespace paddock::facade

namespace paddock {
inline namespace v1 {

std::string to_string(Fence fence) {
  return std::to_string(fence.value());
}

std::ostream& operator<<(std::ostream& out, Fence fence) {
  return out << to_string(fence);
}

Expected<> Connection::with_lock(std::string_view path, const Timeout& timeout, const Work& work) const {
  return facade::run_locked(core_, {"with_lock", path, timeout}, {recipes::Claim::lock}, work);
}

Expected<> Connection::with_read_lock(std::string_view path, const Timeout& timeout, const Work& work) const {
  return facade::run_locked(core_, {"with_read_lock", path, timeout}, {recipes::Claim::read}, work);
}

Expected<> Connection::with_write_lock(std::string_view path, const Timeout& timeout,
                                       const Work& work) const {
  return facade::run_locked(core_, {"with_write_lock", path, timeout}, {recipes::Claim::write}, work);
}

Expected<> Connection::with_semaphore(std::string_view path, int permits, const Timeout& timeout,
                                      const Work& work) const {
  return facade::run_locked(core_, {"with_semaphore", path, timeout}, {recipes::Claim::lease, permits}, work);
}

Expected<> Connection::lead(std::string_view path, const std::stop_token& shutdown, const Work& work) const {
  const auto core = core_;  // `work` may destroy the Connection
  const facade::CallRequest request{"lead", path, shutdown, facade::Fencing::by_held_locks};
  if (const auto error = facade::admit(core.get(), request)) return facade::logged(core, *error);
  const auto call = facade::make_process_local<facade::Call>(core, request);
  for (;;) {
    Expected<> result = facade::logged(core, facade::run_term(*call, {.is_campaign = true}, shutdown, work));
    if (result.code() == Errc::cancelled) return {};
    if (result.code() != Errc::lost || call->has_lost_a_lock()) return result;
  }
}

Expected<std::string> Connection::leader(std::string_view path, const Timeout& timeout) const {
  return facade::perform<std::string>(
      core_, {"leader", path, timeout}, [](const facade::Call& call) -> Expected<std::string> {
        if (const auto error = call.catch_up()) return *error;
        const auto found =
            call.read([&] { return call.zk().run([&] { return facade::read_leader(call); }); });
        if (!found) return call.error(found.err);
        return found.value.identifier;
      });
}

}  // namespace v1
}  // namespace paddock
