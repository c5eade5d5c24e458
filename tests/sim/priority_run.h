// A priority run checks the rules of priority_checker.h. A follower gets the highest priority and a lasting
// fault, and must lead once that has ended. An operator then moves the leadership away and stops the new
// leader.
#pragma once

#include "tests/sim/run.h"

namespace paddock::sim {

RunResult run_priorities(const RunOptions& options);

}  // namespace paddock::sim
