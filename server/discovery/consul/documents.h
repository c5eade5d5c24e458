// The JSON bodies of Consul's read endpoints. Pure.
//
// Consul's "node" is a machine. An instance of `paddock agent` names its node, its id and its checks. For any
// other instance, the address is the node, and one check reports ServiceRecord::healthy. A node is described
// by its own znode, or else by its oldest instance.
#pragma once

#include <string>

#include "server/discovery/catalog.h"
#include "server/discovery/consul/query.h"

namespace paddock::catalog {

struct AgentInfo {
  std::string datacenter;
  std::string node_name;  // of this server
  std::string version;
};

std::string render(const Selection& selection, const Catalog& catalog, const AgentInfo& agent,
                   const EnsembleInfo& ensemble);

}  // namespace paddock::catalog
