// Renders an agent's own node, services and checks: the znodes that it publishes, and its responses
// below /v1/agent/. Pure.
#pragma once

#include <string>
#include <string_view>

#include "client/program/agent/local_services.h"
#include "client/recipes/service_instance.h"

namespace paddock::agent {

// Disabled if a check of the service or of the node is critical. `payload`: JSON, null or an object, to which
// the rest is added. For kNodeId, the result is the znode of the node, and has no name. Requires: the service
// exists.
recipes::ServiceInstance published_instance(const LocalServices& local, const std::string& id,
                                            const std::string& payload);
// Whether `name` is the znode that an agent of this node has published for the service `id`.
bool is_instance_of(std::string_view name, std::string_view node, std::string_view id);
// Whether a body of /v1/catalog/node/NODE has the service `id`. If that is empty, any service counts.
bool lists_service(std::string_view body, const std::string& id);
// A text that changes whenever the node's part of every instance does.
std::string published_node_state(const LocalServices& local);

http::Response describe_agent(const LocalServices& local);
// The ContentHash of describe_service(), which changes with the rest of that response.
std::string content_hash(const ServiceDefinition& service);
http::Response describe_service(const ServiceDefinition& service, const std::string& datacenter);
http::Response list_services(const LocalServices& local, const catalog::Filter& filter = {});
http::Response list_checks(const LocalServices& local, const catalog::Filter& filter = {});

}  // namespace paddock::agent
