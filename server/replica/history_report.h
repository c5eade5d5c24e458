// Describes the history that a server holds, and why it cannot serve, for the operator.
#pragma once

#include "server/replica/api/status.h"
#include "server/replica/options.h"
#include "server/replica/state_machine.h"

namespace paddock::replica {

HistoryStatus report_history(const zab::Engine& engine, const ReplicaOptions& options, StateMachine& machine);

}  // namespace paddock::replica
