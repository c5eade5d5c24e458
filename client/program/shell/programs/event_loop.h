// Runs the main coroutine of a command that supervises another program.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <exception>
#include <utility>

#include "client/program/shell/programs/guard.h"

namespace paddock::client::shell {

// Returns the coroutine's exit code, or kGuardFailed if it throws. Other work of `io` is abandoned.
inline int run_to_exit_code(boost::asio::io_context& io, boost::asio::awaitable<int> main) {
  int code = kGuardFailed;
  boost::asio::co_spawn(io, std::move(main), [&](const std::exception_ptr& thrown, int result) {
    if (!thrown) code = result;
    io.stop();
  });
  io.run();
  return code;
}

}  // namespace paddock::client::shell
