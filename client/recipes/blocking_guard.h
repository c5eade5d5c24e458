// LockGuard: owns a lock, a semaphore lease, a leadership or a queue item, and releases it when destroyed.
// It is the blocking counterpart of recipes::Hold (hold.h).
//
// Loss: a guard is lost when its node is deleted, its session ends, or its LossPolicy says so. It stays lost.
// Stop the work, and then release the guard, destroy it or ask again. While the session lives, the next
// contender waits until then. A process can pause after a check, so send fence() with every protected write.
//
// Asking again: a thread that asks for a lock first releases its own lost guards of the same path and client,
// so `guard = lock.acquire()` does not wait for its own node. Live guards and those of other threads stay.
// With the default LossPolicy, the request first waits until the work's time to stop has passed.
// * A guard belongs to the thread that acquired it, or that last assigned it to a variable.
// * A guard that is moved into a new object, such as a worker's lambda or a queue, belongs to the thread that
//   then checks it with is_lost(), lost(), wait_lost() or operator bool. If several threads do, the one that
//   moved it takes precedence. That one also gets it back when the other thread exits.
//
// Thread rule: any number of threads may call its functions. Moving and destroying need exclusive access. In
// a forked child a guard counts as lost, and nothing that the child does releases the parent's lock.
#pragma once

#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "client/recipes/blocking_base.h"
#include "client/recipes/hold.h"

namespace paddock::blocking {

using recipes::LossPolicy;

class LockGuard {
 public:
  using IsLockHandle = void;

  LockGuard();
  // `hold` may be empty.
  LockGuard(std::shared_ptr<BlockingLoop> loop, recipes::Hold hold);
  LockGuard(LockGuard&& other) noexcept;
  LockGuard& operator=(LockGuard&& other) noexcept;
  // While the client is connected, waits up to 2 s until the node is deleted. Otherwise the client deletes
  // the node after it reconnects.
  ~LockGuard();

  // True while it is neither released nor lost.
  explicit operator bool() const& { return !is_lost(); }
  // The fencing token and the path of the node. 0 and "" for an empty guard.
  Zxid fence() const&;
  std::string path() const;
  // Triggered when the guard is lost or released. After a loss, a std::stop_callback runs on a thread that
  // serves only this guard, so it may block.
  std::stop_token lost() const&;
  // With LossPolicy::before_expiry it reads the clock. After a pause of the process it is therefore true at
  // once, even before lost() is triggered.
  bool is_lost() const;
  // Waits until is_lost(). Returns false if a limit was reached first.
  bool wait_lost(const Limits& limits = {}) const;

  // The compiler warns if these are called on a temporary guard.
  PADDOCK_DROPS_LOCK explicit operator bool() && { return !is_lost(); }
  PADDOCK_DROPS_LOCK Zxid fence() && { return std::as_const(*this).fence(); }
  PADDOCK_DROPS_LOCK std::stop_token lost() && { return std::as_const(*this).lost(); }

  // As Hold::set_data.
  Outcome<Nothing> set_data(const std::string& data, const Limits& limits = {}) const;
  // Waits until the node is deleted. After operation_timeout the client still deletes it.
  Outcome<Nothing> release(const Limits& limits = {});
  // Passes the ownership to the asynchronous interface. The guard counts as released.
  recipes::Hold detach();

 private:
  friend struct GuardIssuer;
  struct State;
  explicit LockGuard(std::shared_ptr<State> state);
  // False if the guard is empty or was inherited through fork().
  bool is_usable() const;

  std::shared_ptr<State> state_;
};

// For authors of recipes: creates the guards of one path, and implements "Asking again". Any thread.
struct GuardIssuer {
  std::shared_ptr<BlockingLoop> loop;
  std::string path;

  // `hold` may be empty.
  LockGuard issue(recipes::Hold hold) const;
  // Appends a guard that was acquired together with others, whose Hold::lost() tokens are `group`. It counts
  // as lost if one of them is. Requires: `guards` has the capacity.
  void issue_into(std::vector<LockGuard>& guards, recipes::Hold hold,
                  std::vector<std::stop_token> group) const;
  // Releases the calling thread's lost guards. Deletions that have begun continue after a limit is reached.
  void release_lost(const Limits& limits) const;
};

}  // namespace paddock::blocking
