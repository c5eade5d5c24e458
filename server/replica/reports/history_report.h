// What a server says of the history that it holds, and of what keeps it from serving: for its operator, in
// words and as values.
#pragma once

#include <string>

#include "server/replica/replica_state.h"
#include "server/replica/status.h"
#include "server/zab/history/histories.h"

namespace paddock::replica {

// What it is that the operator should know, and what can be done; empty if all is clear.
std::string explain(const zab::Outlook& outlook);
HistoryStatus report_history(ReplicaState& replica);

}  // namespace paddock::replica
