#include "client/facade/callback_pool.h"

#include <deque>
#include <mutex>

#include "client/facade/threads.h"

namespace paddock::facade {

struct CallbackPool::Queue : std::enable_shared_from_this<Queue> {
  // Requires: `lock` is held. One thread starts at a time, so a burst of short callbacks needs only a few.
  bool ensure_thread() {
    if (!is_starting)
      is_starting = errands::start_stray_thread([self = shared_from_this()] { self->work(true); });
    return is_starting;
  }

  void work(bool is_new_thread) {
    runs_callbacks() = true;
    std::unique_lock guard(lock);
    if (is_new_thread) is_starting = false;
    while (!callbacks.empty()) {
      std::function<void()> callback = std::move(callbacks.front());
      callbacks.pop_front();
      if (!callbacks.empty()) ensure_thread();
      guard.unlock();
      callback();
      callback = nullptr;
      if (::getpid() != process) return;  // the callback has forked
      guard.lock();
    }
  }

  const pid_t process = ::getpid();
  std::mutex lock;  // guards the fields below
  std::deque<std::function<void()>> callbacks;
  bool is_starting = false;
};

CallbackPool::CallbackPool() : queue_(std::make_shared<Queue>()) {}

bool CallbackPool::run(std::function<void()> callback) {
  const std::scoped_lock guard(queue_->lock);
  queue_->callbacks.push_back(std::move(callback));
  return queue_->ensure_thread();
}

std::function<void()> CallbackPool::helper() const {
  return [queue = queue_] { queue->work(false); };
}

}  // namespace paddock::facade
