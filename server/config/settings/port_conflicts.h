// Finds two ports of one server that are configured with the same number and address. Pure: it compares the
// addresses as they are written, and resolves no names.
#pragma once

#include <string>
#include <vector>

#include "server/config/settings/settings.h"

namespace paddock {

// A fault names both settings. A conflict with which a server starts anyway, because it only retries the
// port, is added to `ignored` instead.
Status check_port_conflicts(const config::Config& config, const Settings& settings,
                            std::vector<std::string>& ignored);

}  // namespace paddock
