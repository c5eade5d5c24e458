// LoopEnd: what is to be done when an event loop is destroyed. Asio destroys the handlers that its own
// services hold; those that wait for an answer are ours, and may hold the client that holds them.
//
// Thread rule: any; the work is done on the thread that destroys the loop.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/execution_context.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

namespace paddock::client {

class LoopEnd : public boost::asio::execution_context::service {
 public:
  using Work = std::shared_ptr<const std::function<void()>>;

  // Done once, if the result is still there then.
  static Work at_end_of(const boost::asio::any_io_executor& executor, std::function<void()> work);

  using key_type = LoopEnd;
  static boost::asio::execution_context::id id;
  explicit LoopEnd(boost::asio::execution_context& context) : service(context) {}

 private:
  void shutdown() override;

  std::mutex lock_;
  std::vector<std::weak_ptr<const std::function<void()>>> all_;
  size_t tidy_at_ = 16;
};

}  // namespace paddock::client
