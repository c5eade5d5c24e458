#include "client/program/agent/port/disk_queue.h"

#include <boost/asio/post.hpp>

namespace paddock::agent {

void DiskQueue::push(std::function<Operation()> prepare) {
  queue_.push_back(std::move(prepare));
  if (queue_.size() == 1) start_first();
}

void DiskQueue::start_first() {
  running_ = queue_.front()();
  boost::asio::post(thread_, [this] {
    boost::asio::post(executor_, [this, status = running_.work()] {
      if (running_.done) running_.done(status);
      running_ = {};
      queue_.pop_front();
      if (!queue_.empty()) start_first();
    });
  });
}

}  // namespace paddock::agent
