// paddockd --check: validates a configuration, and reports its oddities, deployment advice, the plan of a
// start and the effective settings. It changes nothing. Scripts read the settings from its output.
#pragma once

#include <string>

#include "server/config/config.h"

namespace paddock {

struct CheckOutcome {
  bool starts = false;
  std::string text;  // one remark per line, without secrets
};

CheckOutcome check_configuration(const config::CommandLine& command_line);

}  // namespace paddock
