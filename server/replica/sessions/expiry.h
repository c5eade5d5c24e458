// Expiry: when the leader ends the sessions that were silent for too long.
//
// Invariants
// 1. A session is ended only if its deadline had passed before a quorum confirmed that this server still
//    leads (a sync round): a leader that was paused and deposed meanwhile ends nobody.
// 2. Time in which this server did not run does not count. Counterexample without: the leader is stopped for
//    5 s and nobody deposes it; learners that were asked for no touches have none to tell before the quorum
//    has confirmed its lead, and all their sessions of 4 s would end.
// 3. A session is ended only when that is proposed at once. Counterexample without: the leader renews its
//    epoch, a follower that was cut off tells of its clients meanwhile, and then they are ended all the same.
// 4. A session is not ended while its client may rely on a response of a silent learner (session_reports.h).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/base/time.h"
#include "server/replica/requests/write_pipeline.h"
#include "server/replica/sessions/session_reports.h"
#include "server/replica/sessions/session_tracker.h"

namespace paddock::replica {

class Expiry {
 public:
  // All must outlive it. To be ticked more often than every `tick_ms`.
  Expiry(SessionTracker& sessions, const SessionReports& reports, WritePipeline& writes, int32_t tick_ms)
      : sessions_(sessions), reports_(reports), writes_(writes), tick_ms_(tick_ms) {}

  // Serving begins.
  void start(Instant now);
  void stop() { asked_.reset(); }
  void tick(Now now);
  // The sync that tick() submitted from nobody was confirmed. Returns the sessions that it ended.
  std::vector<SessionId> confirmed(Now now);

 private:
  SessionTracker& sessions_;
  const SessionReports& reports_;
  WritePipeline& writes_;
  int32_t tick_ms_;
  Instant last_tick_;
  std::optional<Now> asked_;  // a round is under way
};

}  // namespace paddock::replica
