#include "server/main/signals.h"

#include <csignal>
#include <utility>

#include "server/system/process.h"

namespace paddock {

Signals::Signals(boost::asio::io_context& io, Handlers handlers)
    : handlers_(std::move(handlers)),
      was_at_terminal_(at_terminal()),
      stops_(io, SIGTERM, SIGINT),
      hangups_(io, SIGHUP) {
  record_stop_signals();
  stops_.async_wait([this, &io](const boost::system::error_code& error, int) {
    if (error) return;
    is_stopping_ = true;
    handlers_.stop();
    stops_.async_wait([&io](const boost::system::error_code& again, int) {
      if (!again) io.stop();
    });
  });
  await_hangup();
}

void Signals::await_hangup() {
  hangups_.async_wait([this](const boost::system::error_code& error, int) {
    if (error) return;
    if (was_at_terminal_ && !at_terminal()) return handlers_.terminal_closed();
    handlers_.reload();
    await_hangup();
  });
}

void Signals::prepare_restart() {
  stops_.clear();
  hangups_.clear();
  prepare_process();  // Asio leaves the default actions, which process 1 does not have
  if (const int signal = last_stop_signal(); signal != 0 && !is_stopping_) std::raise(signal);
}

}  // namespace paddock
