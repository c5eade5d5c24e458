// Acquires a lock, a leadership or a semaphore lease, and runs a command while it is held.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"
#include "client/program/shell/connection.h"
#include "client/recipes/naming.h"

namespace paddock::client::shell {

// Exit codes besides the command's own. The last three are those of timeout(1).
inline constexpr int kGuardLost = 123;
inline constexpr int kGuardTimedOut = 124;
inline constexpr int kGuardFailed = 125;
inline constexpr int kGuardCommandNotFound = 127;

// When the command is stopped while no server answers.
enum class StopPolicy {
  before_expiry,  // as late as possible, but so that it has exited before the session can expire
  on_suspension,  // as soon as the connection is lost
  after_expiry,   // when the session has expired
};

struct GuardOptions {
  std::string servers;           // for messages
  ConnectionOptions connection;  // for the connect timeout, and the diagnosis of a failed connection
  std::string path;
  std::string identifier;
  std::optional<int32_t> leases;  // of a semaphore
  bool is_election = false;
  recipes::Naming naming = recipes::Naming::kazoo;
  recipes::Parents parents = recipes::Parents::by_layout;
  std::optional<int64_t> wait_ms;  // none: no limit; 0: one attempt
  std::optional<int64_t> kill_after_ms;
  int64_t min_hold_ms = 0;  // from the start of the command, even if it ends earlier
  StopPolicy policy = StopPolicy::before_expiry;
  std::vector<std::string> command;
};

// Returns the exit code. Requires: this process has one thread.
int run_guarded(const ConnectString& servers, const ClientOptions& client, const GuardOptions& options);

}  // namespace paddock::client::shell
