// Rule H10: the progress that docs/failure-model.md promises while servers run with different server.N lines.
#pragma once

#include "tests/sim/operator/deployment.h"

namespace paddock::sim {

// The running members must acknowledge a write if the failure model promises that. If they wait although they
// are a majority of every file, one of them must report why. Requires: the network is healed.
void require_progress_with_mixed_files(Deployment& site);

}  // namespace paddock::sim
