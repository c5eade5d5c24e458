// IoThreads: the threads that do socket and TLS work for the event loop (paddock.ioThreads), and the threads
// that run TLS handshakes. Handshakes have threads of their own, so they never delay an established
// connection.
//
// Owner: Host or PeerSecurity. Declare it before the objects that use it. Threads: the loop thread, unless a
// method says otherwise.
//
// Shutdown
// 1. Each user closes its objects by posting to the thread that runs them.
// 2. stop() or the destructor runs the handlers that were posted until then, and joins the threads.
// 3. The destructor destroys the handlers that are still pending, on the calling thread.
//
// The loop's io_context outlives this object. A handler that is posted to the loop must therefore not own a
// socket or timer of an I/O thread: pass a DetachedStream or a weak_ptr.
//
// If a pending handler of the loop still owns this object, the io_context's destructor calls stop() first.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace paddock::net {

// One named thread that runs one io_context.
class IoThread {
 public:
  // `name`: up to 15 characters. `idle_poll`: see run_polling().
  IoThread(const std::string& name, std::chrono::microseconds idle_poll);
  ~IoThread();
  IoThread(const IoThread&) = delete;
  IoThread& operator=(const IoThread&) = delete;

  boost::asio::io_context& io() { return io_; }
  // The CPU time that the thread has used. Any thread, before stop().
  std::chrono::nanoseconds cpu_time();
  void stop();

 private:
  boost::asio::io_context io_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{io_.get_executor()};
  boost::asio::steady_timer reactor_{io_};  // makes Asio open its descriptors now instead of on first use
  std::thread thread_;
};

class IoThreads {
 public:
  // Starts `count` threads, named paddock-io-0 and so on. With 0, all socket work stays on `loop`.
  explicit IoThreads(boost::asio::io_context& loop, size_t count = 0,
                     std::chrono::microseconds idle_poll = {});
  ~IoThreads();
  IoThreads(const IoThreads&) = delete;
  IoThreads& operator=(const IoThreads&) = delete;

  size_t size() const { return threads_.size(); }
  boost::asio::io_context& loop() const { return loop_; }
  // Requires: index < size().
  boost::asio::io_context& at(size_t index) const { return threads_[index]->io(); }
  // The context for a new connection, round robin. Without I/O threads it is the loop's.
  boost::asio::io_context& next();
  // Starts max(1, size()) handshake threads, named paddock-tls-0 and so on. Idempotent. Call it when a TLS
  // port opens: later the process may have no descriptors left for them.
  void start_handshake_threads();
  // The thread for a new handshake, round robin. Starts the handshake threads if necessary.
  IoThread& next_for_handshake();
  // Expires in stop(). A handler that was posted to the loop checks it before it uses this object.
  std::weak_ptr<void> lifetime() const { return lifetime_; }

  static std::chrono::nanoseconds loop_cpu_time();
  // The sum over the threads of each kind. Requires: stop() has not been called.
  std::chrono::nanoseconds io_cpu_time() const;
  std::chrono::nanoseconds handshake_cpu_time() const;

  // Idempotent. Handlers that are posted afterwards do not run.
  void stop();

 private:
  boost::asio::io_context& loop_;
  std::shared_ptr<void> lifetime_ = std::make_shared<char>();
  std::vector<std::unique_ptr<IoThread>> threads_;
  std::vector<std::unique_ptr<IoThread>> handshake_threads_;
  size_t connections_ = 0;
  size_t handshakes_ = 0;
};

}  // namespace paddock::net
