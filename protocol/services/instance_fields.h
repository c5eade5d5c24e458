// InstanceFields: the members of a znode in the format of Curator's service discovery. This is the only
// parser of that format. It judges nothing: ServiceRecord and recipes::ServiceInstance each say what they
// require. Pure.
//
// Curator leaves the payload to the application. These members of a payload are understood, in any case:
//   tags            a list of strings, or one string with commas; also inside the metadata
//   metadata, meta  an object; without one, the payload's other scalar members are the metadata
//   consul          what `paddock agent` adds (agent_details.h)
// Spring Cloud ZooKeeper's payload has this form.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/services/agent_details.h"

namespace paddock::services {

// The entry of the metadata by which Spring Cloud ZooKeeper takes an instance out of service.
inline constexpr const char* kStatusKey = "instance_status";

// Spring Cloud uses an instance whose status is empty, or UP in any case.
bool is_status_up(std::string_view status);

// A member that is missing, null or of the wrong type has no value. All strings are valid UTF-8: broken
// characters become U+FFFD, and an address with one counts as mistyped.
struct InstanceFields {
  struct UriPart {
    std::string value;
    bool is_variable = false;
  };

  std::optional<std::string> name;
  std::optional<std::string> id;
  std::optional<std::string> address;
  std::optional<int32_t> port;
  std::optional<int32_t> ssl_port;
  std::optional<int64_t> registered_at_ms;
  std::optional<std::string> service_type;
  std::optional<std::vector<UriPart>> uri_parts;
  std::optional<bool> enabled;
  std::optional<std::string> disabled_reason;  // Paddock's addition, which is never listed as mistyped
  std::vector<std::string> tags;               // without duplicates
  std::map<std::string, std::string> metadata;
  std::optional<AgentRegistration> agent;
  std::vector<AgentCheck> checks;
  std::set<std::string> mistyped;  // the JSON names of the members that have the wrong type
};

// Returns nothing if `data` is not a JSON object of at most 1 MiB. Any depth of nesting is safe.
std::optional<InstanceFields> parse_instance_fields(std::string_view data);

// The payload as compact JSON, with its members in the writer's order; "null" if there is none, or if `data`
// has more than 1 MiB, 100 levels of nesting, or 5,000 members in one object.
std::string instance_payload(std::string_view data);

}  // namespace paddock::services
