// The threads that run a program's callbacks, and the ownership of objects that have threads.
#pragma once

#include <unistd.h>

#include <functional>
#include <memory>
#include <thread>
#include <utility>

#include "protocol/errands/stray_thread.h"

namespace paddock::facade {

// Like make_shared, but a forked child never destroys the object. The child has none of its threads, and
// may have inherited its mutexes in a locked state.
template <class T, class... Args>
std::shared_ptr<T> make_process_local(Args&&... args) {
  const auto destroy = [owner = ::getpid()](const T* object) {
    if (::getpid() == owner) delete object;
  };
  return {new T(std::forward<Args>(args)...), destroy};
}

// True on a thread that runs the program's callbacks.
inline bool& runs_callbacks() {
  thread_local bool value = false;
  return value;
}

// The destructor joins the thread. A callback may destroy its own CallbackThread, which then detaches, so a
// body that allows this must own all that it uses.
class CallbackThread {
 public:
  explicit CallbackThread(std::function<void()> body)
      : thread_(errands::start_thread([body = std::move(body)] {
          runs_callbacks() = true;
          body();
        })) {}
  ~CallbackThread() { thread_.get_id() == std::this_thread::get_id() ? thread_.detach() : thread_.join(); }
  CallbackThread(const CallbackThread&) = delete;
  CallbackThread& operator=(const CallbackThread&) = delete;

 private:
  std::thread thread_;
};

}  // namespace paddock::facade
