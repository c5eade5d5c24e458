// Poller: reports which of many sockets are ready, through an edge-triggered epoll set of its own.
//
// Asio's async_wait costs an epoll_ctl, an allocation and several locks for each wait, and so for each
// request of a client that does not pipeline. Here a socket is registered once, and Asio waits only for the
// set as a whole, once per round.
//
// Owner: whoever serves the sockets, and the pending wait. Threads: that of the io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace paddock::net {

class Poller : public std::enable_shared_from_this<Poller> {
 public:
  class Target {
   public:
    // Precedes on_ready(). See WireListener::prefetch().
    virtual void prefetch() = 0;
    // `events`: epoll's bits, or 0 after call_again(). They are hints: the number of a descriptor may have
    // been reused since the kernel reported them.
    virtual void on_ready(uint32_t events) = 0;

   protected:
    ~Target() = default;
  };

  // `on_round_end` is called after the targets of a round. Create the poller with std::make_shared.
  Poller(boost::asio::io_context& io, std::function<void()> on_round_end);

  // Returns false if the kernel has no memory for another socket.
  [[nodiscard]] bool add(int descriptor, Target& target);
  void remove(int descriptor);
  // Like remove() without its system call, for a descriptor that is about to be closed.
  void forget(int descriptor) { targets_[static_cast<size_t>(descriptor)] = nullptr; }
  // Calls the target in the next round, although the kernel has nothing new to report.
  void call_again(int descriptor);
  // Whether targets are being called, so that `on_round_end` will follow.
  bool is_dispatching() const { return dispatching_; }
  // Nothing is called afterwards.
  void close();

  boost::asio::io_context& io() const { return io_; }

 private:
  void wait();
  void post_round();
  void run_round();
  Target* target_of(int descriptor) const { return targets_[static_cast<size_t>(descriptor)]; }

  boost::asio::io_context& io_;
  boost::asio::posix::stream_descriptor set_;
  const std::function<void()> on_round_end_;
  std::vector<Target*> targets_;  // by descriptor
  std::vector<int> again_;
  bool waiting_ = false;
  bool round_posted_ = false;
  bool dispatching_ = false;
};

}  // namespace paddock::net
