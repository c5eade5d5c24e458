// Poller: reports which of many sockets are ready, through an edge-triggered epoll set of its own.
//
// Asio's async_wait costs an epoll_ctl, an allocation and several locks for each wait, and so for each
// request of a client that does not pipeline. Here a socket is registered once, and Asio waits only for the
// set as a whole, once per round.
//
// Sockets with queued output take turns in writing it. A response that shares a large value is cheap to make
// but expensive to write, so many of them in one round would delay all other clients. The turns of a round
// last 1 ms, or as long as they have waited for other work, so they can use half of a busy thread.
//
// Owner: whoever serves the sockets, and the pending wait. Threads: that of the io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

namespace paddock::net {

class Poller : public std::enable_shared_from_this<Poller> {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Clock = std::function<Time()>;

  class Target {
   public:
    // Precedes on_ready(). See WireListener::prefetch().
    virtual void prefetch() = 0;
    // `events`: epoll's bits, or 0 after call_again(). They are hints: the number of a descriptor may have
    // been reused since the kernel reported them.
    virtual void on_ready(uint32_t events) = 0;
    // Follows request_write_turn(), possibly that of an earlier target with the same descriptor.
    virtual void on_write_turn() = 0;

   protected:
    ~Target() = default;
  };

  // `on_round_end` is called after the targets of a round. Create the poller with std::make_shared.
  Poller(boost::asio::io_context& io, std::function<void()> on_round_end,
         Clock clock = std::chrono::steady_clock::now);

  // Returns false if the kernel has no memory for another socket.
  [[nodiscard]] bool add(int descriptor, Target& target);
  void remove(int descriptor);
  // Like remove() without its system call, for a descriptor that is about to be closed.
  void forget(int descriptor) { targets_[static_cast<size_t>(descriptor)] = nullptr; }
  // Calls the target in the next round, although the kernel has nothing new to report.
  void call_again(int descriptor);
  // Turns are given in the order of these calls.
  void request_write_turn(int descriptor);
  // Whether targets are being called, so that `on_round_end` will follow.
  bool is_dispatching() const { return dispatching_; }
  // Nothing is called afterwards.
  void close();

  boost::asio::io_context& io() const { return io_; }

 private:
  void wait();
  void post_round();
  void run_round();
  void run_write_turns();
  Target* target_of(int descriptor) const { return targets_[static_cast<size_t>(descriptor)]; }

  boost::asio::io_context& io_;
  boost::asio::posix::stream_descriptor set_;
  const std::function<void()> on_round_end_;
  const Clock clock_;
  std::vector<Target*> targets_;  // by descriptor
  std::vector<int> again_;
  std::deque<int> writers_;
  Time writers_waiting_since_;
  bool waiting_ = false;
  bool round_posted_ = false;
  bool dispatching_ = false;
};

}  // namespace paddock::net
