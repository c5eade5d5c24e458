// RecoveryWatch serves `paddock histories continue` on a running server (recovery/recovery_request.h).
//
// If it accepts a request, it stops the event loop. main then closes the store, calls carry_out(), and starts
// the server again in the same process, which may be the main process of a container.
//
// Owner: main. Threads: the loop thread. Files are read and written on other ones, because a disk may hang.
//
// Invariants
// 1. It accepts a request only if no obstacle has appeared for as long as every reachable server needs to
//    report. The engine gets no input after the last of these checks.
// 2. It refuses if the server could not start again with its configuration files.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <optional>
#include <string>

#include "protocol/errands/errands.h"
#include "server/config/config.h"
#include "server/config/settings/settings.h"
#include "server/recovery/recovery_request.h"
#include "server/replica/replica.h"

namespace paddock {

struct PendingRecovery {
  std::unique_ptr<recovery::IncomingRequest> incoming;
  recovery::Response response;
  // For the next start. A reconfiguration or SIGHUP may have changed them since the last one.
  config::Config config;
  Result<Settings> settings = Fault{};
};

class RecoveryWatch {
 public:
  // `settings` and `replica` must outlive it.
  RecoveryWatch(boost::asio::io_context& io, config::CommandLine command_line, const Settings& settings,
                replica::Replica& replica);
  ~RecoveryWatch() { close(); }
  RecoveryWatch(const RecoveryWatch&) = delete;
  RecoveryWatch& operator=(const RecoveryWatch&) = delete;

  // The server is shutting down, and takes no more requests.
  void close() { *is_closed_ = true; }
  // Null unless this watch has stopped the loop.
  std::shared_ptr<PendingRecovery> accepted() const { return accepted_; }

 private:
  void await_request();
  void examine(const std::shared_ptr<PendingRecovery>& pending, int checks_left);
  std::string obstacle_to(const PendingRecovery& pending) const;
  void respond(const std::shared_ptr<PendingRecovery>& pending, const Result<recovery::Response>& response);

  boost::asio::io_context& io_;
  const config::CommandLine command_line_;
  const Settings& settings_;
  replica::Replica& replica_;
  errands::Errands errands_;
  boost::asio::steady_timer timer_;
  const std::shared_ptr<std::atomic<bool>> is_closed_ = std::make_shared<std::atomic<bool>>(false);
  std::shared_ptr<PendingRecovery> accepted_;
};

// Forces the recovery as the offline command does, logs it, and responds. Requires: the store is closed.
// After a failure, the server can start and the command can be repeated.
void carry_out(PendingRecovery& accepted);

}  // namespace paddock
