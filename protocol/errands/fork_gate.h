// Keeps the library's threads out of OpenSSL, Kerberos and the resolver during fork(). Those have global
// locks, and a child that inherits a locked one hangs when it makes its own connection.
//
// fork() first waits for the threads that delay it, and then pauses the event loops between two handlers, so
// that a slow name server delays no heartbeat. Each wait has a limit. A thread that exceeds it is waiting for
// the network or a disk, and normally has none of those locks.
//
// Threads: any. A child starts with an empty gate.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <chrono>
#include <memory>

namespace paddock::errands {

// Registers the handlers of fork(), once. Until then, the rest of this file does not affect it.
void enable_fork_gate();

// Waits for a fork() in progress, and delays the next one until it is destroyed. A thread has one at a time.
class ForkDelay {
 public:
  explicit ForkDelay(std::chrono::seconds limit);
  ~ForkDelay();
  ForkDelay(const ForkDelay&) = delete;
  ForkDelay& operator=(const ForkDelay&) = delete;
};

// As ForkDelay, for up to 2 s. It includes the thread's exit, where those libraries take their locks again.
void delay_fork_until_thread_exits();

// fork() pauses the thread of `loop` until the result is destroyed. That thread must not call fork().
[[nodiscard]] std::shared_ptr<void> pause_during_fork(boost::asio::any_io_executor loop);

}  // namespace paddock::errands
