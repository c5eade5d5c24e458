// The JSON bodies of Consul's read endpoints. Pure.
//
// Consul's "node" is a machine. An instance of `paddock agent` names its node, its id and its checks. For any
// other instance, the address is the node, and one check reports ServiceRecord::healthy. A node is described
// by its own znode, or else by its oldest instance.
#pragma once

#include <map>
#include <string>

#include "server/discovery/catalog.h"
#include "server/discovery/consul/query.h"

namespace paddock::catalog {

// Clients choose features by this number. Nomad needs 1.8.0, and 1.14.0 has raised the size of a transaction.
// Later releases have added fields of checks and services that the agent refuses.
inline constexpr const char* kConsulVersion = "1.14.0";
inline constexpr const char* kConsulRevision = "paddock";

struct AgentInfo {
  std::string datacenter;
  std::string node_name;  // of this server
  std::string version;    // of Paddock
};

// The gossip tags of a member, and the section `build` of `consul info`.
std::map<std::string, std::string> member_tags(const AgentInfo& member, const std::string& id,
                                               bool is_server);
std::map<std::string, std::string> build_stats(const std::string& paddock_version);

std::string render(const Selection& selection, const Catalog& catalog, const AgentInfo& agent,
                   const EnsembleInfo& ensemble);

}  // namespace paddock::catalog
