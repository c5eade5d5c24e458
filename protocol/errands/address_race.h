// Connects to the first of a name's addresses that accepts, so that one which drops packets causes no
// timeout ("Happy Eyeballs").
//
// Owner: its pending operations. Threads: that of the executor. The caller sets the deadline.
//
// Invariants
// 1. Attempts start in the given order: each when an earlier one has failed, or after a short head start.
// 2. After a refusal, silent addresses get about half a second. The refusing address is tried again during
//    that time, because a new leader opens its port just after its followers begin to dial.
// 3. The error is connection_refused if any address refused, and otherwise that of the first address.
// 4. Sockets are close-on-exec, and a forked child may cancel its parent's race.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <vector>

namespace paddock::errands {

using RaceDone = std::function<void(const boost::system::error_code&, boost::asio::ip::tcp::socket)>;
// After this call, `done` is not called. It does nothing once the race has ended.
using CancelRace = std::function<void()>;

// `done` is called once, through the executor. Requires: `endpoints` is not empty.
CancelRace race_addresses(const boost::asio::any_io_executor& executor,
                          const std::vector<boost::asio::ip::tcp::endpoint>& endpoints, RaceDone done);

}  // namespace paddock::errands
