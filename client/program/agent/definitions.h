// Consul's definitions of services and checks, as requests and service files give them. A definition that has
// been parsed is valid and has all its defaults. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/services/agent_details.h"

namespace paddock::agent {

inline constexpr std::string_view kPassing = "passing";
inline constexpr std::string_view kWarning = "warning";
inline constexpr std::string_view kCritical = "critical";

// The node is kept as a service with this id, which has only checks and metadata.
inline constexpr const char* kNodeId = "";

// The ids of the checks that the agent adds itself.
inline constexpr std::string_view kSerfHealth = "serfHealth";
inline constexpr std::string_view kNodeMaintenance = "_node_maintenance";
inline constexpr std::string_view kServiceMaintenance = "_service_maintenance:";  // the service's id follows

inline bool is_check_status(std::string_view text) {
  return text == kPassing || text == kWarning || text == kCritical;
}

struct CheckDefinition {
  enum class Kind : uint8_t { ttl, http, tcp, script, grpc };

  std::string id;
  std::string name;
  std::string notes;
  std::string initial_status;
  Kind kind = Kind::ttl;
  std::string target;  // a URL, host:port, or host:port[/service] for gRPC
  std::string method;
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  bool follows_redirects = true;
  bool uses_tls = false;  // for gRPC
  bool skips_tls_verification = false;
  std::string tls_server_name;  // empty: the host
  std::vector<std::string> command;
  int64_t period_ms = 0;  // the TTL or the interval
  int64_t timeout_ms = 0;
  int64_t deregister_after_ms = 0;  // 0: never
  int64_t successes_before_passing = 0;
  int64_t failures_before_warning = 0;
  int64_t failures_before_critical = 0;

  friend bool operator==(const CheckDefinition&, const CheckDefinition&) = default;
};

struct ServiceDefinition {
  std::string id;
  std::string name;
  std::string address;  // empty: the agent's
  int32_t port = 0;
  std::map<std::string, services::TaggedAddress> tagged_addresses;
  std::vector<std::string> tags;
  std::map<std::string, std::string> meta;
  int32_t passing_weight = 1;
  int32_t warning_weight = 1;
  bool enables_tag_override = false;
  std::vector<CheckDefinition> checks;

  friend bool operator==(const ServiceDefinition&, const ServiceDefinition&) = default;
};

struct ServiceCheck {
  std::string service_id;  // or kNodeId
  CheckDefinition check;
};

// Consul's name of the kind, such as "http".
const char* check_type(CheckDefinition::Kind kind);
// The error for a service or node with too many checks.
std::optional<std::string> excess_of_checks(const ServiceDefinition& service);

// The stored forms. The writers omit script checks, and the readers refuse them.
std::string format_service(const ServiceDefinition& service);
Result<ServiceDefinition> parse_service(std::string_view text);
std::string format_checks(const std::string& service_id, const std::vector<CheckDefinition>& checks);
Result<std::vector<CheckDefinition>> parse_checks(std::string_view text);

}  // namespace paddock::agent
