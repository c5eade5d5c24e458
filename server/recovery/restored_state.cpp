#include "server/recovery/restored_state.h"

#include <set>
#include <string>
#include <vector>

#include "server/recovery/lone_epoch.h"
#include "server/store/directory/seeding.h"
#include "server/store/directory/survey.h"
#include "znode/nodes/tree_walk.h"

namespace paddock::recovery {
namespace {

using client::OpCode;

constexpr uint32_t kMaxRestoredEpoch = 1 << 30;

// Each change is a transaction after state.last_applied().
void end_sessions(znode::State& state, WallTime now) {
  const auto apply = [&](SessionId session, OpCode type, const txn::TxnBody& body) {
    const Zxid zxid = state.last_applied().next();
    state.apply({{session.value, 0, zxid.value, now.ms, static_cast<int32_t>(type)}, body, {}});
  };
  std::set<SessionId> sessions;
  state.for_each_session([&](SessionId session, int32_t /*timeout_ms*/) { sessions.insert(session); });
  // A snapshot of Apache ZooKeeper can have an ephemeral node without its session.
  const znode::Tree& tree = state.tree();
  const znode::OwnerRules old_ttl_nodes(true, true);
  std::vector<std::string> ephemerals;
  znode::for_each_below(tree, znode::kRoot, [&](znode::NodeIndex node) {
    const int64_t owner = tree.owner(node);
    const bool is_ephemeral = tree.kind(node) == znode::NodeKind::ephemeral &&
                              znode::kind_of_owner(owner, old_ttl_nodes) == znode::NodeKind::ephemeral;
    if (is_ephemeral || (owner != 0 && sessions.contains(SessionId{owner})))
      ephemerals.push_back(tree.path(node));
  });
  for (const std::string& path : ephemerals) apply({}, OpCode::remove, txn::DeleteTxn{path});
  for (const SessionId session : sessions) apply(session, OpCode::close_session, txn::CloseSessionTxn{});
}

}  // namespace

Result<std::optional<int64_t>> prepare_restore(znode::State& state, const SeenByClients& seen,
                                               const etcd::RevisionBump& bump, WallTime now) {
  if (seen.zxid.epoch() > kMaxRestoredEpoch)
    return make_fault("The backup names epoch {}, which no ensemble reaches", seen.zxid.epoch());
  auto header = etcd::recovered_header(state, seen.revision, bump);
  if (!header) return header.fault();
  state.advance_to(Zxid::of(seen.zxid.epoch() + epochs_to_skip(bump.age_ms), 1));
  end_sessions(state, now);
  state.set_config_node("", 0, now);
  if (!*header) return std::optional<int64_t>();
  (*header)->client_urls.clear();
  (*header)->alarms.clear();
  const std::string bytes = header_txn(state, **header, state.last_applied().next(), now);
  state.apply(*txn::decode_txn(bytes));
  return std::optional((*header)->revision_floor);
}

Status seed_server(const Context& context, const store::DataDirs& place, const znode::State& state,
                   bool is_isolated) {
  return store::seed_directories(context.env, store::resolve_dirs(place.data_dir, place.log_dir), state,
                                 lone_lineage({}, {state.last_applied().epoch(), context.token, Zxid{}}),
                                 context.wal, is_isolated);
}

}  // namespace paddock::recovery
