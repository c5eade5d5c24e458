// The JSON bodies of Consul's read endpoints. Pure.
//
// Consul's "node" is a machine. An instance of `paddock agent` names its node, its id and its checks. For any
// other instance, the address is the node, and one check reports ServiceRecord::healthy. A node is described
// by its own znode, or else by its oldest instance.
//
// Typed clients reject a response that lacks a field, so those of gossip and the service mesh are present,
// and are 0 or empty.
#pragma once

#include <map>
#include <string>
#include <vector>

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

// The entry of a running agent in agent/members. `id`: of its node.
std::string render_member(const AgentInfo& agent, const std::string& id, const std::string& address);
// The tags under which Consul also lists an IP address, such as lan_ipv4. A host name has none.
std::vector<std::string> ip_address_tags(const std::string& address);
// The section `build` of `consul info`.
std::map<std::string, std::string> build_stats(const std::string& paddock_version);

std::string render(const Selection& selection, const Catalog& catalog, const AgentInfo& agent,
                   const EnsembleInfo& ensemble);

}  // namespace paddock::catalog
