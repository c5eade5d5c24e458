#include "client/recipes/blocking_locks.h"

#include <algorithm>
#include <set>

#include "client/recipes/guard_owner.h"

namespace paddock::blocking {
namespace {

Limits single_attempt(const Limits& limits) {
  return {std::chrono::seconds(2), limits.stop};
}

Outcome<LockGuard> guarded(const GuardIssuer& guards, Outcome<recipes::Hold> hold) {
  return {hold.err, guards.issue(std::move(hold.value)), hold.cause};
}

// `acquire` is one of the functions that take a caller, such as Lock::acquire_as.
template <class Recipe, class Acquire, class... Args>
Outcome<LockGuard> ask_for_guard(const GuardIssuer& guards, const OnClientThread<Recipe>& recipe,
                                 Acquire acquire, const Limits& limits, const Args&... args) {
  guards.release_lost(limits);
  return guarded(guards, recipe.run(acquire, number_of_this_thread(), args..., limits));
}

LockOptions with_callbacks(LockOptions options, const CallbackScope& callbacks) {
  options.on_revoke = callbacks.wrap(std::move(options.on_revoke));
  return options;
}

// As CallbackScope::wrap, but the latch keeps its node until the callback has returned or is discarded.
template <class... Args>
std::function<void(Args...)> delaying_handover(const GuardIssuer& guards,
                                               const OnClientThread<recipes::LeaderLatch>& latch,
                                               std::function<void(Args...)> callback) {
  struct Term {
    GuardIssuer guards;  // keeps the client's threads for the destructor of `hold`
    recipes::Hold hold;
  };
  if (!callback) return nullptr;
  // The latch owns it and not the queue, so that a destroyed latch does not wait for a busy callback thread.
  // One is enough, because the next term begins only after the callback has released it.
  const auto queued = std::make_shared<Term>();
  std::function<void(Args...)> run = [callback = std::move(callback),
                                      weak = std::weak_ptr<Term>(queued)](Args... args) {
    const std::shared_ptr<Term> pending = weak.lock();
    if (!pending) return;
    Term term = std::move(*pending);
    const LockGuard guard = term.guards.issue(std::move(term.hold));
    callback(args...);
  };
  // The asynchronous latch calls nothing after its destruction, so the references stay valid.
  return [&guards, &latch, queued, enqueue = latch.callbacks().wrap(std::move(run))](Args... args) {
    *queued = Term{guards, latch.call(&recipes::LeaderLatch::hold)};
    enqueue(args...);
  };
}

}  // namespace

Lock::Lock(BlockingClient& zk, std::string path, LockOptions options)
    : guards_{zk.loop(), std::move(path)}, lock_(zk) {
  lock_.create(guards_.path, with_callbacks(std::move(options), lock_.callbacks()));
}

Outcome<LockGuard> Lock::acquire(const Limits& limits) {
  if (limits.deadline.passed()) return try_acquire(single_attempt(limits));
  return ask_for_guard(guards_, lock_, &recipes::Lock::acquire_as, limits, true);
}

Outcome<LockGuard> Lock::try_acquire(const Limits& limits) {
  return ask_for_guard(guards_, lock_, &recipes::Lock::acquire_as, limits, false);
}

Outcome<std::vector<std::string>> Lock::contenders(const Limits& limits) const {
  return lock_.run(&recipes::Lock::contenders, limits);
}

Outcome<std::vector<std::string>> Lock::nodes(const Limits& limits) const {
  return lock_.run(&recipes::Lock::nodes, limits);
}

Outcome<Nothing> revoke(BlockingClient& zk, const std::string& node) {
  return zk.run([&] { return recipes::revoke(zk.client(), node); });
}

ReadWriteLock::ReadWriteLock(BlockingClient& zk, const std::string& path, const LockOptions& options)
    : guards_{zk.loop(), path}, lock_(zk) {
  lock_.create(path, with_callbacks(options, lock_.callbacks()));
}

Outcome<LockGuard> ReadWriteLock::read(const Limits& limits) {
  if (limits.deadline.passed()) return try_read(single_attempt(limits));
  return ask_for_guard(guards_, lock_, &recipes::ReadWriteLock::acquire_as, limits, recipes::Claim::read,
                       true);
}

Outcome<LockGuard> ReadWriteLock::write(const Limits& limits) {
  if (limits.deadline.passed()) return try_write(single_attempt(limits));
  return ask_for_guard(guards_, lock_, &recipes::ReadWriteLock::acquire_as, limits, recipes::Claim::write,
                       true);
}

Outcome<LockGuard> ReadWriteLock::try_read(const Limits& limits) {
  return ask_for_guard(guards_, lock_, &recipes::ReadWriteLock::acquire_as, limits, recipes::Claim::read,
                       false);
}

Outcome<LockGuard> ReadWriteLock::try_write(const Limits& limits) {
  return ask_for_guard(guards_, lock_, &recipes::ReadWriteLock::acquire_as, limits, recipes::Claim::write,
                       false);
}

Outcome<LockGuard> ReadWriteLock::downgrade(LockGuard writer) {
  recipes::Hold hold = writer.detach();
  if (!hold && !guards_.loop->is_inherited()) return {ErrorCode::bad_arguments, {}};
  const uint64_t caller = number_of_this_thread();
  return guarded(guards_, lock_.run([&](recipes::ReadWriteLock& lock) {
    return lock.downgrade_as(caller, std::move(hold));
  }));
}

bool MultiLock::Guards::is_lost() const {
  // Checks every guard, so that all belong to the same thread.
  return std::count_if(all.begin(), all.end(), [](const LockGuard& guard) { return guard.is_lost(); }) > 0;
}

MultiLock::MultiLock(BlockingClient& zk, const std::vector<std::string>& paths, LockOptions options)
    : lock_(zk) {
  for (const std::string& path : std::set(paths.begin(), paths.end())) guards_.push_back({zk.loop(), path});
  lock_.create(paths, with_callbacks(std::move(options), lock_.callbacks()));
}

Outcome<MultiLock::Guards> MultiLock::acquire(const Limits& limits) {
  if (limits.deadline.passed()) return try_acquire(single_attempt(limits));
  return take(true, limits);
}

Outcome<MultiLock::Guards> MultiLock::try_acquire(const Limits& limits) {
  return take(false, limits);
}

Outcome<MultiLock::Guards> MultiLock::take(bool wait, const Limits& limits) {
  for (const GuardIssuer& guards : guards_) guards.release_lost(limits);
  auto holds = lock_.run(&recipes::MultiLock::acquire_as, number_of_this_thread(), wait, limits);
  std::vector<recipes::Hold>& all = holds.value.all;
  std::vector<std::stop_token> group;
  group.reserve(all.size());
  for (const recipes::Hold& hold : all) group.push_back(hold.lost());
  Outcome<Guards> result{holds.err, {}, holds.cause};
  result.value.all.reserve(all.size());
  for (size_t i = 0; i < all.size(); ++i) guards_[i].issue_into(result.value.all, std::move(all[i]), group);
  return result;
}

Semaphore::Semaphore(BlockingClient& zk, const std::string& path, int32_t leases,
                     const SemaphoreOptions& options)
    : guards_{zk.loop(), path}, semaphore_(zk) {
  semaphore_.create(path, leases, options);
}

Outcome<LockGuard> Semaphore::acquire(const Limits& limits) {
  if (limits.deadline.passed()) return try_acquire(single_attempt(limits));
  guards_.release_lost(limits);
  return guarded(guards_, semaphore_.run(&recipes::Semaphore::acquire, limits));
}

Outcome<LockGuard> Semaphore::try_acquire(const Limits& limits) {
  guards_.release_lost(limits);
  return guarded(guards_, semaphore_.run(&recipes::Semaphore::try_acquire, limits));
}

Outcome<std::vector<std::string>> Semaphore::holders(const Limits& limits) const {
  return semaphore_.run(&recipes::Semaphore::holders, limits);
}

Election::Election(BlockingClient& zk, const std::string& path, LockOptions options)
    : guards_{zk.loop(), path}, election_(zk) {
  election_.create(path, with_callbacks(std::move(options), election_.callbacks()));
}

Outcome<LockGuard> Election::campaign(const Limits& limits) {
  if (limits.deadline.passed()) return try_campaign(single_attempt(limits));
  return ask_for_guard(guards_, election_, &recipes::Election::campaign_as, limits, true);
}

Outcome<LockGuard> Election::try_campaign(const Limits& limits) {
  return ask_for_guard(guards_, election_, &recipes::Election::campaign_as, limits, false);
}

Outcome<Nothing> Election::proclaim(const std::string& identifier, const Limits& limits) {
  return election_.run(&recipes::Election::proclaim, identifier, limits);
}

Outcome<Leader> Election::leader(const Limits& limits) const {
  return election_.run(&recipes::Election::leader, limits);
}

Subscription Election::observe(recipes::Election::Tell observer, recipes::OnWatchError on_error) {
  return election_.loop()->subscribe([&](const CallbackScope& callbacks) -> std::shared_ptr<void> {
    return election_.call(&recipes::Election::observe, callbacks.wrap(std::move(observer)),
                          callbacks.wrap(std::move(on_error)));
  });
}

LeaderLatch::LeaderLatch(BlockingClient& zk, const std::string& path, LatchOptions options)
    : guards_{zk.loop(), path}, latch_(zk) {
  latch_.callbacks().make_urgent();
  options.on_gained = delaying_handover(guards_, latch_, std::move(options.on_gained));
  options.on_lost = delaying_handover(guards_, latch_, std::move(options.on_lost));
  options.on_failed = latch_.callbacks().wrap(std::move(options.on_failed));
  latch_.create(path, options);
}

bool LeaderLatch::is_leader() const {
  return latch_.call(&recipes::LeaderLatch::is_leader);
}

std::optional<Zxid> LeaderLatch::fence() const {
  return latch_.call([](const recipes::LeaderLatch& latch) {
    return latch.is_leader() ? std::optional(latch.fence()) : std::nullopt;
  });
}

LockGuard LeaderLatch::hold() const {
  return guards_.issue(latch_.call(&recipes::LeaderLatch::hold));
}

Outcome<Zxid> LeaderLatch::until_leader(const Limits& limits) const {
  guards_.release_lost(limits);
  return latch_.run(&recipes::LeaderLatch::until_leader, limits);
}

Outcome<Nothing> LeaderLatch::proclaim(const std::string& identifier, const Limits& limits) {
  return latch_.run(&recipes::LeaderLatch::proclaim, identifier, limits);
}

Lease::Lease(BlockingClient& zk, const std::string& path, std::chrono::milliseconds duration,
             const LeaseOptions& options)
    : lease_(zk) {
  lease_.create(path, duration.count(), options);
}

Outcome<LeaseTerm> Lease::obtain(const Limits& limits) {
  return lease_.run(&recipes::Lease::obtain, limits);
}

Outcome<Nothing> Lease::give_back(const Limits& limits) {
  return lease_.run(&recipes::Lease::give_back, limits);
}

Outcome<std::optional<LeaseRecord>> Lease::look(const Limits& limits) const {
  return lease_.run(&recipes::Lease::look, limits);
}

MultiLease::MultiLease(BlockingClient& zk, const std::string& path, size_t count,
                       std::chrono::milliseconds duration, const LeaseOptions& options)
    : leases_(zk) {
  leases_.create(path, count, duration.count(), options);
}

Outcome<LeaseTerm> MultiLease::obtain(const Limits& limits) {
  return leases_.run(&recipes::MultiLease::obtain, limits);
}

}  // namespace paddock::blocking
