// Resolver: the addresses of servers, whose names are looked up anew each time (name_look_ups.h). Asio's own
// asks for all names of a program on one thread: a name that hangs holds up the others there, and the end of
// the program.
//
// If the lookup of a name that was given to remember_addresses() fails, or has taken kSlowLookup, the result
// is the name's last good answer. The lookup continues, and its answer applies from then on.
//
// Owner: the one that asks, on the executor that it was made with.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/system/error_code.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "protocol/errands/inbox.h"

namespace paddock::errands {

inline constexpr auto kSlowLookup = std::chrono::milliseconds(250);

class Resolver {
 public:
  using Endpoints = std::vector<boost::asio::ip::tcp::endpoint>;  // not empty without an error
  using Done = std::function<void(const boost::system::error_code&, const Endpoints&)>;

  explicit Resolver(const boost::asio::any_io_executor& executor) : executor_(executor), inbox_(executor) {}

  // `host`: a name or a number. `done` is called once, through the executor. Several may be under way.
  void resolve(const std::string& host, uint16_t port, Done done);
  // A `done` is still to be called.
  bool is_busy() const { return inbox_.size() > 0; }
  // Within `done`: the endpoints are the last good ones, and the server may have left them.
  bool is_stale() const { return is_stale_; }
  // Nothing is heard any more of what is under way.
  void cancel() { inbox_.clear(); }

 private:
  const boost::asio::any_io_executor executor_;
  Inbox inbox_;
  bool is_stale_ = false;
};

// For who has no loop: blocks, but for no longer than `patience`; then the error is timed_out.
Resolver::Endpoints resolve_within(std::chrono::milliseconds patience, const std::string& host, uint16_t port,
                                   boost::system::error_code& error);

}  // namespace paddock::errands
