// The locks and elections of a Connection.
#include <paddock/paddock.h>

#include <ostream>

#include "client/facade/call.h"
#include "client/recipes/election.h"
#include "client/recipes/read_write_lock.h"
#include "client/recipes/semaphore.h"
#include "client/recipes/session_heartbeat.h"

namespace paddock::facade {
namespace {

using client::Async;
using client::Outcome;
using recipes::Claim;
using recipes::Hold;

struct LockKind {
  Claim claim = Claim::lock;
  int permits = 1;
  bool waits = true;
};

// What an attempt has found. The recipe may still write it after the caller has given up.
struct Obstacles {
  std::atomic<bool> other_holder = false;
  std::atomic<bool> other_contender = false;  // for a semaphore
  bool leftover = false;
};

std::vector<std::string> directories_of(const Call& call, const LockKind& kind) {
  const std::string& path = call.path();
  if (kind.claim != Claim::lease) return {path};
  return {path, path + "-__lock__", recipes::child_path(path, "locks"), recipes::child_path(path, "leases")};
}

// A recipe object for each attempt, because an object releases the lost handles of its earlier callers.
Async<Outcome<Hold>> take_lock(const Call& call, const LockKind& kind, std::shared_ptr<Obstacles> found) {
  Backend& backend = *call.backend();
  const client::ClientPtr zk = call.zk().client();
  const client::Limits& limits = call.limits();
  if (!backend.leftovers().is_empty()) {
    // A new node would wait for the old one, and could not be deleted either.
    const std::vector<std::string> directories = directories_of(call, kind);
    const Outcome<client::Nothing> cleared = co_await backend.leftovers().clear(directories, limits);
    found->leftover = !cleared;
    if (!cleared) co_return Outcome<Hold>{cleared.err, {}, cleared.cause};
  }
  recipes::LockOptions options;
  recipes::SemaphoreOptions counted;
  options.naming = counted.naming = backend.naming();
  options.identifier = counted.identifier = backend.id();
  options.lost_when = counted.lost_when = recipes::LossPolicy::before_expiry;
  options.on_blocked = counted.on_full = [found] { found->other_holder = true; };
  counted.on_blocked = [found] { found->other_contender = true; };
  recipes::Lock exclusive(zk, call.path(), options);
  recipes::Election election(zk, call.path(), options);
  recipes::ReadWriteLock shared(zk, call.path(), options);
  recipes::Semaphore semaphore(zk, call.path(), kind.permits, counted);
  Async<Outcome<Hold>> attempt;
  if (kind.claim == Claim::read) {
    attempt = kind.waits ? shared.read(limits) : shared.try_read(limits);
  } else if (kind.claim == Claim::write) {
    attempt = kind.waits ? shared.write(limits) : shared.try_write(limits);
  } else if (kind.claim == Claim::lease) {
    attempt = kind.waits ? semaphore.acquire(limits) : semaphore.try_acquire(limits);
  } else if (kind.claim == Claim::leader) {
    attempt = election.campaign(limits);
  } else {
    attempt = kind.waits ? exclusive.acquire(limits) : exclusive.try_acquire(limits);
  }
  Outcome<Hold> hold = co_await std::move(attempt);
  if (hold) backend.check_directory_of(hold.value.path());
  co_return hold;
}

Error acquisition_error(const Call& call, const Outcome<Hold>& hold, const Obstacles& found) {
  if (hold.busy()) return call.error(Errc::timeout, "the lock is taken");
  if (hold.err == ErrorCode::bad_version)
    return call.error(hold.err, "the semaphore has another number of permits");
  if (found.leftover) {
    return call.error(hold.err,
                      "an earlier node of this client cannot be deleted; " + std::string(kLeftoverRemedy));
  }
  Error error = call.error(hold.err);
  const bool was_waiting = hold.timed_out() && error.code() == Errc::unavailable &&
                           call.zk().connection_state() == client::ConnectionState::connected;
  if (was_waiting && found.other_holder) return call.error(Errc::timeout);
  if (!was_waiting || !found.other_contender) return error;
  return {Errc::unavailable,
          "with_semaphore " + call.path() +
              ": an earlier contender has not taken its permit yet; retry or use a longer "
              "timeout (one that has crashed blocks the others until its session expires)"};
}

Async<Outcome<recipes::Leader>> read_leader(const Call& call) {
  recipes::Election election(call.zk().client(), call.path());
  Outcome<recipes::Leader> leader = co_await election.leader(call.limits());
  co_return leader;
}

// no_node: the lock was lost, and the news was still on its way. The deletion is itself the check. A read
// before it would cost a round trip, and one beside it can be answered after it (Client::freshly).
Async<Outcome<client::Nothing>> release_checked(Hold hold, client::Limits limits) {
  const std::shared_ptr<recipes::Holding> holding = hold.holding();
  Outcome<client::Nothing> released = co_await hold.release(limits);
  if (holding->was_missing()) released.err = ErrorCode::no_node;
  co_return released;
}

// One run of a work. It owns the lock's node, which the destructor releases if the work throws.
class Term {
 public:
  Term(const Call& call, Hold hold, const std::stop_token& shutdown)
      : call_(call),
        hold_(std::move(hold)),
        lock_(
            make_process_local<HeldLock>(*call.backend(), call.path(), hold_, call.held_locks(), shutdown)) {
    for (const auto& outer : call.held_locks())
      hooks_.emplace_back(outer->gone(), [this] { outer_gone_.request_stop(); });
    if (!shutdown.stop_possible()) return;
    // The program's own callbacks on `shutdown` can run before ours, and may wait for the work.
    heartbeats_ = call.zk().loop()->subscribe([this](const client::CallbackScope&) {
      const auto heartbeat = recipes::SessionHeartbeat::of(call_.zk().client());
      return std::make_shared<client::Subscription>(
          heartbeat->listen([this](const recipes::SessionConfirmation&) { lock_->refresh(); }));
    });
  }
  ~Term() {
    end_scope();
    release();
  }
  Term(const Term&) = delete;
  Term& operator=(const Term&) = delete;

  bool may_start() const { return !lock_->is_stopping(); }

  Expected<> run(const ScopedWork& work, Claim claim) {
    try {
      const HeldLock::OnThisThread current(lock_);
      work(Core::scope(call_.backend(), lock_));
    } catch (const Error& thrown) {
      if (claim != Claim::leader || !reports_own_loss(thrown)) throw;
      return call_.error(Errc::lost, std::string("the work threw: ") + thrown.what());
    }
    if (call_.backend()->is_forked()) return call_.error(Errc::forked);
    const bool is_gone = lock_->is_gone();
    end_scope();
    if (is_gone) return call_.error(Errc::lost);
    const bool is_closing = call_.backend()->closing().stop_requested();
    const ErrorCode err = release();
    const bool is_refused = err != ErrorCode::ok && err != ErrorCode::no_node &&
                            err != ErrorCode::operation_timeout && !call_.zk().client()->ended();
    if (err == ErrorCode::no_node || (is_refused && is_node_missing())) return call_.error(Errc::lost);
    if (is_closing) return call_.error(Errc::closed);
    if (!is_refused) return {};
    return call_.error(Errc::not_released, std::string(name_of(err)) + "; " + std::string(kLeftoverRemedy));
  }

 private:
  bool is_connected() const { return call_.zk().connection_state() == client::ConnectionState::connected; }
  // The waits of an inner lock must not use up the time in which an outer work has to stop.
  client::Limits limits() const { return {kReleaseTimeout, outer_gone_.get_token()}; }

  void end_scope() {
    heartbeats_.cancel();
    lock_->end();
  }

  bool reports_own_loss(const Error& thrown) const {
    if (call_.backend()->is_forked()) return false;
    if (thrown.code() != Errc::lost && thrown.code() != Errc::unknown_outcome) return false;
    // A partition or an expiry breaks the connection, and so fails a write, before it loses the lock.
    if (!lock_->refresh()) call_.zk().wait_connected(lock_->stopping());
    return lock_->is_gone();
  }

  // A server checks the ACL first, so a refused deletion does not show that the node exists.
  bool is_node_missing() const {
    if (!is_connected()) return false;
    const ErrorCode err = call_.zk().fresh().exists(lock_->node(), limits()).err;
    return err == ErrorCode::no_node || err == ErrorCode::session_expired;
  }

  // After operation_timeout, the client deletes the node when it can.
  ErrorCode release() {
    if (!hold_ || !is_connected()) return ErrorCode::operation_timeout;
    return call_.zk().run([this] { return release_checked(std::move(hold_), limits()); }).err;
  }

  const Call& call_;
  Hold hold_;
  const std::shared_ptr<HeldLock> lock_;
  std::stop_source outer_gone_;
  std::list<StopHook> hooks_;
  client::Subscription heartbeats_;
};

// Acquires the lock and runs `work` once.
Expected<> run_term(const Call& call, const LockKind& kind, const std::stop_token& shutdown,
                    const ScopedWork& work) {
  if (call.has_lost_a_lock()) return call.error(Errc::lost);
  for (const auto& lock : call.held_locks()) {
    if (lock->path() == call.path()) return call.error(Errc::already_held);
  }
  bool has_warned = false;
  for (;;) {
    if (call.has_lost_a_lock() || call.is_cancelled()) return call.error(ErrorCode::operation_timeout);
    if (const ErrorCode err = call.await_connection(); err != ErrorCode::ok) return call.error(err);
    const auto found = std::make_shared<Obstacles>();
    Outcome<Hold> hold = call.zk().run([&] { return take_lock(call, kind, found); });
    if (!hold && call.may_retry(hold.err)) continue;
    // A server at a limit answers so, and a campaign must outlast that.
    if (hold.err == ErrorCode::system_error && kind.claim == Claim::leader) {
      if (!std::exchange(has_warned, true))
        call.backend()->log(LogLevel::warning, call.error(hold.err).what());
      call.pause();
      continue;
    }
    if (!hold) return acquisition_error(call, hold, *found);
    // The work may fork, and the child may return through this frame.
    const auto term = make_process_local<Term>(call, std::move(hold.value), shutdown);
    if (term->may_start() && !call.is_cancelled()) return term->run(work, kind.claim);
  }
}

// These results may be ignored without a compiler warning, so a failure must leave a trace. Leftovers has
// logged the cause of Errc::not_released.
Expected<> logged(const std::shared_ptr<Core>& core, Expected<> result) {
  const Errc code = result.code();
  const bool is_quiet =
      code == Errc::ok || code == Errc::cancelled || code == Errc::closed || code == Errc::not_released;
  if (!is_quiet && core && !core->backend()->is_forked())
    core->backend()->log(LogLevel::warning, result.message());
  return result;
}

// `core` is a copy, because `work` may destroy the Connection.
// NOLINTNEXTLINE(performance-unnecessary-value-param)
Expected<> run_locked(std::shared_ptr<Core> core, CallRequest request, LockKind kind,
                      const ScopedWork& work) {
  request.is_for_a_lock = true;
  kind.waits = request.timeout.duration.count() > 0;
  if (!kind.waits) request.timeout.duration = Timeout().duration;  // the server still has to answer
  if (kind.permits < 1)
    return logged(core, call_error(request, Errc::bad_arguments, "permits must be at least 1"));
  if (kind.claim == Claim::lease && core && core->backend()->naming() == recipes::Naming::bridge) {
    return logged(core, call_error(request, Errc::bad_arguments, "LockLayout::both has no semaphores"));
  }
  if (const auto error = admit(core.get(), request)) return logged(core, *error);
  const auto call = make_process_local<Call>(*core, request);
  Expected<> result = run_term(*call, kind, {}, work);
  return !kind.waits && result.code() == Errc::timeout ? result : logged(core, result);
}

ScopedWork scoped(const Work& work) {
  return [&work](const LockScope& lock) { work(lock.lost(), lock.fence()); };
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

// A LockScope has no lock after it was moved or assigned to as a Connection.
bool LockScope::is_lost() const {
  return !core_ || !core_->lock() || core_->lock()->check();
}

std::stop_token LockScope::lost() const {
  return core_ && core_->lock() ? core_->lock()->lost() : std::stop_token();
}

Fence LockScope::fence() const {
  return core_ && core_->lock() ? core_->lock()->fence() : Fence();
}

Expected<> Connection::with_lock(std::string_view path, const Timeout& timeout,
                                 const ScopedWork& work) const {
  return facade::run_locked(core_, {"with_lock", path, timeout}, {recipes::Claim::lock}, work);
}

Expected<> Connection::with_lock(std::string_view path, const Timeout& timeout, const Work& work) const {
  return with_lock(path, timeout, facade::scoped(work));
}

Expected<> Connection::with_read_lock(std::string_view path, const Timeout& timeout,
                                      const ScopedWork& work) const {
  return facade::run_locked(core_, {"with_read_lock", path, timeout}, {recipes::Claim::read}, work);
}

Expected<> Connection::with_read_lock(std::string_view path, const Timeout& timeout, const Work& work) const {
  return with_read_lock(path, timeout, facade::scoped(work));
}

Expected<> Connection::with_write_lock(std::string_view path, const Timeout& timeout,
                                       const ScopedWork& work) const {
  return facade::run_locked(core_, {"with_write_lock", path, timeout}, {recipes::Claim::write}, work);
}

Expected<> Connection::with_write_lock(std::string_view path, const Timeout& timeout,
                                       const Work& work) const {
  return with_write_lock(path, timeout, facade::scoped(work));
}

Expected<> Connection::with_semaphore(std::string_view path, int permits, const Timeout& timeout,
                                      const ScopedWork& work) const {
  return facade::run_locked(core_, {"with_semaphore", path, timeout}, {recipes::Claim::lease, permits}, work);
}

Expected<> Connection::with_semaphore(std::string_view path, int permits, const Timeout& timeout,
                                      const Work& work) const {
  return with_semaphore(path, permits, timeout, facade::scoped(work));
}

Expected<> Connection::lead(std::string_view path, const std::stop_token& shutdown,
                            const ScopedWork& work) const {
  const auto core = core_;  // `work` may destroy the Connection
  const facade::CallRequest request{"lead", path, shutdown, true};
  if (const auto error = facade::admit(core.get(), request)) return facade::logged(core, *error);
  const auto call = facade::make_process_local<facade::Call>(*core, request);
  for (;;) {
    Expected<> result =
        facade::logged(core, facade::run_term(*call, {recipes::Claim::leader}, request.timeout.stop, work));
    if (result.code() == Errc::cancelled) return {};
    if (result.code() != Errc::lost || call->has_lost_a_lock()) return result;
  }
}

Expected<> Connection::lead(std::string_view path, const std::stop_token& shutdown, const Work& work) const {
  return lead(path, shutdown, facade::scoped(work));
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
