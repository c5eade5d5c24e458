// Reads paddock.leaderPriority and paddock.leaderPriorityDelayMs. Pure.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/membership/leader_priority.h"
#include "server/config/config.h"

namespace paddock {

// The priority is a number, or a list such as "1=10,2=5", from which a server takes only its own entry.
// Appends the settings that have no effect to `ignored`.
Result<zab::PriorityOptions> priority_options(const config::Config& config,
                                              std::vector<std::string>& ignored);

}  // namespace paddock
