// The compiler must warn about each line that ends in "warns", and about no other.
#include "client/recipes/blocking.h"

// clang-tidy treats the compiler's warnings as errors.
#ifdef __clang_analyzer__
#pragma clang diagnostic ignored "-Wdeprecated-declarations"
#pragma clang diagnostic ignored "-Wunused-value"
#pragma clang diagnostic ignored "-Wunused-result"
#endif

using namespace paddock;

void work();
void use(Zxid fence, const std::stop_token& lost = {});

void blocking_mistakes(blocking::Lock& lock, blocking::ReadWriteLock& shared, blocking::MultiLock& both,
                       blocking::Semaphore& semaphore, blocking::Election& election,
                       blocking::LeaderLatch& latch, blocking::LockingQueue& queue) {
  lock.acquire();                               // warns
  if (lock.acquire()) work();                   // warns
  if (!lock.try_acquire()) return;              // warns
  if (lock.try_acquire().busy()) return;        // warns
  while (lock.acquire().timed_out()) continue;  // warns
  if (lock.acquire().cancelled()) return;       // warns
  if (lock.acquire().value) work();             // warns
  use(lock.acquire().value.fence());            // warns
  use({}, lock.acquire().value.lost());         // warns
  if (shared.read()) work();                    // warns
  if (both.acquire()) work();                   // warns
  if (semaphore.acquire()) work();              // warns
  if (election.campaign()) work();              // warns
  if (latch.hold()) work();                     // warns
  if (queue.take()) work();                     // warns
}

recipes::Async<void> coroutine_mistakes(recipes::Lock& lock, recipes::MultiLock& both,
                                        recipes::LeaderLatch& latch, recipes::LockingQueue& queue) {
  lock.acquire();                                    // warns
  if (co_await lock.acquire()) work();               // warns
  if ((co_await lock.try_acquire()).busy()) work();  // warns
  use((co_await lock.acquire()).value.fence());      // warns
  if (co_await both.acquire()) work();               // warns
  if (co_await queue.take()) work();                 // warns
  if (latch.hold()) work();                          // warns
  co_await lock.acquire();                           // g++ 12 ignores [[nodiscard]] here, and clang warns
}

recipes::Async<void> correct(blocking::BlockingClient& zk, blocking::Lock& lock, recipes::Lock& async_lock) {
  if (const auto guard = lock.acquire()) use(guard.value.fence(), guard.value.lost());
  auto again = lock.try_acquire();
  while (again.busy() && !(again = lock.acquire())) continue;
  const blocking::LockGuard kept = lock.acquire().value;
  if (kept && zk.get("/") && !zk.get("/").timed_out()) work();
  auto hold = co_await async_lock.acquire();
  if (hold && hold.value) co_await hold.value.release();
}
