// A promotion run checks rule P1 while a reconfiguration gives a vote to an observer or to a new server. The
// leader fails permanently within a few milliseconds of its proposal, and each other server has received a
// different part of its last messages. The survivors are a quorum of the new configuration only with the new
// voter. Some of them restart, too.
#pragma once

#include "tests/sim/run.h"

namespace paddock::sim {

RunResult run_promotion(const RunOptions& options);

}  // namespace paddock::sim
