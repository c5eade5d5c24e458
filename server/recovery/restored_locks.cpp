#include "server/recovery/restored_locks.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/paths.h"
#include "protocol/services/consul_locks.h"
#include "znode/nodes/tree_walk.h"

namespace paddock::recovery {
namespace {

using znode::kNoNode;
using znode::NodeIndex;

class BackupEditor {
 public:
  BackupEditor(znode::State& state, WallTime now) : state_(state), now_(now) {}

  // Requires: the node exists.
  void set(std::string_view path, std::string_view data) {
    const NodeIndex node = state_.tree().find(path);
    if (state_.tree().data(node).view() == data) return;
    apply(client::OpCode::set_data, txn::SetDataTxn{path, data, state_.tree().persisted(node).version});
  }

  // Does nothing if the node exists.
  void create(std::string_view path, std::string_view data, const znode::AclView& acl) {
    if (state_.tree().find(path) == kNoNode)
      apply(client::OpCode::create, txn::CreateTxn{path, data, acl, false, -1});
  }

  void remove(std::string_view path) { apply(client::OpCode::remove, txn::DeleteTxn{path}); }

  // Missing ancestors get their ACLs from `source`, and `parent_data` if they have data there.
  void copy(const znode::State& source, const std::string& path, std::string_view parent_data = "") {
    const znode::Tree& tree = source.tree();
    for (size_t end = 0; end != std::string::npos;) {
      end = path.find('/', end + 1);
      const std::string_view part = std::string_view(path).substr(0, end);
      const NodeIndex node = tree.find(part);
      create(part, tree.data(node).size() > 0 ? parent_data : "", source.acls().list(tree.acl(node)));
    }
    set(path, tree.data(tree.find(path)).view());
  }

 private:
  void apply(client::OpCode type, const txn::TxnBody& body) {
    state_.apply({{0, 0, state_.last_applied().next().value, now_.ms, static_cast<int32_t>(type)}, body, {}});
  }

  znode::State& state_;
  const WallTime now_;
};

// The persistent nodes below `top` whose data passes the test, a parent before its children.
std::vector<std::string> paths_below(const znode::Tree& tree, const std::string& top,
                                     bool (*is_wanted)(std::string_view data) = nullptr) {
  std::vector<std::string> paths;
  const NodeIndex start = tree.find(top);
  if (start == kNoNode) return paths;
  znode::for_each_below(tree, start, [&](NodeIndex node) {
    if (node != start && tree.owner(node) == 0 && (is_wanted == nullptr || is_wanted(tree.data(node).view())))
      paths.push_back(tree.path(node));
  });
  return paths;
}

std::string_view data_at(const znode::State& state, std::string_view path) {
  return state.tree().data(state.tree().find(path)).view();
}

// A lock delay outlasts the last session.
bool has_lock_delays(const znode::Tree& tree, NodeIndex node) {
  if (tree.name(node) != "delays") return false;
  const std::string base = tree.path(tree.parent(node));
  return tree.find(base + "/kv") != kNoNode && tree.find(base + "/sessions") != kNoNode &&
         tree.find(base + "/receipts") != kNoNode;
}

// The base paths of the agents that have sessions or lock delays.
void find_consul_bases(const znode::Tree& tree, std::set<std::string>& bases) {
  znode::for_each_below(tree, znode::kRoot, [&](NodeIndex node) {
    if (tree.child_count(node) == 0) return;
    if (has_lock_delays(tree, node)) bases.insert(tree.path(tree.parent(node)));
    if (tree.name(node) != "sessions") return;
    for (NodeIndex child = tree.first_child(node); child != kNoNode; child = tree.next_sibling(child)) {
      if (!consul_locks::is_session(tree.data(child).view())) continue;
      bases.insert(tree.path(tree.parent(node)));
      return;
    }
  });
}

void keep_live_sessions(znode::State& backup, const znode::State& live, const std::string& base,
                        WallTime now) {
  BackupEditor editor(backup, now);
  const std::string sessions = base + "/sessions";
  const auto is_live = [&](std::string_view path) { return live.tree().find(path) != kNoNode; };
  // A live session may have released the keys that it held in the backup.
  for (const std::string& key : paths_below(backup.tree(), base + "/kv", consul_locks::is_held)) {
    const std::string_view data = data_at(backup, key);
    if (is_live(fmt::format("{}/{}", sessions, consul_locks::holder_of(data))))
      editor.set(key, consul_locks::released(data));
  }
  for (const std::string& hold : paths_below(backup.tree(), sessions)) {
    if (parent_path(hold) != sessions && is_live(parent_path(hold))) editor.remove(hold);
  }
  for (const std::string_view directory : consul_locks::kStateDirectories) {
    for (const std::string& path : paths_below(live.tree(), fmt::format("{}/{}", base, directory)))
      editor.copy(live, path);
  }
  for (const std::string& key : paths_below(live.tree(), base + "/kv", consul_locks::is_held))
    editor.copy(live, key, consul_locks::kDirectoryData);
}

void finalize_leases(znode::State& backup, const etcd::Header& header, WallTime now) {
  for (const std::string& path : paths_below(backup.tree(), etcd::Paths(header.generation).leases()))
    BackupEditor(backup, now).set(path, etcd::finalized_lease(data_at(backup, path), header.lease_clock_ms));
}

}  // namespace

void keep_etcd_locks(znode::State& backup, const etcd::BackupPuts& puts, const znode::State& live,
                     const etcd::HeldKeys* held, WallTime now) {
  const bool has_root = backup.tree().find(znode::kReservedRoot) != kNoNode;
  const std::optional<etcd::Header> header = etcd::read_header(has_root ? backup : live);
  if (!header) return;
  finalize_leases(backup, *header, now);
  if (held == nullptr) return;
  const int64_t revision = std::max(etcd::current_revision(backup), etcd::current_revision(live)) + 1;
  const auto nodes = held->nodes(puts, *header, revision);
  if (nodes.empty()) return;
  BackupEditor editor(backup, now);
  editor.create(znode::kReservedRoot, etcd::encode_header(*header), znode::reserved_acl());
  const etcd::Paths paths(header->generation);
  for (const std::string& directory : {paths.generation(), paths.log(), paths.leases()})
    editor.create(directory, "", znode::reserved_acl());
  for (const auto& [path, data] : nodes) {
    editor.create(path, data, znode::reserved_acl());
    editor.set(path, data);
  }
}

void keep_consul_locks(znode::State& backup, const znode::State* live, WallTime now) {
  std::set<std::string> bases;
  find_consul_bases(backup.tree(), bases);
  if (live != nullptr) find_consul_bases(live->tree(), bases);
  for (const std::string& base : bases) {
    for (const std::string& path : paths_below(backup.tree(), base + "/sessions", consul_locks::is_session))
      BackupEditor(backup, now).set(path, consul_locks::ended(data_at(backup, path)));
    if (live != nullptr) keep_live_sessions(backup, *live, base, now);
  }
}

void end_all_locks(znode::State& backup, int64_t lock_delay_ms, WallTime now) {
  keep_consul_locks(backup, nullptr, now);
  std::optional<etcd::Header> header = etcd::read_header(backup);
  if (!header) return;
  finalize_leases(backup, *header, now);
  header->lock_delay = {now.ms, lock_delay_ms};
  BackupEditor(backup, now).set(znode::kReservedRoot, etcd::encode_header(*header));
}

}  // namespace paddock::recovery
