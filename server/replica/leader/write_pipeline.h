// WritePipeline turns requests into transactions on the leader. It holds requests in order while the engine
// takes no proposals (a new epoch is being opened), while a snapshot is restored (restore_step.h), and while
// the window of uncommitted transactions is full (rule "writers wait for a quorum").
//
// Owner: LeaderRole. Threads: the loop thread.
//
// Invariants
// 1. Each write becomes one transaction, in the order of submit().
// 2. A sync follows every write that was submitted before it, except for other sessions' writes that wait for
//    the window. See may_overtake().
// 3. A session is tracked from the submission of its createSession, and is closing from the submission of its
//    closeSession.
// 4. Every proposal passes hand_to_engine(), which enforces the rule "transactions fit".
// 5. The uncommitted transactions exceed the window by at most one. Expiries have a window of their own.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/replica/api/front_end.h"
#include "server/replica/leader/restore_steps.h"
#include "server/replica/leader/submission.h"
#include "server/zab/engine.h"
#include "znode/prepare.h"

namespace paddock::replica {

// Evaluates the requests and questions of front ends. `body` begins with the FrontEndId.
class Planner {
 public:
  virtual ErrorCode plan(std::string_view body, Proposer& proposer, Now now) = 0;
  virtual std::string answer(std::string_view body, Now now) = 0;

 protected:
  ~Planner() = default;
};

class WritePipeline {
 public:
  // All references must outlive the pipeline. `counts_copies`: a write also takes the room of the stored
  // values that it touches (znode::Preparer::take_touched_bytes()).
  WritePipeline(zab::Engine& engine, SessionTracker& sessions, const znode::State& state, Planner& planner,
                size_t window_bytes, bool counts_copies)
      : engine_(engine),
        sessions_(sessions),
        planner_(planner),
        state_(state),
        window_bytes_(window_bytes),
        counts_copies_(counts_copies),
        preparer_(state),
        restore_(engine, sessions, state) {}

  void submit(const Submission& submission, Now now);
  // Whether expire() may be called.
  bool may_expire() const { return is_open() && expiry_bytes_ < window_bytes_; }
  // Proposes the end of a silent session before the requests that wait. Requires: !is_holding(session).
  void expire(SessionId session, Now now);
  // Whether a request of this session waits here. Takes time in proportion to all requests that wait.
  bool is_holding(SessionId session) const;
  // Proposes waiting requests. Call it after commits, at the start of an epoch, and at every tick.
  void resume(Now now);
  // Meanwhile the window counts as full, except for the beginning and the end of a session.
  void set_delayed(bool is_delayed) { is_delayed_ = is_delayed; }
  // An earlier leader has begun a restore. Requests wait until a restore has been completed.
  void inherit_restore() { restore_.inherit(); }
  // The end of a restore was applied.
  void restore_ended();

  // False: the next transaction to be applied certainly answers no request of this server.
  bool may_be_own_next() const { return !in_flight_.empty() && in_flight_.front().source == Source::own; }
  // Requires: called in zxid order.
  void applied(Zxid zxid);
  struct Sync {
    uint64_t id = 0;
    SessionOwner from;
    std::string answer = {};  // to the question of a front end
  };
  // Returns the sync that the engine has confirmed.
  Sync synced(uint64_t id);

  // The role has ended. Forgets what was submitted and not applied.
  void reset();
  // A write that is submitted now is proposed at once.
  bool may_propose() const { return held_.empty() && is_open() && has_room(); }
  bool idle() const { return in_flight_.empty() && syncs_.empty() && held_.empty() && restore_.idle(); }

  std::vector<znode::QuotaExcess> take_excesses() { return std::exchange(excesses_, {}); }
  struct Refusal {
    znode::ExceededLimit exceeded;
    std::string address;  // the client's
  };
  std::vector<Refusal> take_refusals() { return std::exchange(refusals_, {}); }
  // The number of writes that have waited for the window.
  int64_t delayed() const { return delayed_; }
  void reset_stats() { delayed_ = 0; }
  // Otherwise nothing is proposed while the tree is corrupt (guards/state_guard.h).
  void tolerate_corruption(bool tolerates) { tolerates_corruption_ = tolerates; }

 private:
  enum class Source : uint8_t { own, other, expiry };
  struct Proposal {
    Zxid zxid;
    Source source = Source::other;
    size_t bytes = 0;
  };
  struct Held {
    Submission submission;  // its `body` is not valid
    std::string body;
  };
  static Source source_of(const Submission& submission) {
    return submission.from == kOwnClients ? Source::own : Source::other;
  }
  bool is_open() const { return !restore_.is_open() && engine_.status().may_propose(); }
  bool has_room() const { return !is_delayed_ && proposed_bytes_ < window_bytes_; }
  bool has_room_for(client::OpCode type) const;
  bool may_overtake(const Submission& sync) const;
  void note_session(const Submission& submission, Now now);
  void restore(Now now);
  void judge_anew(Submission& submission, Now now);
  void propose(const Submission& submission, Now now);
  void plan(const Submission& submission, Now now);
  void hand_to_engine(Zxid zxid, SessionId session, Source source, std::string txn, SessionOwner from = {});

  zab::Engine& engine_;
  SessionTracker& sessions_;
  Planner& planner_;
  const znode::State& state_;
  const size_t window_bytes_;
  const bool counts_copies_;
  znode::Preparer preparer_;
  std::deque<Proposal> in_flight_;
  std::deque<Sync> syncs_;
  std::deque<Held> held_;
  RestoreSteps restore_;
  bool sessions_ended_ = false;  // a restore has ended the sessions of the held requests
  uint64_t last_sync_ = 0;
  size_t proposed_bytes_ = 0;
  size_t expiry_bytes_ = 0;
  int64_t delayed_ = 0;
  std::vector<znode::QuotaExcess> excesses_;
  std::vector<Refusal> refusals_;
  bool tolerates_corruption_ = false;
  bool is_delayed_ = false;
};

}  // namespace paddock::replica
