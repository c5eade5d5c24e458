// LearnerGate: admits learners from a shared peer port only while this server leads. A quorum port of its own
// is simply closed at other times. A learner often finishes the election a few milliseconds before its
// leader, so it may wait here briefly, which saves it a second TLS handshake.
//
// Owner: LearnerLinks, through shared_ptr. Threads: the loop thread.
//
// Invariants
// 1. At most `capacity` connections wait, each for at most kMaxWait. The oldest gives way.
// 2. `admit` is never called within set_open(), because the engine must not be called from its own output.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "server/net/stream.h"

namespace paddock::net {

class LearnerGate : public std::enable_shared_from_this<LearnerGate> {
 public:
  static constexpr std::chrono::milliseconds kMaxWait{200};
  using Admit = std::function<void(Stream, std::string_view received)>;

  LearnerGate(boost::asio::io_context& io, size_t capacity, Admit admit);

  // `received` is empty if the learner has requested the channel, and otherwise holds its first bytes.
  void add(Stream stream, std::string_view received);
  void set_open(bool is_open);
  bool is_open() const { return is_open_; }

 private:
  using Clock = std::chrono::steady_clock;
  struct Waiting {
    Stream stream;
    std::string received;
    Clock::time_point deadline;
  };

  void advance();
  void advance_at(Clock::time_point time);

  const size_t capacity_;
  const Admit admit_;
  boost::asio::steady_timer timer_;
  std::deque<Waiting> waiting_;
  bool is_open_ = false;
};

}  // namespace paddock::net
