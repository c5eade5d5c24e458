// A divergence run checks the rule "equal digests" for trees that differ although their checksums are valid.
// Some servers of a stopped ensemble get a node that the others lack, and some cannot save their tree. The
// ensemble then runs with clients, crashes and partitions, so any server may lead.
//   D1  a tree is replaced only by one that a quorum of voters has
//   D2  a repair replaces a tree only after it is saved
//   D3  all clients are served, every outvoted server that can save is repaired, and the rest is reported
#pragma once

#include "tests/sim/run.h"

namespace paddock::sim {

RunResult run_divergence(const RunOptions& options);

}  // namespace paddock::sim
