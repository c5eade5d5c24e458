// A service and its instances as the discovery ports show them. The catalog never changes these values after
// it has published them, so any thread may read them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "protocol/services/service_record.h"

namespace paddock::catalog {

// The znodes of the agents' nodes travel as the instances of this service. No znode can have its name.
inline constexpr const char* kNodesService = "/nodes";

struct Instance {
  std::string service;  // its name, from which the name of its directory follows
  std::string id;       // the name of its znode
  services::ServiceRecord record;
  std::vector<std::string> tag_keys;  // the tags in lower case, sorted
  int64_t create_index = 0;
  int64_t modify_index = 0;
  bool has_failed = false;  // its agent has died, and this is the last known state; it is never healthy

  const std::string& node_name() const { return record.agent ? record.agent->node : record.address; }
  bool has_tag(const std::string& key) const {
    return std::binary_search(tag_keys.begin(), tag_keys.end(), key);
  }
};
using InstancePtr = std::shared_ptr<const Instance>;

// The instances of all directories whose names differ only in case, or of the one that has reserved the
// name. Not empty.
struct Service {
  std::string name;
  std::vector<InstancePtr> instances;  // by id
  std::vector<std::string> tags;       // of all instances, sorted
};
using ServicePtr = std::shared_ptr<const Service>;

struct ServiceChange {
  std::string key;     // the name of its directory, in lower case
  ServicePtr service;  // null: it has no visible instance
};

}  // namespace paddock::catalog
