// A Connection, which is made at its first use, and the threads that run its blocking calls.
//
// Owner: shared by its operations and threads. Threads: any.
// Invariant: every job has a thread at once, because it may be the one that the other jobs wait for.
#pragma once

#include <paddock/paddock.h>

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace paddock::python {

class Session : public std::enable_shared_from_this<Session> {
 public:
  Session(std::string servers, ConnectOptions options)
      : servers_(std::move(servers)), options_(std::move(options)) {}

  // Does not block. Throws an Error if no thread is idle and none can start. `job` must not throw.
  void run(std::function<void()> job);
  // Reads the TLS files, so it may block. After an Error, the next call tries again.
  std::shared_ptr<const Connection> connection();
  // Blocks as Connection::close() does. Afterwards no thread stays idle.
  void close();
  bool uses_openssl() const {
    return options_.tls || (options_.login && options_.login->method != UserLogin::Method::digest);
  }

 private:
  std::function<void()> next_job();

  const std::string servers_;
  const ConnectOptions options_;

  std::mutex connection_mutex_;  // guards these two
  std::shared_ptr<const Connection> connection_;
  bool is_closed_ = false;

  std::mutex jobs_mutex_;  // guards the fields below
  std::condition_variable jobs_changed_;
  std::deque<std::function<void()>> jobs_;
  size_t idle_threads_ = 0;
  bool keeps_threads_ = true;
};

}  // namespace paddock::python
