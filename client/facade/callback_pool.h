// CallbackPool runs the program's callbacks on threads that exist only while there is work.
//
// Thread rule: any thread. Its threads are detached and own what they use, so it may be destroyed at any
// time. Invariant: while a callback is queued, a thread is about to take one. No callback waits for another.
#pragma once

#include <functional>
#include <memory>

namespace paddock::facade {

class CallbackPool {
 public:
  CallbackPool();

  // False if no thread could be started. The callback stays queued, and some thread must call helper().
  [[nodiscard]] bool run(std::function<void()> callback);
  // A function that runs callbacks until the queue is empty.
  std::function<void()> helper() const;

 private:
  struct Queue;
  const std::shared_ptr<Queue> queue_;
};

}  // namespace paddock::facade
