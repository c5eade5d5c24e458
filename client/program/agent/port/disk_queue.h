// DiskQueue: runs the agent's file operations one at a time on a thread of its own, so that a slow disk
// delays no renewal, heartbeat or query.
//
// Owner: the registrar. Thread: `executor`, which must have stopped before stop() or the destructor.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/thread_pool.hpp>
#include <deque>
#include <functional>

#include "protocol/base/result.h"

namespace paddock::agent {

class DiskQueue {
 public:
  struct Operation {
    std::function<Status()> work = ok_status;  // on the disk's thread
    std::function<void(const Status&)> done = nullptr;
  };

  explicit DiskQueue(boost::asio::any_io_executor executor) : executor_(std::move(executor)) {}

  // `prepare` is called when all earlier operations are done, and so sees their effects.
  void push(std::function<Operation()> prepare);
  size_t size() const { return queue_.size(); }
  // Waits for the running operation. The others never run.
  void stop() { thread_.join(); }

 private:
  void start_first();

  const boost::asio::any_io_executor executor_;
  std::deque<std::function<Operation()>> queue_;  // the first one is running
  Operation running_;
  boost::asio::thread_pool thread_{1};
};

}  // namespace paddock::agent
