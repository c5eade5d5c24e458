#include "server/replica/leader/leader_role.h"

#include <algorithm>
#include <utility>

#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "server/replica/api/session_ids.h"

namespace paddock::replica {

using client::OpCode;

namespace {

// Without extendedTypesEnabled, or emulate353TTLNodes for 3.5.3's mark, a TTL node looks like an ephemeral
// one. A session id has its server's clock in the bits between the mark and the TTL.
bool may_be_ttl_mark(int64_t owner) {
  const uint64_t mark = static_cast<uint64_t>(owner) & ~client::kTtlMask;
  return mark == client::kTtlMark || mark == static_cast<uint64_t>(client::kContainerOwner);
}

}  // namespace

LeaderRole::LeaderRole(const LeaderOptions& options, zab::Engine& engine, const znode::State& state,
                       Planner& planner)
    : state_(state),
      has_local_sessions_(options.local_sessions),
      sessions_(options.tick_ms),
      ended_(2 * options.sync_limit_ms),
      writes_(engine, sessions_, state, planner, options.window_bytes, options.counts_copies),
      timeouts_(sessions_, reports_, writes_),
      learners_(engine, sessions_, reports_, timeouts_, writes_, ended_, options),
      expiry_(sessions_, reports_, writes_, options.tick_ms),
      reaper_(options.container_check_interval_ms, options.container_max_per_minute) {}

void LeaderRole::start(Now now) {
  state_.for_each_session([&](SessionId session, int32_t timeout_ms) {
    if (session == kRestoring) return writes_.inherit_restore();
    sessions_.grant(session, timeout_ms, now);
  });
  expiry_.start(now.monotonic);
  reaper_.start(now.monotonic);
  reap_cursor_ = 0;
  close_missing_sessions(now);
}

// Imported data can hold such nodes. An Apache leader deletes them only from its own tree, without a
// transaction. A forgotten setting must not delete TTL nodes, and no transaction deletes a node with
// children.
void LeaderRole::close_missing_sessions(Now now) {
  const znode::Tree& tree = state_.tree();
  const auto has_children = [&](znode::NodeIndex node) { return tree.child_count(node) > 0; };
  std::vector<int64_t> owners = tree.ephemeral_owners();
  std::erase_if(owners, [&](int64_t owner) {
    return state_.has_session(SessionId{owner}) || may_be_ttl_mark(owner) ||
           std::ranges::any_of(tree.ephemerals_of(owner), has_children);
  });
  std::ranges::sort(owners);
  for (const int64_t owner : owners) writes_.submit({{SessionId{owner}, Xid{}, OpCode::close_session}}, now);
}

void LeaderRole::stop() {
  writes_.reset();
  learners_.reset();
  sessions_.clear();
  reports_.clear();
  timeouts_.clear();
  ended_.clear();
  expiry_.stop();
}

void LeaderRole::tick(Now now) {
  writes_.resume(now);
  expiry_.tick(now);
  ended_.tick(now.monotonic);
  reports_.tick(now.monotonic);
  reap(now);
}

void LeaderRole::reap(Now now) {
  constexpr size_t kNodesPerSearch = 50'000;
  if (!writes_.may_propose()) return;
  const size_t batch = reaper_.due(now.monotonic);
  if (batch == 0) return;
  const std::vector<std::string> paths = state_.reapable(now.wall, batch, kNodesPerSearch, reap_cursor_);
  for (const std::string& path : paths) {
    const std::string body = jute::encoded(client::PathRecord{path});
    writes_.submit({{SessionId{}, Xid{}, OpCode::delete_container, body}}, now);
  }
  if (reap_cursor_ != 0) return reaper_.paused(now.monotonic, paths.size());
  reaper_.looked(now.monotonic, paths.size());
}

Bytes LeaderRole::send(const Request& request, Now now) {
  if (request.type == OpCode::sync) timeouts_.confirm(request.session, kOwnClients, now);
  writes_.submit({request, kOwnClients}, now);
  return {};
}

void LeaderRole::applied(const txn::TxnHeader& header) {
  const auto type = static_cast<OpCode>(header.type);
  const SessionId session{header.session_id};
  if (is_timeout_change(type, Xid{header.cxid})) {
    sessions_.count_timeout_changes(session, -1);
    learners_.answer_revalidations(session);
  } else if (type == OpCode::close_session) {
    if (session == kRestoring) writes_.restore_ended();
    sessions_.forget(session);
    reports_.forget(session);
    timeouts_.forget(session);
    learners_.answer_revalidations(session);
    if (has_local_sessions_) ended_.add(session);
  }
  writes_.applied(Zxid{header.zxid});
}

LeaderRole::Synced LeaderRole::synced(uint64_t id, Now now) {
  WritePipeline::Sync sync = writes_.synced(id);
  if (sync.from == kOwnClients) return {std::move(sync.answer), {}};
  if (sync.from == SessionOwner{}) return {std::nullopt, expiry_.confirmed(now)};
  learners_.synced(sync.from, std::move(sync.answer), now);
  return {};
}

}  // namespace paddock::replica
