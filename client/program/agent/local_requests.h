// The requests below /v1/agent/, which concern this agent's own node, services and checks. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/program/agent/definitions.h"
#include "server/discovery/consul/filter.h"
#include "server/http/messages.h"

namespace paddock::agent {

struct LocalRequest {
  enum class Action : uint8_t {
    describe_agent,
    list_services,
    show_service,
    list_checks,
    update_check,
    // The responses to the following wait for the disk.
    register_service,
    deregister_service,
    enable_maintenance,
    disable_maintenance,
    register_check,
    deregister_check,
    reload,
  };
  Action action = Action::list_services;
  std::string id = {};             // of the service or the check, or kNodeId
  ServiceDefinition service = {};  // for register_check, only its one check
  bool replaces_checks = false;
  std::string status = {};
  std::string text = {};                   // the output of a check, or the reason for maintenance
  std::vector<std::string> warnings = {};  // about fields that have no effect
  catalog::Filter filter = {};             // of a list

  bool needs_disk() const { return action >= Action::register_service; }
};

// Nothing for an unknown path. Only for parse_request(), because it throws Refusal.
std::optional<LocalRequest> read_local_request(const http::Request& request);

}  // namespace paddock::agent
