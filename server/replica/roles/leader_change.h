// LeaderChange: keeps this server's clients connected from the end of one role to the start of the next,
// whether the leader failed or transferred its leadership (rules "writes in flight", "moved sessions" and
// "bounded wait"). The server reads no requests meanwhile.
//
// Owner: Sequence. One thread.
//
// Invariants
// 1. A pending write is answered from its transaction, or resubmitted, or its connection is closed.
// 2. A write is resubmitted only after the old leader's final log has been applied without it.
// 3. The writes of a connection are resubmitted in their original order, and either all or none of them.
// 4. A connection does not survive a leader change if another server has written for its session.
// 5. A connection waits at most kElectionMs, and at most a third of its session timeout.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <unordered_map>

#include "protocol/txn/txn.h"
#include "server/replica/clients/connect_handshake.h"
#include "server/replica/replica_state.h"
#include "server/replica/requests/unfinished.h"
#include "server/zab/ready.h"

namespace paddock::replica {

class LeaderChange {
 public:
  static constexpr const char* kNoLeader = "this server has found no leader within 2 s";

  // Both must outlive this object.
  LeaderChange(ReplicaState& replica, ConnectHandshake& handshake)
      : replica_(replica), handshake_(handshake) {}

  // Takes the pending writes from the current service, which the caller stops next. `is_transfer`: the leader
  // has transferred its leadership, and will not propose any of them.
  void begin(bool is_transfer, Now now);
  bool in_progress() const { return began_.has_value(); }

  // Replaces ClientService::applied() while there is no service. Returns the connection that waits for the
  // transaction, if any.
  ConnectionId applied(const txn::TxnHeader& header);

  // Closes the connections whose limit comes before the next tick.
  void tick(Now now);
  // The limit for all connections comes before the next tick.
  bool has_timed_out(Now now) const;

  // Called for every Serving, also if no change is in progress. Returns true if the leader is known to have
  // taken office since this server last served. Requires: the new service is in use.
  bool finish(const zab::Serving& serving, Now now);
  // Closes the waiting connections and forgets their writes. `reason` is for the log, and of static storage.
  void abort(const char* reason);

 private:
  struct Leadership {
    ServerId leader{-1};  // -1: not known
    uint32_t epoch = 0;
    bool syncs_are_proof = false;
  };
  struct Deadline {
    Instant at;
    const char* reason;
  };

  bool is_log_final(const Leadership& next) const;
  void close_linearizable_readers();
  void close_overdue(Instant at);
  Deadline deadline_of(const ClientConnection& connection) const;
  void close(ClientConnection& connection, const char* reason);
  ClientConnection* connection_of(const Submission& write);
  // Null if the write may be resubmitted.
  const char* why_not_resubmitted(const Unfinished& write, const ClientConnection& connection) const;
  void resubmit_writes(bool log_is_final, Now now);
  void resubmit(Unfinished& write, ClientConnection* connection, Now now);
  void resume_connections(Now now);
  void resubmit_syncs(ClientConnection& connection, Now now);

  ReplicaState& replica_;
  ConnectHandshake& handshake_;
  Leadership last_;  // under which this server serves, or served last
  // Of the change in progress
  std::optional<Instant> began_;
  std::optional<Instant> backed_at_;  // the last confirmation of the old leader by a quorum
  Instant next_deadline_;             // no connection is overdue before this time
  bool is_transfer_ = false;
  std::deque<Unfinished> writes_;  // in the order of submission
  // For each session in `writes_`: whether another server has written for it since the change began.
  std::unordered_map<SessionId, bool> moved_;
};

}  // namespace paddock::replica
