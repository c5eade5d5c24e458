// Compares the servers' SharedSettings. Pure.
//
// A finding concerns the server that is probably wrong: the one with the earlier round of `--new-ca` or the
// lower limit, and otherwise the minority. In a tie, both sides get one.
#pragma once

#include <string>
#include <vector>

#include "protocol/reports/rules.h"

namespace paddock::reports {

struct UncheckedSettings {
  std::vector<std::string> parts;  // "ca_round", "super_password", "administrators", "max_buffer"
  std::string text;                // a sentence with the cause and the remedy; empty without parts
};

// Returns the settings that could not be compared for a server that has responded. That is no finding,
// because it is normal in a mixed ensemble, and in one without a session secret.
UncheckedSettings unchecked_settings(const ServerReport& report, const std::vector<ServerReport>& all);

}  // namespace paddock::reports
