#include "server/replica/session_link.h"

#include <string>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/client/keeper.h"
#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "server/replica/tick_pace.h"
#include "znode/writes/loggable.h"

namespace paddock::replica {

SessionLink::SessionLink(const ReplicaOptions& options, const Parts& parts)
    : settings_{.tick_ms = options.tick_ms,
                .tick_pace_ms = tick_pace_ms(options.tick_ms, options.container_check_interval_ms),
                .beat_ms = options.engine.heartbeat_interval_ms(),
                .sync_limit_ms = int64_t{options.engine.tick_ms} * options.engine.sync_limit_ticks,
                .standalone = options.standalone,
                .local_sessions = options.local_sessions,
                .read_only_mode = options.read_only_mode},
      parts_(parts) {}

void SessionLink::attach(SessionFrontEnd& front_end, znode::Watches& watches, znode::WatchSink& events) {
  PADDOCK_CHECK(!is_attached(), "a replica has one session front end");
  front_end_ = &front_end;
  watches_ = &watches;
  events_ = &events;
}

ErrorCode SessionLink::refusal(client::OpCode type, std::string_view body) const {
  if (type == client::keeper::kExtendedMulti)
    return parts_.server.has_extended_multi ? ErrorCode::ok : ErrorCode::unimplemented;
  return parts_.server.is_leader ? ErrorCode::ok : znode::check_loggable(type, body);
}

void SessionLink::submit(uint64_t tag, Request request, Now now) {
  const OnFailover policy =
      request.type == client::OpCode::sync ? OnFailover::repeat : OnFailover::resubmit_in_order;
  parts_.pending.send({front_end_, tag}, std::move(request), policy, now);
}

ErrorCode SessionLink::check_session(SessionId session, int32_t timeout_ms, bool touches, Now now) {
  if (parts_.server.is_leader) {
    SessionTracker& sessions = parts_.leader.sessions();
    return touches ? sessions.admit(session, kOwnClients, timeout_ms, now)
                   : sessions.check(session, kOwnClients);
  }
  if (touches) parts_.learner.touch(session, timeout_ms);
  return ErrorCode::ok;
}

bool SessionLink::touch_session(SessionId session, int32_t timeout_ms, Now now) {
  if (parts_.server.is_leader) return parts_.leader.sessions().touch(session, timeout_ms, now);
  parts_.learner.touch(session, timeout_ms);
  return true;
}

std::optional<bool> SessionLink::resume_session(uint64_t tag, SessionId session, int32_t timeout_ms,
                                                Now now) {
  if (!parts_.server.is_leader) {
    parts_.learner.revalidate(tag, session, timeout_ms);
    return std::nullopt;
  }
  return parts_.leader.timeouts().resume(session, kOwnClients, timeout_ms, now);
}

// The sync follows the report on the same link. If the leader was already expiring a session, the
// closeSession precedes the sync's response.
void SessionLink::confirm_touches(Now now) {
  static const std::string root = jute::encoded(client::PathRecord{"/"});
  parts_.pending.send({this, 0}, {SessionId{}, Xid{}, client::OpCode::sync, root}, OnFailover::drop, now);
}

bool SessionLink::begin_read_only() {
  if (parts_.engine.status().role() != zab::Role::looking) return false;
  // The tree of a server that has lost its data is empty, and no earlier state of the ensemble.
  if (parts_.engine.status().log_summary().state == zab::LogSummary::State::damaged) return false;
  parts_.machine.settle_children();
  return true;
}

Remainder SessionLink::remainder() const {
  const zab::RemainingQuorum known = parts_.engine.status().remaining_quorum();
  Remainder remainder{known.has_quorum, {}, known.is_pending};
  for (const ServerId id : known.away) remainder.away.push_back(id.value);
  return remainder;
}

}  // namespace paddock::replica
