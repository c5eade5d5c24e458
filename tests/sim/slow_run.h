// A slow run: an ensemble in which nothing fails, but links or disks become slow while clients write large
// values as fast as they can. A single transfer or sync always stays well within syncLimit, so Apache
// ZooKeeper's failure detector would accept it. SlownessChecker and all the usual checkers apply.
#pragma once

#include "tests/sim/run.h"

namespace paddock::sim {

RunResult run_slowly(const RunOptions& options);

}  // namespace paddock::sim
