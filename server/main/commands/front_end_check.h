// The part of paddockd --check about the etcd and discovery ports.
#pragma once

#include <string>

#include "server/config/settings/settings.h"

namespace paddock {

// The effective settings of the ports that are enabled, as key=value lines.
std::string front_end_settings(const Settings& settings);

// Fails if this machine cannot listen on one of their addresses. It does not try the port numbers, which the
// running server may hold. Blocks while it resolves names.
Status check_front_end_addresses(const Settings& settings);

}  // namespace paddock
