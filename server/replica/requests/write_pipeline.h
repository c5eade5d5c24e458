// WritePipeline: the leader's way from a request that changes something to the transaction that says so, and
// back to whoever waits for it. Holds requests, in order, while the engine cannot take proposals (a new epoch
// is being opened), and while a snapshot is restored (restore_step.h).
//
// Invariants
// 1. Transactions are proposed in the order of submit(), one for each write, whoever it came from.
// 2. A sync is asked for behind every write that was submitted before it.
// 3. A session is tracked from the submission of its createSession on, and is closing from that of its
//    closeSession on: what is submitted behind those finds it so.
// 4. Every proposal passes hand_to_engine(), which enforces the rule "transactions fit".
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "server/replica/remark.h"
#include "server/replica/requests/submission.h"
#include "server/replica/requests/unfinished.h"
#include "server/replica/restore/restore_steps.h"
#include "server/replica/sessions/session_tracker.h"
#include "server/zab/engine.h"
#include "znode/prepare.h"

namespace paddock::replica {

class FrontEnds;

class WritePipeline {
 public:
  // All must outlive the pipeline. `front_ends` is set before the first submission.
  WritePipeline(zab::Engine& engine, SessionTracker& sessions, const znode::State& state,
                std::vector<Remark>& remarks, FrontEnds* const& front_ends)
      : engine_(engine),
        sessions_(sessions),
        remarks_(remarks),
        front_ends_(front_ends),
        state_(state),
        preparer_(state),
        restore_(engine, sessions, state) {}

  void submit(const Submission& submission, Now now);
  // The engine takes proposals again, or a restore is over. At every tick, too.
  void resume(Now now);
  // An earlier leader has begun a restore: nobody's requests are done until there was a whole one.
  void inherit_restore() { restore_.inherit(); }
  // The end of a restore was applied.
  void restore_ended();

  // The transaction was applied. Returns the connection that waits for it; none if there was none, or the
  // transaction was inherited. Requires: called in zxid order.
  ConnectionId applied(Zxid zxid);
  // Who asked for the sync whose point was reached.
  struct Sync {
    uint64_t id = 0;
    ConnectionId connection;
    SessionOwner from;
    std::string answer = {};  // to the question of a front end
  };
  Sync synced(uint64_t id);

  // Writes of `session` that are under way will be reported to `connection` from now on. Returns how many.
  size_t adopt(SessionId session, ConnectionId connection);

  // From now on, keeps a copy of each proposed write of this server's clients until it is applied.
  void keep_requests() { keeps_requests_ = true; }
  // The writes of this server's clients that have not been applied, in order. To be followed by reset().
  std::vector<Unfinished> take_unfinished();
  // The role ended: what was submitted and not applied is forgotten.
  void reset();
  // What is submitted now is proposed at once.
  bool may_propose() const { return held_.empty() && !restore_.is_open() && engine_.may_propose(); }
  bool idle() const { return in_flight_.empty() && syncs_.empty() && held_.empty() && restore_.idle(); }

 private:
  struct Origin {
    Zxid zxid;
    ConnectionId connection;
    SessionId session;
    bool is_kept = false;  // its request is in `kept_`
  };
  void note_session(const Submission& submission, Now now);
  void restore(Now now);
  void judge_anew(Submission& submission, Now now);
  void propose(const Submission& submission, Now now);
  void plan(const Submission& submission, Now now);
  void hand_to_engine(const Origin& origin, std::string txn);

  zab::Engine& engine_;
  SessionTracker& sessions_;
  std::vector<Remark>& remarks_;
  FrontEnds* const& front_ends_;
  const znode::State& state_;
  znode::Preparer preparer_;
  std::deque<Origin> in_flight_;
  std::deque<Unfinished> kept_;
  bool keeps_requests_ = false;
  std::deque<Sync> syncs_;
  std::deque<Unfinished> held_;
  RestoreSteps restore_;
  bool sessions_ended_ = false;  // all that were there when what is held was submitted
  uint64_t last_sync_ = 0;
};

}  // namespace paddock::replica
