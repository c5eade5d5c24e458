// Finds the settings that Apache ZooKeeper reads differently from Paddock. They matter in a mixed ensemble,
// and after a move in either direction. Pure.
//
// tests/compat/apache_keys.py compares these rules with the keys of the newest Apache release.
#pragma once

#include <string>
#include <vector>

#include "server/config/config.h"

namespace paddock::config {

// From ZooKeeper 3.10, this -D option is the default of ssl.crl and ssl.quorum.crl. It is in Paddock too.
inline constexpr const char* kJvmRevocation = "com.sun.net.ssl.checkRevocation";
bool asks_jvm_for_revocation(const Config& config);

// One sentence for each difference, which begins with the place and the key. None shows a secret.
std::vector<std::string> differences_from_apache(const Config& config);

// Whether jute.maxbuffer is higher here than in an Apache ZooKeeper server with the same configuration.
bool exceeds_apache_buffer(const Config& config);

}  // namespace paddock::config
