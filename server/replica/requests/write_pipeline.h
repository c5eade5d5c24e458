// WritePipeline: the leader's way from a request that changes something to the transaction that says so, and
// back to whoever waits for it. Holds requests, in order, while the engine cannot take proposals (a new epoch
// is being opened), while a snapshot is restored (restore_step.h), and while the window of uncommitted
// transactions is full (rule "writers wait for a quorum").
//
// Invariants
// 1. Transactions are proposed in the order of submit(), one for each write, whoever it came from.
// 2. A sync is asked for behind every write that was submitted before it, except for other sessions' writes
//    that wait for the window. See may_overtake().
// 3. A session is tracked from the submission of its createSession on, and is closing from that of its
//    closeSession on: what is submitted behind those finds it so.
// 4. Every proposal passes hand_to_engine(), which enforces the rule "transactions fit".
// 5. The uncommitted transactions exceed the window by at most one. Expiries have a window of their own.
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
  // Whether expire() may be called.
  bool may_expire() const { return is_open() && expiry_bytes_ < window_bytes_; }
  // Proposes the end of a silent session before the requests that wait. Requires: !is_holding(session).
  void expire(SessionId session, Now now);
  // Whether a request of this session waits here. Takes time in proportion to all requests that wait.
  bool is_holding(SessionId session) const;
  // The engine takes proposals again, the window has room, or a restore is over. At every tick, too.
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

  // Without this call, there is no limit. `delayed` counts the writes that wait, and must outlive the
  // pipeline.
  void set_window(size_t bytes, int64_t& delayed) {
    window_bytes_ = bytes;
    delayed_ = &delayed;
  }
  // The waiting requests and the uncommitted transactions of this server's clients.
  size_t own_bytes() const { return own_bytes_; }

  // From now on, keeps a copy of each proposed write of this server's clients until it is applied.
  void keep_requests() { keeps_requests_ = true; }
  // The writes of this server's clients that have not been applied, in order. To be followed by reset().
  std::vector<Unfinished> take_unfinished();
  // The role ended: what was submitted and not applied is forgotten.
  void reset();
  // What is submitted now is proposed at once.
  bool may_propose() const { return held_.empty() && is_open() && has_room(); }
  bool idle() const { return in_flight_.empty() && syncs_.empty() && held_.empty() && restore_.idle(); }

 private:
  // Where the bytes of a transaction count: both in the window and in own_bytes(), in the window only, or in
  // that of expiries.
  enum class Source : uint8_t { own_client, other, expiry };
  struct Origin {
    Zxid zxid;
    ConnectionId connection;
    SessionId session;
    bool is_kept = false;  // its request is in `kept_`
    Source source = Source::other;
    size_t bytes = 0;
  };
  bool is_open() const { return !restore_.is_open() && engine_.may_propose(); }
  bool has_room() const { return proposed_bytes_ < window_bytes_; }
  bool may_overtake(const Submission& sync) const;
  void note_session(const Submission& submission, Now now);
  void restore(Now now);
  void judge_anew(Submission& submission, Now now);
  void propose(const Submission& submission, Now now);
  void plan(const Submission& submission, Now now);
  void hand_to_engine(Origin origin, std::string txn);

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
  size_t window_bytes_ = SIZE_MAX;
  size_t proposed_bytes_ = 0;
  size_t expiry_bytes_ = 0;
  size_t own_bytes_ = 0;
  int64_t* delayed_ = nullptr;
};

}  // namespace paddock::replica
