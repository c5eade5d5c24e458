// Signals turns the signals of a running server into calls on its event loop. Before it exists, SIGTERM and
// SIGINT end the process at once, whatever the start waits for (prepare_process()).
//
// Owner: main, for one run of the server. Threads: the loop thread. The loop must not run after the
// destructor.
//
//   SIGTERM, SIGINT   The first calls `stop`. The second stops the loop at once.
//   SIGHUP            calls `reload`, or `terminal_closed` if the server ran at a terminal that is gone.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <functional>

namespace paddock {

class Signals {
 public:
  struct Handlers {
    std::function<void()> stop;
    std::function<void()> reload;
    std::function<void()> terminal_closed;
  };

  Signals(boost::asio::io_context& io, Handlers handlers);

  // Call it after the loop has stopped, if the server starts again in this process. Signals then act as
  // during a start, and so does a SIGTERM or SIGINT that the loop has not delivered.
  void prepare_restart();

 private:
  void await_hangup();

  const Handlers handlers_;
  const bool was_at_terminal_;
  boost::asio::signal_set stops_;
  boost::asio::signal_set hangups_;
  bool is_stopping_ = false;
};

}  // namespace paddock
