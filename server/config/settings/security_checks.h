// Finds security settings that have no effect, or less than they seem to have. Pure.
//
// Such a setting is a warning, because ZooKeeper starts with it too, and an upgrade must not fail over a line
// that was harmless.
#pragma once

#include <string>
#include <vector>

#include "server/config/settings/settings.h"

namespace paddock {

// Adds entries such as "KEY, because REASON" to `ignored`.
void check_security_settings(const config::Config& config, const Settings& settings,
                             std::vector<std::string>& ignored);

// The settings without which this server admits callers that Apache ZooKeeper rejects. Each entry begins with
// the key, and gives the consequence and the remedy. server/startup/start_checks.h says which starts
// they stop.
std::vector<std::string> unsupported_restrictions(const config::Config& config, const Settings& settings);

}  // namespace paddock
