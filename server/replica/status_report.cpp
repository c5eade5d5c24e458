#include "server/replica/status_report.h"

#include <algorithm>
#include <array>
#include <string>

namespace paddock::replica {
namespace {

// In the order of zab::Role and zab::Phase
constexpr std::array kModes = {"leaderelection", "follower", "leader", "observer"};
constexpr std::array kRoles = {"looking", "following", "leading", "observing"};
constexpr std::array kPhases = {"", " - discovery", " - synchronization", " - broadcast"};

LeaderStatus leader_status(const zab::EngineMetrics& engine) {
  LeaderStatus leader;
  leader.learners = static_cast<int64_t>(engine.learners);
  leader.synced_followers = static_cast<int64_t>(engine.synced_followers);
  leader.synced_observers = static_cast<int64_t>(engine.synced_observers);
  leader.pending_syncs = static_cast<int64_t>(engine.pending_syncs);
  leader.diff_syncs = static_cast<int64_t>(engine.diff_syncs);
  leader.snap_syncs = static_cast<int64_t>(engine.snap_syncs);
  for (const zab::EngineMetrics::Peer& peer : engine.peers)
    leader.peers.push_back({peer.server.value, peer.round_trip_us, peer.behind});
  // The engine knows the lag of exactly those followers that vote.
  const auto votes = [](const zab::EngineMetrics::Peer& peer) { return peer.behind.has_value(); };
  leader.non_voting_followers = leader.synced_followers - std::ranges::count_if(engine.peers, votes);
  return leader;
}

void describe_counters(const znode::State& state, ServerStatus& status) {
  constexpr size_t kMaxPathBytes = 1024;
  const znode::Tree& tree = state.tree();
  for (const znode::NodeIndex node : tree.high_counters()) {
    if (znode::is_reserved_acl(state.acls().list(tree.acl(node)))) continue;
    const int32_t counter = tree.child_counts(node).cversion;
    const int64_t left = counter < 0 ? 0 : INT32_MAX - counter;
    if (!status.sequence_node.empty() && left >= status.sequence_numbers_left) continue;
    status.sequence_node = tree.path(node).substr(0, kMaxPathBytes);
    status.sequence_numbers_left = left;
  }
}

}  // namespace

void describe_tree(const znode::State& state, ServerStatus& status) {
  status.last_zxid = state.last_applied();
  if (const znode::NodeIndex root = state.hidden_child(znode::kRoot); root != znode::kNoNode)
    status.reserved_nodes = static_cast<int64_t>(state.acls().references(state.tree().acl(root)));
  status.node_count = static_cast<int64_t>(state.tree().node_count()) + 1 - status.reserved_nodes;
  status.ephemeral_count = static_cast<int64_t>(state.tree().ephemeral_count());
  status.data_bytes = state.tree().data_bytes();
  status.sessions = static_cast<int64_t>(state.session_count());
  status.digest_mismatches = state.digest_mismatches();
  describe_counters(state, status);
}

void describe_role(const ReplicaOptions& options, const zab::Engine& engine,
                   const zab::Membership& membership, ServerStatus& status) {
  const zab::EngineMetrics counts = engine.status().metrics();
  const zab::Role role = engine.status().role();
  status.proposed = static_cast<int64_t>(engine.status().outstanding());
  status.stats.diff_syncs = static_cast<int64_t>(counts.diff_syncs);
  status.stats.snap_syncs = static_cast<int64_t>(counts.snap_syncs);
  status.stats.follower_commits = static_cast<int64_t>(counts.follower_commits);
  status.mode = options.standalone ? "standalone"
                : status.read_only ? "read-only"
                                   : kModes.at(static_cast<size_t>(role));
  if (options.standalone) return;
  status.priority = counts.priority;
  status.peer_state = std::string(kRoles.at(static_cast<size_t>(role))) +
                      kPhases.at(static_cast<size_t>(engine.status().phase()));
  for (const auto& [id, member] : membership.members) status.quorum_size += !member.observer;
  if (const auto master = engine.status().observer_master()) status.observer_master = master->value;
  if (role == zab::Role::following && options.engine.observer_master_port > 0)
    status.synced_observers = static_cast<int64_t>(counts.synced_observers);
  if (role == zab::Role::leading) status.leader = leader_status(counts);
}

void describe_calls(const Summary& reads_us, const Summary& writes_us, ServerStats& stats) {
  if (reads_us.count() + writes_us.count() == 0) return;
  const auto add = [&stats](const char* name, const Summary& calls_us, Summary& all_us) {
    stats.answered.emplace_back(name, calls_us.count());
    if (calls_us.count() == 0) return;
    stats.latencies_us.emplace_back(name, calls_us);
    stats.packets_received += calls_us.count();
    stats.packets_sent += calls_us.count();
    const int64_t earlier = stats.read_latency_us.count() + stats.update_latency_us.count();
    const int64_t min_ms = calls_us.least() / 1000;
    stats.latency_min_ms = earlier == 0 ? min_ms : std::min(stats.latency_min_ms, min_ms);
    stats.latency_max_ms = std::max(stats.latency_max_ms, calls_us.most() / 1000);
    stats.latency_avg_ms =
        (stats.latency_avg_ms * static_cast<double>(earlier) + static_cast<double>(calls_us.sum()) / 1000) /
        static_cast<double>(earlier + calls_us.count());
    all_us.add(calls_us);
  };
  add("etcd_read", reads_us, stats.read_latency_us);
  add("etcd_write", writes_us, stats.update_latency_us);
}

}  // namespace paddock::replica
