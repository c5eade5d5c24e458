// The settings of the engine. They are fixed for the life of the process.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/membership/leader_priority.h"
#include "protocol/membership/membership.h"

namespace paddock::zab {

struct EngineOptions {
  // --- Membership
  ServerId self;
  Membership membership;                    // empty: standalone
  std::optional<Fault> unreadable_members;  // why a later configuration cannot be parsed, if there is one
  // The voters of the stored data, if the store does not record them. No members: a standalone server.
  std::optional<Membership> previous_voters;
  std::optional<Membership> foreign_config;  // in the stored data; see stored_configs.h
  bool reconfig_enabled = false;
  bool member_changes = false;  // follow changes through etcd's API. Requires: reconfig_enabled.
  // False: the first configuration keeps version 0, which a peer with a fixed membership requires.
  bool numbers_first_config = true;
  bool standalone_enabled = true;  // a reconfiguration must leave two voters
  bool has_oracle = false;         // the host calls Engine::oracle_says()
  PriorityOptions priority;        // initial value; see HostCondition

  // --- Time
  int32_t tick_ms = 3000;
  int32_t init_limit_ticks = 10;
  int32_t connect_limit_ticks = 0;  // 0: init_limit_ticks
  int32_t sync_limit_ticks = 5;
  // Heartbeats are sent at this interval, or twice per tick if that is shorter.
  int32_t heartbeat_ms = 100;
  int64_t heartbeat_interval_ms() const { return std::clamp<int64_t>(tick_ms / 2, 1, heartbeat_ms); }
  // A leader is replaced after this time if its host is unreachable, or if its process sends nothing (rule
  // "silent machines"). 0: only after syncLimit.
  int32_t unreachable_ms = 500;
  int32_t stall_ms = 1500;
  // Health and `drain` regard a disk as hung if it has not completed a write after this time.
  static constexpr int64_t kHungDiskMs = 5000;
  int64_t hung_disk_ms() const {
    const int64_t sync_ms = int64_t{tick_ms} * sync_limit_ticks;
    return membership.members.size() > 1 ? std::clamp<int64_t>(sync_ms, 1000, kHungDiskMs) : kHungDiskMs;
  }
  // A voter that may bootstrap without the others, by its weight or the file `initialize`, first tries them
  // for this long. It waits five times as long for a voter that neither answers nor refuses the connection.
  int32_t lone_start_ms = 2000;

  // --- Synchronization
  size_t commit_cache_count = 500;  // commitLogCount
  // A learner holds this much of a DIFF in memory before it applies the committed part. After eight times
  // as much of a snapshot, it drops its old tree.
  size_t sync_buffer_bytes = 1 << 20;
  // If more is broadcast during a learner's synchronization, the learner catches up from the log instead.
  size_t sync_queue_bytes = 16 << 20;
  size_t learner_queue_bytes = 64 << 20;  // a learner whose queue exceeds this is disconnected
  // Limits of concurrent synchronizations. Followers count, but only observers are rejected.
  size_t snapshot_syncs = 10;  // leader.maxConcurrentSnapSyncs
  size_t diff_syncs = 100;     // leader.maxConcurrentDiffSyncs

  // --- Broadcast
  bool follower_commit = false;        // rule "follower commit"
  size_t max_txn_bytes = INT32_MAX;    // that a learner with the same settings accepts
  uint32_t last_counter = 0xfffffffe;  // of an epoch
  // Validates a leader's transaction before it is logged. Null: every transaction is valid.
  Status (*check_txn)(Zxid zxid, std::string_view txn) = nullptr;

  // --- Observers
  int32_t observer_master_port = 0;  // 0: observers connect to the leader
  // Upper bounds of an observer's random delays before an election and before it connects.
  int32_t observer_election_delay_ms = 0;
  int32_t observer_reconnect_delay_ms = 0;

  // --- Tests turn these off to model Apache ZooKeeper.
  bool cumulative_packets = true;     // one ACK and one COMMIT per batch, under a Paddock leader
  bool asks_before_bootstrap = true;  // false: a voter with the file `initialize` votes at once
};

// Fails if no engine can run with this configuration.
Status can_run(const EngineOptions& options);

}  // namespace paddock::zab
