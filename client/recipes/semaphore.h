// Semaphore: at most N holders. Two layouts, which do not see each other:
//
//   kazoo    <path> holds N in digits; <path>/<guid> is a lease, handed out under the lock <path>-__lock__
//   curator  <path>/locks is the lock, <path>/leases/_c_<g-u-i-d>-lease-0000000007 a lease
//   (InterProcessSemaphoreV2)
//
// First come first served. All who use one path must agree about N: with kazoo's layout bad_version says that
// somebody else thinks otherwise.
//
// Naming::bridge fails with bad_arguments. No layout serves both libraries, because kazoo counts every child
// of <path> as a lease, including Curator's two directories.
//
// A request first releases this object's lost handles (hold.h).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "client/recipes/hold.h"
#include "client/recipes/issued_holds.h"
#include "client/recipes/naming.h"

namespace paddock::recipes {

struct SemaphoreOptions {
  Naming naming = Naming::kazoo;  // kazoo or curator
  std::string identifier = {};    // told by holders()
  LossPolicy lost_when = LossPolicy::before_expiry;
  Parents parents = Parents::by_layout;  // whether missing directories are created as containers
  // Called on the client's executor whenever a request finds another contender in its way.
  std::function<void()> on_blocked = nullptr;
  // The same, but only if all leases are taken. A waiting request polls the leases until it has seen that.
  std::function<void()> on_full = nullptr;
  [[no_unique_address]] client::coro_detail::CoAwaitCheck co_await_check = PADDOCK_CO_AWAIT_CHECK;
};

class Semaphore {
 public:
  Semaphore(ClientPtr zk, std::string path, int32_t leases, SemaphoreOptions options = SemaphoreOptions());

  Async<Outcome<Hold>> acquire(Limits limits = {});
  // Does not wait for a lease. operation_timeout with Outcome::busy(): all leases are taken. While leases
  // are free, it waits for the contenders before it. Outcome::timed_out(): one of them has stalled for 2 s.
  Async<Outcome<Hold>> try_acquire(Limits limits = {});
  // The identifiers of the holders, in no order.
  Async<Outcome<std::vector<std::string>>> holders(Limits limits = {});

 private:
  Async<Outcome<Hold>> take(bool patient, Limits limits);

  const ClientPtr zk_;
  const std::string path_;
  const int32_t leases_;
  const SemaphoreOptions options_;
  IssuedHolds issued_;
};

}  // namespace paddock::recipes
