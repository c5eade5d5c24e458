// What the replica tells about itself, as values: all that server/admin may know of it. Taken on the
// replica's thread, read anywhere.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/summary.h"

namespace paddock::replica {

// The outcomes for this server's clients of leader changes.
struct FailoverStats {
  int64_t connections_held = 0;
  int64_t connections_closed = 0;  // of those that were held
  int64_t writes_answered = 0;     // from the log of the old leader
  int64_t writes_resubmitted = 0;
};

struct ServerStats {
  int64_t packets_received = 0;
  int64_t packets_sent = 0;
  int64_t latency_min_ms = 0;
  double latency_avg_ms = 0;
  int64_t latency_max_ms = 0;
  int64_t outstanding = 0;
  int64_t last_response_size = -1;
  int64_t min_response_size = -1;
  int64_t max_response_size = -1;
  int64_t auth_failed = 0;
  int64_t connection_requests = 0;
  int64_t connections_throttled = 0;
  int64_t connection_drops = 0;  // known to the network alone
  int64_t slow_syncs = 0;        // known to the host alone
  // Clients turned away, by reason: "ahead", "no_login"...
  std::vector<std::pair<std::string, int64_t>> refused;
  int64_t connection_revalidates = 0;
  int64_t learner_revalidates = 0;
  // Synchronizations of learners that this server has begun since its start, in any role.
  int64_t diff_syncs = 0;
  int64_t snap_syncs = 0;
  int64_t stale_sessions_expired = 0;
  int64_t throttle_waits = 0;
  int64_t throttled_ops = 0;
  int64_t stale_dropped = 0;
  int64_t writes_delayed = 0;
  int64_t writes_in_flight_bytes = 0;
  FailoverStats failover;
  Summary read_latency_us;
  Summary update_latency_us;
  std::vector<std::pair<std::string, int64_t>> answered;      // by operation: "get_data", as metrics name it
  std::vector<std::pair<std::string, Summary>> latencies_us;  // likewise, of those that were asked for
  int64_t ensemble_auth_skipped = 0;
  int64_t ensemble_auth_succeeded = 0;
  int64_t ensemble_auth_failed = 0;
  // What watches were told, by event: "created", "deleted", "changed", "children".
  struct Told {
    const char* event = "";
    int64_t events = 0;
    int64_t watchers = 0;
  };
  std::vector<Told> told;
};

// What only a leader of several can say.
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
  std::vector<Peer> peers = {};  // that take part
};

// Everything that srvr, stat and mntr print about the state machine.
struct ServerStatus {
  bool serving = false;  // clients
  bool read_only = false;
  std::string mode;         // standalone, leader, follower, observer, read-only
  std::string peer_state;   // "leading - broadcast"; empty stand-alone
  int64_t quorum_size = 0;  // voters; 0 stand-alone
  std::optional<LeaderStatus> leader;
  std::optional<int64_t> synced_observers;  // of a follower that has a port for them
  std::optional<int64_t> observer_master;   // of an observer: whom it learns from
  Zxid last_zxid;
  int64_t proposed = 0;    // and not committed
  int64_t node_count = 0;  // as ZooKeeper counts: the root twice
  int64_t reserved_nodes = 0;  // that hold the etcd keyspace; not part of node_count
  int64_t watch_count = 0;
  int64_t ephemeral_count = 0;
  int64_t data_bytes = 0;
  int64_t sessions = 0;  // of the ensemble
  int64_t local_sessions = 0;
  int64_t uptime_ms = 0;
  int64_t digest_mismatches = 0;
  std::string outlook;     // what keeps it from serving, if its history does; else empty
  bool drained = false;    // it takes no clients until an operator says so
  bool restoring = false;  // a snapshot is being restored, or a restore did not come to its end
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
  std::string account;          // for tools: what this server tells the others of it, in hex
  std::string outlook;          // as above; also of a server that serves beside another history
};

// One client connection, for stat, cons and dump.
struct ConnectionStatus {
  ConnectionId id;
  SessionId session;  // 0 before the handshake
  std::string user;   // "digest:alice"; empty: known by its address alone
  std::string last_op = "NA";
  int64_t outstanding = 0;
  int64_t received = 0;
  int64_t sent = 0;
  int64_t established_ms = 0;  // wall clock
  int32_t timeout_ms = 0;
  int64_t last_xid = -1;
  int64_t last_zxid = -1;
  int64_t last_response_ms = 0;  // monotonic
  int64_t last_latency_ms = 0;
  int64_t min_latency_ms = 0;
  int64_t max_latency_ms = 0;
  double avg_latency_ms = 0;
};

struct SessionBucket {
  int64_t expires_at_wall_ms = 0;
  std::vector<SessionId> sessions;
};

struct DumpStatus {
  bool keeps_time = true;                                      // leader and stand-alone
  std::vector<SessionBucket> expiry;                           // if it keeps time; otherwise:
  std::vector<std::pair<SessionId, int32_t>> global_sessions;  // all, and their timeouts
  std::optional<std::vector<SessionBucket>> local_expiry;      // with local sessions
  std::vector<std::pair<SessionId, std::vector<std::string>>> ephemerals;
};

// Paths and who watches them, in one block of text: there may be hundreds of thousands.
class WatchList {
 public:
  using Value = std::pair<std::string_view, SessionId>;
  class Iterator {
   public:
    Iterator(const WatchList& list, size_t at) : list_(&list), at_(at) {}
    Value operator*() const { return (*list_)[at_]; }
    Iterator& operator++() { return ++at_, *this; }
    friend bool operator==(const Iterator&, const Iterator&) = default;

   private:
    const WatchList* list_;
    size_t at_;
  };

  WatchList() = default;
  WatchList(std::initializer_list<Value> values) {
    for (const auto& [path, session] : values) add(path, session);
  }
  void add(std::string_view path, SessionId session) {
    if (items_.empty() || path != (*this)[items_.size() - 1].first) {
      begin_ = text_.size();
      text_ += path;
    }
    items_.push_back({begin_, path.size(), session});
  }
  // Valid as long as the list is neither changed nor moved.
  Value operator[](size_t at) const {
    const Item& item = items_[at];
    return {std::string_view(text_).substr(item.begin, item.size), item.session};
  }
  size_t size() const { return items_.size(); }
  Iterator begin() const { return {*this, 0}; }
  Iterator end() const { return {*this, size()}; }

 private:
  struct Item {
    size_t begin;
    size_t size;
    SessionId session;
  };
  std::string text_;
  std::vector<Item> items_;
  size_t begin_ = 0;  // of the last path
};

// Of the data table alone.
struct WatchCounts {
  int64_t connections = 0;
  int64_t paths = 0;
  int64_t watches = 0;
};

struct DigestStatus {
  std::vector<std::pair<Zxid, int64_t>> digests;
};

}  // namespace paddock::replica
