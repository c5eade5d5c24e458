// The status of a server, as values for server/admin. They are taken on the loop thread and read on any.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/summary.h"
#include "protocol/membership/leader_priority.h"

namespace paddock::replica {

// The reason for clients, operators and the log while ServerStatus::restoring is set.
inline constexpr const char* kRestoringRemark =
    "a snapshot is being restored; if that restore was interrupted, run it again";

// Likewise, while ServerState::is_state_suspect is set.
inline constexpr const char* kSuspectRemark = "its data in memory is wrong and is being repaired";

// The findings about the tree in memory (guards/state_guard.h and divergence_guard.h). The counts begin with
// the process.
struct IntegrityStatus {
  bool is_wrong = false;  // the tree fails its own checksums
  int64_t corruptions = 0;
  int64_t divergences = 0;  // times that a quorum has agreed on another tree
  int64_t repairs = 0;
  int64_t tolerated = 0;              // findings after which the server has served again without a repair
  std::vector<int64_t> differs_from;  // the ids of connected servers that have another tree
  bool cannot_save = false;           // this keeps an outvoted tree from being replaced
  std::string saved_file;             // the name of the copy of the last tree that was replaced
};
// The host is to save the checkpoint to a file, as soon as the checkpoint has reached `zxid`.
struct SaveRequest {
  uint64_t id = 0;
  Zxid zxid;
};
// For the operator's log.
struct IntegrityEvent {
  enum class Kind : uint8_t { found, reload_failed, repaired, tolerated };
  Kind kind = Kind::found;
  std::string detail;
};

// The outcomes for this server's clients of leader changes.
struct FailoverStats {
  int64_t connections_held = 0;
  int64_t connections_closed = 0;  // of those that were held
  int64_t writes_answered = 0;     // from the log of the old leader
  int64_t writes_resubmitted = 0;
};

// The counters that the ZooKeeper front end keeps in this form.
struct ClientCounters {
  int64_t packets_received = 0;
  int64_t packets_sent = 0;
  int64_t outstanding = 0;  // requests that are accepted and not answered
  int64_t auth_failed = 0;
  int64_t connection_requests = 0;
  int64_t connections_throttled = 0;
  int64_t connection_revalidates = 0;  // connect requests for an existing session
  int64_t stale_sessions_expired = 0;
  int64_t throttle_waits = 0;  // requests that the request throttle has delayed
  int64_t throttled_ops = 0;   // refused after that delay
  int64_t stale_dropped = 0;   // dropped after that delay
  int64_t writes_delayed = 0;  // by a full window (rule "writers wait for a quorum")
  FailoverStats failover;
  int64_t ensemble_auth_skipped = 0;
  int64_t ensemble_auth_succeeded = 0;
  int64_t ensemble_auth_failed = 0;
};

struct ServerStats : ClientCounters {
  int64_t latency_min_ms = 0;
  double latency_avg_ms = 0;
  int64_t latency_max_ms = 0;
  int64_t last_response_size = -1;
  int64_t min_response_size = -1;
  int64_t max_response_size = -1;
  int64_t connection_drops = 0;  // known to the network alone
  int64_t slow_syncs = 0;        // known to the host alone
  // Connections without TLS since the start, from loopback and from other addresses. The host sets them.
  int64_t plaintext_local = 0;
  int64_t plaintext_remote = 0;
  double drop_probability = 0;  // of the connection throttle
  int64_t list_cache_hits = 0;
  int64_t list_cache_misses = 0;
  // Refused clients by reason: "ahead", "no_login"...
  std::vector<std::pair<std::string, int64_t>> refused;
  int64_t learner_revalidates = 0;
  // Synchronizations of learners that this server has begun since its start, in any role.
  int64_t diff_syncs = 0;
  int64_t snap_syncs = 0;
  int64_t follower_commits = 0;  // rule "follower commit"
  int64_t writes_in_flight_bytes = 0;
  Summary read_latency_us;
  Summary update_latency_us;
  std::vector<std::pair<std::string, int64_t>> answered;      // by operation: "get_data", as metrics name it
  std::vector<std::pair<std::string, Summary>> latencies_us;  // likewise, of those that were asked for
  // Watch notifications by event: "created", "deleted", "changed", "children".
  struct Told {
    const char* event = "";
    int64_t events = 0;
    int64_t watchers = 0;
  };
  std::vector<Told> told;
};

// Only the leader of an ensemble has this.
struct LeaderStatus {
  int64_t learners = 0;  // connected, whatever their stage
  int64_t synced_followers = 0;
  int64_t synced_observers = 0;
  int64_t pending_syncs = 0;
  int64_t diff_syncs = 0;           // begun since the start, with a part of the log
  int64_t snap_syncs = 0;           // with a snapshot
  int64_t last_proposal_size = -1;  // these are known to the host alone; -1: none yet
  int64_t min_proposal_size = -1;
  int64_t max_proposal_size = -1;
  struct Peer {
    int64_t server = 0;
    int64_t round_trip_us = 0;
    // Proposals that it has not acknowledged, or, of an observer, was not known to have at its last PING.
    // None: that is not known yet.
    std::optional<int64_t> behind;
  };
  std::vector<Peer> peers = {};      // that take part
  int64_t non_voting_followers = 0;  // of synced_followers
};

// Everything that srvr, stat and mntr print about the state machine.
struct ServerStatus {
  bool serving = false;  // clients
  bool read_only = false;
  std::string mode;         // standalone, leader, follower, observer, read-only
  std::string peer_state;   // "leading - broadcast"; empty stand-alone
  int64_t quorum_size = 0;  // voters; 0 stand-alone
  std::optional<LeaderStatus> leader;
  zab::PriorityStatus priority;
  std::optional<int64_t> synced_observers;  // of a follower that has a port for them
  std::optional<int64_t> observer_master;   // of an observer: whom it learns from
  Zxid last_zxid;
  int64_t proposed = 0;        // and not committed
  int64_t node_count = 0;      // as ZooKeeper counts: the root twice
  int64_t reserved_nodes = 0;  // that hold the etcd keyspace; not part of node_count
  int64_t watch_count = 0;
  int64_t ephemeral_count = 0;
  int64_t data_bytes = 0;
  int64_t sessions = 0;  // of the ensemble
  int64_t local_sessions = 0;
  int64_t uptime_ms = 0;
  int64_t digest_mismatches = 0;
  IntegrityStatus integrity;
  bool is_disk_low = false;          // its free space is below the reserve
  std::optional<int64_t> full_disk;  // see ServerState
  bool is_unverified = false;        // it serves, but is not ready; `outlook` has the reason
  std::string outlook;               // why its history keeps it from serving, or empty
  bool drained = false;              // it takes no clients until an operator says so
  bool restoring = false;            // a snapshot is being restored, or a restore did not come to its end
  uint16_t keeper_flags = 0;  // that a new connection gets (protocol/client/keeper.h); 0: the setting is off
  // The node with the fewest sequence numbers left. Empty if no counter is near its end.
  std::string sequence_node;
  int64_t sequence_numbers_left = 0;
  ServerStats stats;
};

// The history that a server holds, whether it serves or not.
struct HistoryStatus {
  std::string name;  // empty: none is known
  uint32_t epoch = 0;
  Zxid committed;
  Zxid logged;
  int64_t node_count = 0;
  int64_t last_written_ms = 0;  // wall clock; 0: never
  std::vector<int64_t> voters;  // that served it last; empty: this server alone, or not known
  std::string account;          // for tools: its description for the other servers, in hex
  std::string outlook;          // as above; also of a server that serves beside another history
  int64_t server = 0;
  std::string data_dir = {};  // for `paddock histories continue`; empty while the server has a leader
};

struct DigestStatus {
  std::vector<std::pair<Zxid, int64_t>> digests;
};

}  // namespace paddock::replica
