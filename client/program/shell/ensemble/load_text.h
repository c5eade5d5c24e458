// The load of an ensemble, as its servers tell it (docs/monitoring.md), in words. Pure.
#pragma once

#include <cstddef>
#include <string>

#include "client/program/shell/output/table.h"

namespace paddock::client::shell {

// Numbers a second, and shares. `top`: as protocol/reports/load_ranking.h has it, of so many servers.
std::string top_text(const Json& top, size_t servers);

}  // namespace paddock::client::shell
