// EngineState owns everything that outlives a role. RoleCycle gives each role and the election only the parts
// that they need.
//
// Owner: Engine. Threads: one.
#pragma once

#include "server/zab/discovery/epoch_quorums.h"
#include "server/zab/election/commit_guard.h"
#include "server/zab/election/peer_logs.h"
#include "server/zab/learner/leader_failure_detector.h"
#include "server/zab/learner/observer_master_selector.h"
#include "server/zab/link_failures.h"
#include "server/zab/log/local_log.h"
#include "server/zab/membership/oracle.h"
#include "server/zab/priority/priority_state.h"
#include "server/zab/quorum_confirmation.h"
#include "server/zab/status.h"

namespace paddock::zab {

struct EngineState {
  EngineState(const EngineOptions& options, const store::Recovered& recovered, Random random)
      : context(options),
        log(context, context.configs, out, recovered, random),
        masters(context.options, random) {
    // The files can be newer than restored data, and the next configuration's zxid must be higher.
    const uint32_t config_epoch = Zxid{options.membership.version}.epoch();
    if (options.member_changes && config_epoch < kLastEpoch) context.skipped_epoch = config_epoch;
    if (recovered.has_seen_data) peer_logs.note_seen_data();
  }

  Context context;
  Outgoing out;
  LocalLog log;
  // --- What is known about other servers
  Peers peers;
  PeerLogs peer_logs{context.configs, peers, context.self()};
  CommitGuard commit_guard{context.self(), log.memory, log.disk, peers};
  Oracle oracle;
  QuorumConfirmation confirmation;
  LinkFailures link_failures{context.limits.init_ms};
  StallLimit stall_limit{context.limits};
  ObserverMasterSelector masters;
  PriorityState priority{context.options.priority};
  EngineCounters counters;
};

}  // namespace paddock::zab
