// Core is the state behind a paddock::Connection: the client, the options, and the count of running calls.
//
// Owner: shared by the Connection, its running calls and its Registrations.
// Thread rule: any thread. In a forked child, only is_forked(), enter() and close() may be called.
//
// Invariants
// 1. No code of the program runs on the client's thread or on its callback thread.
// 2. The session is closed only after the last running call has left.
#pragma once

#include <paddock/paddock.h>

#include <condition_variable>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>

#include "client/blocking_client.h"
#include "client/facade/log_queue.h"
#include "client/recipes/group.h"

namespace paddock::facade {

class Core {
 public:
  // Throws Error for an invalid connect string or option.
  Core(std::string_view servers, const ConnectOptions& options);
  static Connection open(std::string_view servers, const ConnectOptions& options);
  // Null for a Connection that was moved from.
  static const std::shared_ptr<Core>& of(const Connection& connection) { return connection.core_; }

  client::BlockingClient& zk() { return zk_; }
  const std::string& id() const { return id_; }
  recipes::Naming naming() const;
  recipes::GroupLayout group_layout() const;
  void log(LogLevel level, std::string message);
  bool is_forked() const { return ::getpid() != process_; }

  // Counts a call or a callback as running. After Errc::ok, the same thread must call leave().
  Errc enter();
  void leave();
  // See Connection::close().
  void close();
  std::stop_token closing() const { return closing_.get_token(); }

 private:
  void log_state(client::ConnectionState state);

  const pid_t process_ = ::getpid();
  const std::string id_;
  const LockLayout layout_;
  std::stop_source closing_;
  std::condition_variable changed_;
  std::mutex lock_;  // guards the next three fields
  int running_ = 0;
  bool is_closing_ = false;
  std::unique_ptr<LogQueue> log_;  // null after close() has waited for it
  client::BlockingClient zk_;
  client::Subscription states_;
};

}  // namespace paddock::facade
