// Converts between the services and instances of <paddock/paddock.h> and their znodes. Thread rule: any
// thread.
#pragma once

#include <paddock/paddock.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/recipes/service_instance.h"
#include "protocol/base/result.h"

namespace paddock::facade {

// The znode above the instances of `service`. `function` begins the message of an error.
Expected<std::string> service_path(std::string_view function, std::string_view service);

// The instance in a znode, if Consul's `?passing` would list it.
std::optional<InstanceInfo> passing_instance(std::string_view data);

// Puts a listing into the order that Connection::instances() promises.
void sort_instances(std::vector<InstanceInfo>& instances);

// Builds the record below `path`. Fails unless consumers would read exactly these values, and can connect.
Result<recipes::ServiceInstance> instance_to_register(const std::string& path, const InstanceInfo& instance,
                                                      const InstanceOptions& options);

}  // namespace paddock::facade
