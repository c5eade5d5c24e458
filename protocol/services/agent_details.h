// What `paddock agent` stores about an instance beyond Curator's format: the member "consul" of its payload.
// The catalog shows it in Consul's documents. Values.
//
// Each instance has a copy of its node's checks and metadata, so a consumer that knows nothing of nodes still
// honors them. The node itself is an ephemeral znode of the same format below nodes_path().
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace paddock::services {

// Beside the base path, because Curator takes every znode below that for a service.
inline std::string nodes_path(std::string_view base) {
  return std::string(base) + "-nodes";
}

// Above the persistent copies of nodes and instances (server/discovery/catalog_paths.h). No reader of the two
// paths above looks here, so none that is unaware of the copies takes a dead instance for a live one.
inline constexpr std::string_view kKnownSuffix = "-known";

// The znode of a service below the base path. That is its name, unless no znode can have that name: then it
// is "%%" and the name with lowercase percent escapes. The empty name stays empty.
std::string service_directory(std::string_view name);

struct TaggedAddress {
  std::string address;
  int32_t port = 0;
  friend bool operator==(const TaggedAddress&, const TaggedAddress&) = default;
};

struct AgentCheck {
  std::string id;
  std::string name;
  std::string status;  // "passing", "warning" or "critical"
  std::string notes;
  std::string output;
  std::string type;
  bool is_of_node = false;
  friend bool operator==(const AgentCheck&, const AgentCheck&) = default;
};

struct AgentRegistration {
  std::string service_id;  // unique only within the node
  std::string node;
  std::string node_id;
  std::string node_address;
  int32_t passing_weight = 1;
  int32_t warning_weight = 1;
  bool enables_tag_override = false;
  std::map<std::string, TaggedAddress> tagged_addresses = {};
  std::map<std::string, std::string> node_meta = {};
  // Only in the znode of a node.
  std::string version = {};
  std::optional<std::vector<std::string>> instances = {};  // "SERVICE/ID"; nothing: too many to list
  // Only in an instance, and only if it differs from its service_directory().
  std::string service_name = {};
  friend bool operator==(const AgentRegistration&, const AgentRegistration&) = default;
};

}  // namespace paddock::services
