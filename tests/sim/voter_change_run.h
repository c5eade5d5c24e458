// A run about the first start of an ensemble, and about edited server.N lines. Servers run with old and new
// files side by side. Faults strike at the steps of a first epoch, notifications are repeated and late, and
// one disk may be wiped. The rules are those of an operator run, without any exception for empty servers.
#pragma once

#include "tests/sim/run.h"

namespace paddock::sim {

RunResult run_voter_change(const RunOptions& options);

}  // namespace paddock::sim
