// The threads that run a program's callbacks, and the ownership of objects that have threads.
#pragma once

#include <unistd.h>

#include <functional>
#include <memory>
#include <thread>
#include <utility>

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

// The destructor joins the thread. A callback may destroy its own CallbackThread, which then detaches, so a
// body that allows this must own all that it uses.
class CallbackThread {
 public:
  explicit CallbackThread(std::function<void()> body)
      : thread_([body = std::move(body)] {
          is_here() = true;
          body();
        }) {}
  ~CallbackThread() { thread_.get_id() == std::this_thread::get_id() ? thread_.detach() : thread_.join(); }
  CallbackThread(const CallbackThread&) = delete;
  CallbackThread& operator=(const CallbackThread&) = delete;

  static bool is_current() { return is_here(); }

 private:
  static bool& is_here() {
    thread_local bool here = false;
    return here;
  }

  std::thread thread_;
};

}  // namespace paddock::facade
