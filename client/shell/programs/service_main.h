// The command line of `paddock service`: register (service_agent.h), list, show and watch
// (service_listing.h).
#pragma once

#include <string>
#include <vector>

#include "client/shell/connection.h"
#include "client/shell/output/output.h"

namespace paddock::client::shell {

// `servers`: a connect string. `words`: from "service" on. Returns the exit code.
int service_main(const std::string& servers, const ConnectionOptions& connection,
                 std::vector<std::string> words, Format format);

}  // namespace paddock::client::shell
