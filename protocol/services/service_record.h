// ServiceRecord: what consumers of service discovery need to know about one instance. The server's discovery
// ports, the console and `paddock service` read it from a znode in Curator's layout, <base>/<name>/<id>.
// instance_fields.h says where the tags and the metadata are. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/services/agent_details.h"

namespace paddock::services {

inline constexpr std::string_view kDefaultBasePath = "/services";
// The default timeout of a session that owns instances, and so about the time for which a dead host stays
// passing. It leaves a client a few seconds to move from a server that hangs.
inline constexpr int32_t kPresenceTimeoutMs = 10'000;
inline constexpr size_t kMaxRecordBytes = 256 << 10;

// All strings are valid UTF-8.
struct ServiceRecord {
  std::string address;  // an IP address without brackets, or a host name; not empty
  uint16_t port = 0;    // the TLS port if there is no other; 0 if there is neither
  std::vector<std::string> tags;
  std::map<std::string, std::string> metadata;
  // False if the instance is disabled, or if Spring Cloud's `instance_status` is not UP.
  bool healthy = true;
  std::string reason;  // why it is not healthy
  // Set if `paddock agent` has registered the instance. A check is critical exactly if it is not healthy.
  std::optional<AgentRegistration> agent = {};
  std::vector<AgentCheck> checks = {};

  friend bool operator==(const ServiceRecord&, const ServiceRecord&) = default;
};

// The fault says why `data` is not an instance. It quotes nothing from `data`, so it may be logged.
Result<ServiceRecord> parse_service_record(std::string_view data);

// Consul's name of the state.
inline std::string_view health_name(bool healthy) {
  return healthy ? "passing" : "critical";
}

}  // namespace paddock::services
