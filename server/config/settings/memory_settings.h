// Sizes a server's queues for paddock.maxMemoryMiB (server/system/memory_budget.h), or for the limit of its
// control group. The machine's memory does not count here: capped sockets and turns for large requests cost
// writes of 500 KB 1.4 times the CPU, which only a server with a chosen limit should pay.
#pragma once

#include "server/config/settings/settings.h"

namespace paddock {

// Only lowers sizes, and changes nothing without a limit. Requires: all other settings are complete.
void fit_queues_to_memory(Settings& settings);

}  // namespace paddock
