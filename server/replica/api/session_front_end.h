// The interface between the replica and the front end whose clients have sessions: ZooKeeper's. Unlike the
// front ends of front_end.h, it submits ordinary writes that keep their order, and it works under an Apache
// leader. The replica knows its clients only by the tags of their requests.
//
// Owner: the caller of SessionHost::attach(). Threads: the loop thread. Both sides are pure.
//
// Invariants
// 1. No method of SessionHost calls back. The hooks run inside Replica::take_ready(), tick() and drain().
// 2. Writes become transactions in the order of submit(), also across a failover.
// 3. Unless it is forgotten or its owner declines to resubmit it, a write ends with exactly one of applied()
//    with its tag, or lost().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "server/history/recorder.h"
#include "server/replica/api/activity.h"
#include "server/replica/api/front_end.h"
#include "server/replica/api/request.h"
#include "server/replica/api/session_tracker.h"
#include "server/replica/api/status.h"
#include "znode/own_limits.h"
#include "znode/watches/watches.h"

namespace paddock::replica {

// The replica's options that a session front end depends on. They never change.
struct HostSettings {
  int32_t tick_ms = 0;
  int64_t tick_pace_ms = 0;  // between two calls of tick()
  int64_t beat_ms = 0;       // between two PINGs of a leader
  int64_t sync_limit_ms = 0;
  bool standalone = false;
  bool local_sessions = false;
  bool read_only_mode = false;
};

// The ensemble without this server.
struct Remainder {
  bool has_quorum = false;
  std::vector<int64_t> away;  // voters that do not take part, or whose disks hang
  bool is_pending = false;    // a better answer is expected soon
};

struct RoleChange {
  bool is_new_role = false;    // false: a new epoch has begun within the role
  bool is_new_leader = false;  // it has taken office since this server last had a role
  bool is_same_epoch = false;  // as in the last role
};

enum class Disruption : uint8_t {
  leader_lost,       // the next leader has failed, too, before this server had a role
  snapshot_began,    // the server catches up without seeing each transaction
  state_replaced,    // the snapshot replaces the tree after this call
  state_distrusted,  // ServerState::is_state_suspect has been set; the role may continue
};

class SessionFrontEnd : public RequestOwner {
 public:
  // --- Transactions
  // Returns the author of the transaction for the change history, if that is a client of this server.
  virtual history::LocalAuthor before(const txn::Txn& txn, Now now) = 0;
  // `tag`: of the front end's write that has become this transaction. `bytes`: as it was logged.
  virtual void applied(const txn::Txn& txn, std::string_view bytes, znode::ApplyResult& result,
                       std::optional<uint64_t> tag, Now now) = 0;
  virtual void read_round_done(uint64_t round, Now now) = 0;
  // This leader has proposed an error for the write of a client of any server.
  virtual void write_refused(znode::ExceededLimit exceeded, std::string_view address) = 0;

  // --- Roles. SessionHost::server() is up to date in each of these.
  // `is_transfer`: the leader has transferred its leadership, so the next role follows at once.
  virtual void role_ended(bool is_transfer, Now now) = 0;
  virtual void role_began(const RoleChange& change, Now now) = 0;
  // Follows role_began(), when every request of the last role is resubmitted or lost.
  virtual void requests_resolved(const RoleChange& change, Now now) = 0;
  virtual void disrupted(Disruption disruption) = 0;
  // The leader's answer to SessionHost::set_leaving(). An Apache leader gives none.
  virtual void remainder_known(Remainder remainder) = 0;

  // --- Sessions
  virtual void session_resumed(uint64_t tag, bool is_alive, Now now) = 0;
  // This leader has proposed the end of a silent session.
  virtual void session_expired(SessionId session) = 0;
  // This learner has sent all touches to its leader.
  virtual void touches_reported(Now now) = 0;
  // The oldest call of SessionHost::confirm_touches() in this role has succeeded.
  virtual void touches_confirmed() = 0;

  // --- The server
  virtual void tick(Now now) = 0;
  // Called after each batch of transactions. True: it may have submitted more requests.
  virtual bool work(Now now) = 0;
  virtual void shut_down(Now now) = 0;
  // It holds no request that it has yet to submit.
  virtual bool is_idle() const = 0;
  // It serves readers although the server has no leader.
  virtual bool is_read_only() const = 0;
  // Adds its clients, watches and counters.
  virtual void describe(ServerStatus& status) const = 0;

 protected:
  ~SessionFrontEnd() = default;
};

class SessionHost {
 public:
  // Call it once, before the replica's first tick() and take_ready(). Transactions trigger `watches`.
  virtual void attach(SessionFrontEnd& front_end, znode::Watches& watches, znode::WatchSink& events) = 0;

  // These stay valid as long as the replica.
  virtual const HostSettings& settings() const = 0;
  virtual const znode::State& state() const = 0;
  virtual const ServerState& server() const = 0;
  virtual Activity& activity() = 0;
  virtual history::Recorder* recorder() = 0;              // null without a change history
  virtual std::vector<AuditRecord>* audit_records() = 0;  // null without an audit log

  // --- Requests. Requires: server().has_leader.
  // Not ok: a learner must not forward the write, because it is malformed or its leader does not know it.
  virtual ErrorCode refusal(client::OpCode type, std::string_view body) const = 0;
  // A sync ends with synced(), and is repeated after a failover.
  virtual void submit(uint64_t tag, Request request, Now now) = 0;
  // The pending writes of `session` get this tag. Returns their number.
  virtual size_t adopt(SessionId session, uint64_t tag) = 0;

  // --- Requests, in any state
  // Backpressure: whether a client may submit a write with which it has `client_bytes` in flight.
  virtual bool has_room(size_t client_bytes) const = 0;
  // No hook mentions the pending requests any more, and none is resubmitted.
  virtual void forget_requests() = 0;
  // As FrontEndHost::start_read_round().
  virtual uint64_t start_read_round() = 0;

  // --- Sessions. Requires: server().has_leader. A learner knows no session's state, and reports success.
  // session_expired: it has ended or is ending. session_moved: another server serves it. `touches`: restarts
  // its timer.
  virtual ErrorCode check_session(SessionId session, int32_t timeout_ms, bool touches, Now now) = 0;
  // False: the session has ended or is ending.
  virtual bool touch_session(SessionId session, int32_t timeout_ms, Now now) = 0;
  // Moves the session to this server, and returns whether it is alive. Nothing: session_resumed() follows,
  // unless the role ends. If `timeout_ms` differs from the logged one, the leader logs it before it answers
  // the session's next sync.
  virtual std::optional<bool> resume_session(uint64_t tag, SessionId session, int32_t timeout_ms,
                                             Now now) = 0;
  // Asks the leader to confirm that it has processed the reported touches.
  virtual void confirm_touches(Now now) = 0;

  // --- The ensemble
  // Null unless this server leads.
  virtual const SessionTracker* session_timers() const = 0;
  // When a quorum last confirmed the current or the last leader. Nothing: no other server can lead, or the
  // leader does not say.
  virtual std::optional<Instant> backed_at() const = 0;
  // The end of this server's log, including entries that are neither durable nor committed.
  virtual Zxid last_proposed() const = 0;
  // Prepares the tree for reads without a leader. False: the server has found a leader and is synchronizing.
  [[nodiscard]] virtual bool begin_read_only() = 0;

  // --- Maintenance
  // A server that is leaving does not count as available, and is the last choice for a leader.
  virtual void set_leaving(bool is_leaving) = 0;
  // Exact on a leader. Another server may count a machine that has vanished.
  virtual Remainder remainder() const = 0;
  // Sets ServerState::is_drained.
  virtual void set_drained(bool is_drained) = 0;
  // Transfers the leadership if another server can lead.
  virtual void hand_over() = 0;

 protected:
  ~SessionHost() = default;
};

}  // namespace paddock::replica
