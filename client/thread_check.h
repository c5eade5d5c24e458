// Detects calls into an asynchronous client from a thread other than the one that runs its executor.
//
// A program may use a client from any one thread while its event loop is not running, for example before
// io_context::run() or between two calls of poll(). A call is wrong only if another thread runs the loop at
// the same time. LoopThread reports a call only after it has proved that, so correct programs never fail.
//
// Thread rule: every function may be called from any thread.
#pragma once

#include <atomic>
#include <boost/asio/any_io_executor.hpp>
#include <cstdint>
#include <memory>
#include <string_view>
#include <thread>
#include <utility>

namespace paddock::client {

// Remembers the process that created it. It takes no lock, so it is safe in the child of a threaded process.
class ProcessCheck {
 public:
  static constexpr std::string_view kExplanation =
      "the client was created before fork() and belongs to the parent process; create a new one in the child";

  ProcessCheck();
  // True in a process that has its copy from fork().
  bool is_inherited() const;

 private:
  uint64_t forks_;
};

// Owner: a Client. Executors other than io_context, thread_pool and their strands are not checked.
class LoopThread {
 public:
  explicit LoopThread(boost::asio::any_io_executor executor);

  // Records that the calling thread runs the executor.
  void note() { thread_.store(std::this_thread::get_id(), std::memory_order_relaxed); }
  // Declares that `thread` runs the executor, without a pause, until the executor is stopped.
  void dedicate(std::thread::id thread);
  // True if the calling thread runs the executor, or was the last one that did.
  bool is_here();
  // True if another thread may be running the executor now.
  bool is_elsewhere();
  // Prints a message that names `function` and aborts if another thread is running the executor.
  void require(std::string_view function);

 private:
  bool runs_without_us() const;

  const boost::asio::any_io_executor executor_;
  std::atomic<std::thread::id> thread_{std::thread::id()};  // the last one that ran a handler of the client
  std::atomic<bool> dedicated_ = false;
  std::atomic<bool> enabled_;
  const ProcessCheck process_;
};

// A handle for objects that may outlive their client. It checks nothing after the client is destroyed.
class ThreadCheck {
 public:
  ThreadCheck() = default;
  explicit ThreadCheck(std::weak_ptr<LoopThread> loop) : loop_(std::move(loop)) {}

  // See LoopThread.
  void require(std::string_view function) const;
  bool is_elsewhere() const;
  void dedicate(std::thread::id thread) const;

 private:
  std::weak_ptr<LoopThread> loop_;
};

}  // namespace paddock::client
