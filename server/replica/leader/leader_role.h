// LeaderRole: the work of a leader or a standalone server. It tracks sessions, turns the requests of all
// servers into transactions, expires silent sessions, and deletes empty containers and expired TTL nodes.
//
// Owner: Core. Threads: the loop thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/replica/leader/ended_sessions.h"
#include "server/replica/leader/expiry.h"
#include "server/replica/leader/learner_requests.h"
#include "server/replica/leader/reaper.h"
#include "server/replica/leader/session_reports.h"
#include "server/replica/leader/session_timeouts.h"
#include "server/replica/leader/write_pipeline.h"
#include "server/replica/pending/pending_requests.h"

namespace paddock::replica {

class LeaderRole final : public Route {
 public:
  // All references must outlive the role.
  LeaderRole(const LeaderOptions& options, zab::Engine& engine, const znode::State& state, Planner& planner);

  // Restarts the timers of all sessions. No session has an owner yet. Proposes the deletion of ephemeral
  // nodes whose session does not exist.
  void start(Now now);
  void stop();
  void tick(Now now);

  Bytes send(const Request& request, Now now) override;
  // Requires: called in zxid order.
  void applied(const txn::TxnHeader& header);
  struct Synced {
    std::optional<std::string> answer;  // if this server has sent the sync
    std::vector<SessionId> expired;
  };
  Synced synced(uint64_t id, Now now);

  SessionTracker& sessions() { return sessions_; }
  SessionTimeouts& timeouts() { return timeouts_; }
  WritePipeline& writes() { return writes_; }
  LearnerRequests& learners() { return learners_; }

 private:
  void close_missing_sessions(Now now);
  void reap(Now now);

  const znode::State& state_;
  const bool has_local_sessions_;
  SessionTracker sessions_;
  SessionReports reports_;
  EndedSessions ended_;
  WritePipeline writes_;
  SessionTimeouts timeouts_;
  LearnerRequests learners_;
  Expiry expiry_;
  Reaper reaper_;
  znode::NodeIndex reap_cursor_ = 0;
};

}  // namespace paddock::replica
