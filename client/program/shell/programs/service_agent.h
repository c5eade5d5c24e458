// `paddock service register`: keeps one instance registered, runs its health checks, and optionally runs the
// service itself under a Supervisor.
//
// Invariants
// 1. The command starts only after the first registration has succeeded, unless `starts_unregistered`. Later
//    outages never stop it.
// 2. The instance is removed before the command gets a signal to stop. If no server answers, the command is
//    stopped after a few seconds anyway, and the instance disappears when its session expires.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/client.h"
#include "client/program/shell/connection.h"
#include "client/recipes/health_check.h"
#include "client/recipes/service_instance.h"

namespace paddock::client::shell {

struct ServiceAgentOptions {
  std::string servers;           // for messages
  ConnectionOptions connection;  // for the connect timeout, and the diagnosis of a failed connection
  std::string base;
  recipes::ServiceInstance instance;
  std::vector<recipes::HealthCheck> checks;
  std::vector<std::string> command;  // empty: the service runs by itself
  int64_t drain_ms = 0;              // between the removal and the signal
  int64_t kill_after_ms = 10'000;
  bool starts_unregistered = false;  // do not wait for the first registration
};

// Returns the exit code. Requires: this process has one thread.
int run_service_agent(const ConnectString& servers, const ClientOptions& client,
                      const ServiceAgentOptions& options);

}  // namespace paddock::client::shell
