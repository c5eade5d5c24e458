// An operator run: a few random actions of an operator (operator/actions.h) on real replicas, while servers
// crash and clients read and write. docs/internals/simulation.md lists its rules.
#pragma once

#include "tests/sim/run.h"

namespace paddock::sim {

RunResult run_operators(const RunOptions& options);

}  // namespace paddock::sim
