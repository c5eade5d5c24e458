// The replica reports its own status (server/replica/status.h), gathered from its state.
#pragma once

#include <vector>

#include "server/replica/replica_state.h"
#include "server/replica/sessions/session_tracker.h"
#include "server/replica/status.h"

namespace paddock::replica {

// Fills everything but `serving` and `uptime_ms`.
ServerStatus report_server(const ReplicaState& replica);
std::vector<ConnectionStatus> report_connections(const ReplicaState& replica);
// `sessions`: the leader's; null on a learner.
DumpStatus report_dump(const ReplicaState& replica, const SessionTracker* sessions, Now now);
// As Replica::watches().
size_t report_watches(ReplicaState& replica, size_t first, size_t paths, WatchList& list);
WatchCounts report_watch_counts(const ReplicaState& replica);
DigestStatus report_digests(const ReplicaState& replica);

}  // namespace paddock::replica
