// LeaderService: what a server does while it leads, stand-alone or several: it knows which sessions live,
// makes transactions for its own clients and for learners', ends silent sessions and reaps containers.
#pragma once

#include "server/replica/replica_state.h"
#include "server/replica/requests/write_pipeline.h"
#include "server/replica/roles/client_service.h"
#include "server/replica/roles/learner_requests.h"
#include "server/replica/roles/reaper.h"
#include "server/replica/sessions/ended_sessions.h"
#include "server/replica/sessions/expiry.h"
#include "server/replica/sessions/session_reports.h"
#include "server/replica/sessions/session_tracker.h"
#include "server/zab/ready.h"

namespace paddock::replica {

class LeaderService : public ClientService {
 public:
  // `replica` must outlive the service.
  explicit LeaderService(ReplicaState& replica);

  // Serving begins: every session's time starts anew, and none is owned.
  void start(Now now);
  // The engine may take proposals again.
  void resume_proposals(Now now) override { writes_.resume(now); }

  std::optional<int64_t> behind(ServerId observer, Instant now) const {
    return learners_.behind(observer, now);
  }
  void from_learner(const zab::FromLearner& packet, Now now) { learners_.take(packet, now); }
  // Returns the sync if this server asked for it, and otherwise one without a connection.
  WritePipeline::Sync synced(uint64_t id, Now now);

  const SessionTracker& sessions() const { return sessions_; }

  // --- ClientService
  void stop() override;
  void tick(Now now) override;
  ErrorCode admit(const ClientConnection& connection, Now now) override;
  bool touch(const ClientConnection& connection, Now now) override;
  Resumed resume(const ClientConnection& connection, Now now) override;
  ErrorCode refusal(client::OpCode, std::string_view) const override { return ErrorCode::ok; }
  void submit(const Submission& submission, Now now) override { writes_.submit(submission, now); }
  size_t submitted_bytes() const override { return writes_.own_bytes(); }
  ConnectionId applied(const txn::TxnHeader& header) override;
  size_t adopt(SessionId session, ConnectionId connection) override;
  std::vector<Unfinished> take_unfinished() override { return writes_.take_unfinished(); }
  bool idle() const override { return writes_.idle(); }

 private:
  void reap(Now now);

  ReplicaState& replica_;
  SessionTracker sessions_;
  SessionReports reports_;
  EndedSessions ended_;
  WritePipeline writes_;
  LearnerRequests learners_;
  Expiry expiry_;
  Reaper reaper_;
};

}  // namespace paddock::replica
