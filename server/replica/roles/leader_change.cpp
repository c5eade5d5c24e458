#include "server/replica/roles/leader_change.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/replica/requests/read_rounds.h"
#include "server/replica/sessions/session_claim.h"
#include "server/replica/tick_pace.h"

namespace paddock::replica {

using client::OpCode;

namespace {

constexpr const char* kSessionMoved = "the session has ended or has moved to another server";

bool is_held(const ClientConnection& connection) {
  return connection.stage == ClientConnection::Stage::joining ||
         connection.stage == ClientConnection::Stage::established;
}

bool begins_or_ends_session(OpCode type) {
  return type == OpCode::create_session || type == OpCode::close_session;
}

// Read rounds and front ends repeat their own requests.
bool is_client_write(const Submission& write) {
  if (write.connection == ConnectionId{}) return begins_or_ends_session(write.type);
  return write.connection != kReadRound;
}

Instant next_tick(const ReplicaOptions& options, Now now) {
  return now.monotonic.plus_ms(tick_pace_ms(options.tick_ms, options.container_check_interval_ms));
}

}  // namespace

// --- Waiting

void LeaderChange::begin(bool is_transfer, Now now) {
  began_ = next_deadline_ = now.monotonic;
  backed_at_ = replica_.engine.backed_at();
  is_transfer_ = is_transfer;
  for (Unfinished& write : replica_.service->take_unfinished()) {
    if (!is_client_write(write.submission)) continue;
    moved_.emplace(write.submission.session, false);
    writes_.push_back(std::move(write));
  }
  replica_.clients.for_each([this](ClientConnection& connection) {
    if (!is_held(connection)) return;
    ++replica_.counters.failover.connections_held;
    // The next leader does not know which server owns the session, so it would accept this connection.
    if (connection.may_have_moved) close(connection, kSessionMoved);
  });
  tick(now);
}

ConnectionId LeaderChange::applied(const txn::TxnHeader& header) {
  if (!in_progress()) return {};
  // A leader proposes the writes of one server in order. In a later epoch, an equal cxid proves nothing: some
  // clients restart their xids on every connection.
  const bool is_own = !writes_.empty() && Zxid{header.zxid}.epoch() <= last_.epoch &&
                      is_transaction_of(writes_.front().submission, header);
  if (is_own) {
    const Submission write = std::move(writes_.front().submission);
    writes_.pop_front();
    if (connection_of(write) != nullptr) ++replica_.counters.failover.writes_answered;
    return write.connection;
  }
  const SessionId session{header.session_id};
  if (const auto pending = moved_.find(session); pending != moved_.end()) pending->second = true;
  if (ClientConnection* const connection = replica_.clients.serving(session))
    close(*connection, kSessionMoved);
  return {};
}

void LeaderChange::tick(Now now) {
  if (in_progress()) close_overdue(next_tick(replica_.options, now));
}

bool LeaderChange::has_timed_out(Now now) const {
  return began_ && next_tick(replica_.options, now) > began_->plus_ms(kElectionMs);
}

void LeaderChange::close_overdue(Instant at) {
  if (at < next_deadline_) return;
  next_deadline_ = began_->plus_ms(kElectionMs);
  replica_.clients.for_each([&](ClientConnection& connection) {
    if (!is_held(connection)) return;
    const Deadline deadline = deadline_of(connection);
    if (at > deadline.at) return close(connection, deadline.reason);
    next_deadline_ = std::min(next_deadline_, deadline.at);
  });
}

// The second limit applies to a server that was paused or cut off before its role ended. After a full timeout
// without confirmation, another leader may have expired the session.
LeaderChange::Deadline LeaderChange::deadline_of(const ClientConnection& connection) const {
  const int64_t third_ms = connection.timeout_ms / 3;
  const Instant end = began_->plus_ms(std::min(kElectionMs, third_ms));
  if (backed_at_ && backed_at_->plus_ms(2 * third_ms) < end) {
    return {backed_at_->plus_ms(2 * third_ms),
            "no quorum has confirmed the old leader for two thirds of the session timeout"};
  }
  return {end, third_ms < kElectionMs ? "the election has taken a third of the session timeout" : kNoLeader};
}

void LeaderChange::close(ClientConnection& connection, const char* reason) {
  ++replica_.counters.failover.connections_closed;
  replica_.clients.close(connection);
  for (Remark& remark : replica_.remarks) {
    auto* const closed = std::get_if<FailoverClosed>(&remark);
    if (closed == nullptr || closed->reason != reason) continue;
    ++closed->connections;
    return;
  }
  replica_.remarks.emplace_back(FailoverClosed{reason, 1});
}

void LeaderChange::abort(const char* reason) {
  if (!std::exchange(began_, std::nullopt)) return;
  replica_.clients.for_each([&](ClientConnection& connection) {
    if (is_held(connection)) close(connection, reason);
  });
  if (replica_.audit) replica_.audit->forget();
  writes_.clear();
  moved_.clear();
}

// --- The next role

bool LeaderChange::finish(const zab::Serving& serving, Now now) {
  const bool leads = serving.role == zab::Role::leading;
  const Leadership next{leads ? replica_.options.engine.self : serving.leader, serving.epoch_start.epoch(),
                        serving.syncs_are_proof};
  const bool log_is_final = is_log_final(next);
  const bool is_same_epoch = next.epoch <= last_.epoch;
  const bool loses_proofs = last_.syncs_are_proof && !next.syncs_are_proof;
  last_ = next;
  if (!in_progress()) return log_is_final;
  // Apache ZooKeeper's leader, and any leader behind an observer master, still attributes the sessions to the
  // link that was lost. It would reject their next writes.
  if (!log_is_final && is_same_epoch && !serving.syncs_are_proof) {
    abort("this server has rejoined a leader that does not transfer sessions to a new link");
    return false;
  }
  close_overdue(now.monotonic);
  if (loses_proofs) close_linearizable_readers();
  began_.reset();
  resubmit_writes(log_is_final, now);
  resume_connections(now);
  return log_is_final;
}

// The C++ client learns once per connection that a sync makes a read linearizable. If that stops being true,
// it has to repeat a read, and would set the read's watch twice.
void LeaderChange::close_linearizable_readers() {
  replica_.clients.for_each([this](ClientConnection& connection) {
    if (is_held(connection) && connection.asks_for_proofs)
      close(connection, "syncs no longer make reads linearizable under the new leader");
  });
}

// A new epoch is not enough: the same leader can start one without an election, and keeps its queued requests
// (rule "next epoch in place").
bool LeaderChange::is_log_final(const Leadership& next) const {
  if (is_transfer_) return true;
  if (next.epoch <= last_.epoch) return false;
  if (last_.leader == replica_.options.engine.self || next.leader == replica_.options.engine.self)
    return true;
  return last_.leader.value >= 0 && next.leader.value >= 0 && next.leader != last_.leader;
}

// A claim and the upgrade of a local session have no connection of their own, but the session's later
// requests depend on them.
ClientConnection* LeaderChange::connection_of(const Submission& write) {
  const bool is_upgrade = write.connection == ConnectionId{} && write.type == OpCode::create_session;
  ClientConnection* const connection = is_upgrade || write.connection == kSessionClaim
                                           ? replica_.clients.serving(write.session)
                                           : replica_.clients.find(write.connection);
  return connection != nullptr && is_held(*connection) ? connection : nullptr;
}

const char* LeaderChange::why_not_resubmitted(const Unfinished& write,
                                              const ClientConnection& connection) const {
  if (write.submission.session_check == ErrorCode::session_moved) return kSessionMoved;
  // The write came on an earlier connection, and the session may have used another server in between.
  const auto& waiting = connection.waiting;
  if (!waiting.empty() && waiting.front().kind == WaitingRequest::Kind::unanswered)
    return "a write of an earlier connection of the session was in flight";
  // A leader accepts some malformed requests from its own clients that a learner must not forward.
  const bool is_valid = replica_.service->refusal(write.submission.type, write.body) == ErrorCode::ok;
  return is_valid ? nullptr : "a malformed write was in flight";
}

void LeaderChange::resubmit_writes(bool log_is_final, Now now) {
  for (const Unfinished& write : writes_) {
    ClientConnection* const connection = connection_of(write.submission);
    if (connection == nullptr) continue;
    const char* const reason = log_is_final ? why_not_resubmitted(write, *connection)
                                            : "the leader may be the same, and may still hold a write";
    if (reason != nullptr) close(*connection, reason);
  }
  for (Unfinished& write : std::exchange(writes_, {})) {
    const Submission& submission = write.submission;
    ClientConnection* const connection = connection_of(submission);
    // Clients often disconnect right after they send closeSession. Their ephemeral nodes should not have to
    // wait for the session timeout.
    const bool is_wanted_close = submission.type == OpCode::close_session && log_is_final &&
                                 !moved_.at(submission.session) &&
                                 replica_.state->has_session(submission.session);
    if (connection != nullptr || is_wanted_close) {
      resubmit(write, connection, now);
    } else if (replica_.audit) {
      replica_.audit->forget(submission.session);
    }
  }
  moved_.clear();
}

void LeaderChange::resubmit(Unfinished& write, ClientConnection* connection, Now now) {
  Submission& submission = write.submission;
  submission.body = write.body;
  if (connection == nullptr) submission.connection = {};
  const bool is_local = submission.session_check == ErrorCode::ephemeral_on_local_session;
  if (connection != nullptr && !is_local && !begins_or_ends_session(submission.type))
    submission.session_check = replica_.service->admit(*connection, now);
  ++replica_.counters.failover.writes_resubmitted;
  replica_.service->submit(submission, now);
}

void LeaderChange::resume_connections(Now now) {
  std::vector<ConnectionId> held;
  replica_.clients.for_each([&](const ClientConnection& connection) {
    if (is_held(connection)) held.push_back(connection.id);
  });
  for (const ConnectionId id : held) {
    ClientConnection& connection = *replica_.clients.find(id);
    if (connection.stage == ClientConnection::Stage::joining) {
      if (connection.waiting.empty()) handshake_.ask_for_session(connection, now);
      continue;
    }
    if (connection.syncs > 0) resubmit_syncs(connection, now);
  }
}

void LeaderChange::resubmit_syncs(ClientConnection& connection, Now now) {
  for (const WaitingRequest& request : connection.waiting) {
    if (request.kind != WaitingRequest::Kind::sync) continue;
    const Asked& asked = request.asked;
    replica_.service->submit(
        {connection.id, connection.session, asked.xid, asked.type, request.body, connection.identities}, now);
  }
}

}  // namespace paddock::replica
