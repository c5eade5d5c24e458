#include "server/replica/roles/leader_service.h"

#include <string>
#include <vector>

#include "protocol/client/records.h"
#include "protocol/jute/codec.h"

namespace paddock::replica {

using client::OpCode;

LeaderService::LeaderService(ReplicaState& replica)
    : replica_(replica),
      sessions_(replica.options.tick_ms),
      ended_(int64_t{2} * replica.options.engine.sync_limit_ticks * replica.options.engine.tick_ms),
      writes_(replica.engine, sessions_, *replica.state, replica.remarks, replica.front_ends),
      learners_(replica.engine, sessions_, reports_, writes_, ended_, replica.options),
      expiry_(sessions_, reports_, writes_, replica.options.tick_ms),
      reaper_(replica.options.container_check_interval_ms, replica.options.container_max_per_minute) {
  if (replica.options.keeps_clients()) writes_.keep_requests();
  if (!replica.options.standalone)
    writes_.set_window(2 * replica.options.write_window_bytes, replica.counters.writes_delayed);
}

void LeaderService::start(Now now) {
  replica_.state->for_each_session([&](SessionId session, int32_t timeout_ms) {
    if (session == kRestoring) return writes_.inherit_restore();
    sessions_.track(session, timeout_ms, now);
  });
  expiry_.start(now.monotonic);
  reaper_.start(now.monotonic);
}

void LeaderService::stop() {
  writes_.reset();
  learners_.reset();
  sessions_.clear();
  reports_.clear();
  ended_.clear();
  expiry_.stop();
}

void LeaderService::tick(Now now) {
  writes_.resume(now);
  expiry_.tick(now);
  ended_.tick(now.monotonic);
  reports_.tick(now.monotonic);
  reap(now);
}

void LeaderService::reap(Now now) {
  if (!writes_.may_propose()) return;
  const size_t batch = reaper_.due(now.monotonic);
  if (batch == 0) return;
  const std::vector<std::string> paths = replica_.state->reapable(now.wall, batch);
  for (const std::string& path : paths) {
    const std::string body = jute::encoded(client::PathRecord{path});
    Submission removal;
    removal.type = OpCode::delete_container;
    removal.body = body;
    writes_.submit(removal, now);
  }
  reaper_.looked(now.monotonic, paths.size());
}

WritePipeline::Sync LeaderService::synced(uint64_t id, Now now) {
  WritePipeline::Sync sync = writes_.synced(id);
  if (sync.from == kOwnClients) return sync;
  if (sync.from == SessionOwner{}) {
    for (const SessionId session : expiry_.confirmed(now)) replica_.note_expired(session);
  } else {
    learners_.synced(sync.from, std::move(sync.answer), now);
  }
  return {};
}

ErrorCode LeaderService::admit(const ClientConnection& connection, Now now) {
  if (connection.is_stale) return sessions_.check(connection.session, kOwnClients);
  return sessions_.admit(connection.session, kOwnClients, connection.timeout_ms, now);
}

bool LeaderService::touch(const ClientConnection& connection, Now now) {
  return sessions_.touch(connection.session, connection.timeout_ms, now);
}

ClientService::Resumed LeaderService::resume(const ClientConnection& connection, Now now) {
  if (!touch(connection, now)) return Resumed::no;
  sessions_.set_owner(connection.session, kOwnClients);
  return Resumed::yes;
}

ConnectionId LeaderService::applied(const txn::TxnHeader& header) {
  if (header.type == static_cast<int32_t>(OpCode::close_session)) {
    const SessionId session{header.session_id};
    if (session == kRestoring) writes_.restore_ended();
    sessions_.forget(session);
    reports_.forget(session);
    if (replica_.options.local_sessions) ended_.add(session);
  }
  return writes_.applied(Zxid{header.zxid});
}

size_t LeaderService::adopt(SessionId session, ConnectionId connection) {
  return writes_.adopt(session, connection);
}

}  // namespace paddock::replica
