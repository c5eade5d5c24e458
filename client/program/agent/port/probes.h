// Probes: runs the HTTP, TCP, gRPC and script checks of the agent, and reports every attempt.
//
// Owner: the registrar. Thread: the client's executor.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "client/program/agent/definitions.h"
#include "client/recipes/background.h"
#include "client/recipes/health_check.h"

namespace paddock::agent {

class Probes {
 public:
  // Never called from within set(), or for a check that set() has removed or changed.
  using Report = std::function<void(const std::string& service_id, const std::string& check_id,
                                    std::string_view status, const std::string& output)>;

  Probes(client::ClientPtr zk, Report report) : zk_(std::move(zk)), report_(std::move(report)) {}

  // Replaces the checks of a service. An unchanged check keeps its schedule.
  void set(const std::string& service_id, const std::vector<CheckDefinition>& checks);

 private:
  struct Probe {
    CheckDefinition definition;
    std::unique_ptr<recipes::Background> runner;
  };

  Result<recipes::HealthCheck> make_check(const CheckDefinition& definition);
  Result<client::MakeTransport> tls_for(const CheckDefinition& definition);

  const client::ClientPtr zk_;
  const Report report_;
  std::map<std::string, std::map<std::string, Probe>> probes_;  // by service id and check id
  // By client::CheckTlsOptions. Checks share them, because each holds the system's certificates.
  std::map<std::tuple<bool, std::string, bool>, client::MakeTransport> tls_;
};

}  // namespace paddock::agent
