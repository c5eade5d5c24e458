// Housekeeping: the requests that a server makes by itself. Every server announces its name and URLs, which
// also creates the root. A voter keeps the alarm NOSPACE raised while it is near its memory limit. The leader
// expires leases, records the lease clock, compacts, sweeps, and clears the alarm of the quota.
//
// Owner: Service. Nothing here survives a change of the leader, and nothing needs to: the next leader derives
// the work from the replicated state.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <utility>

#include "server/etcd/extension.h"
#include "server/etcd/stats.h"
#include "server/etcd/store.h"
#include "server/replica/api/front_end.h"

namespace paddock::etcd {

class Housekeeping {
 public:
  // Both must outlive it.
  Housekeeping(ExtensionHost& host, Store& store) : host_(host), store_(store) {}

  // The server's role has changed, or the store has become ready.
  void state_changed();
  void tick();
  void work();
  bool has_work() const { return wants_sweep() || (wants_announce() && !is_backing_off_) || due_alarm(); }
  void read_round_done(uint64_t round);
  // Ignores the tickets of others. A lost request ends with kRefusalNotReady.
  void request_ended(replica::Ticket ticket, ErrorCode code);

  // Whether calls should wait a moment, so that their responses have the cluster id.
  bool is_creating_root() const { return !store_.has_root() && wants_to_be_listed(); }
  // Whether the current leader has refused this server's announcement.
  bool is_refused() const { return is_refused_; }

  void note_memory(MemoryUse memory);
  const MemoryUse& memory() const { return memory_; }
  bool is_near_memory_limit() const { return is_near_memory_limit_; }
  void add_to(ServiceStats& stats) const;

 private:
  struct AlarmChange {
    uint64_t member = 0;
    AlarmCause cause = AlarmCause::memory;
    bool raises = false;
  };

  replica::Ticket submit(Operation operation, std::string_view body = {});
  bool leads() const;
  bool wants_to_be_listed() const;
  bool wants_announce() const { return announce_ == 0 && wants_to_be_listed(); }
  bool wants_sweep() const;
  void check_leases();
  void expire_overdue();
  void auto_compact();
  void release_deleted_keys();
  bool is_voter(uint64_t member) const;
  std::optional<AlarmChange> due_alarm() const;
  void change_alarm(const AlarmChange& change);
  void clear_quota_alarm();

  ExtensionHost& host_;
  Store& store_;
  bool is_backing_off_ = false;   // until the next tick, after a refusal
  bool is_expiry_paced_ = false;  // likewise, after the refusal of an expiry
  bool is_refused_ = false;
  MemoryUse memory_;
  bool is_near_memory_limit_ = false;
  Instant last_without_quota_alarm_;
  replica::Ticket alarm_ = 0;
  replica::Ticket announce_ = 0;
  replica::Ticket sweep_ = 0;
  replica::Ticket clock_ = 0;
  replica::Ticket compaction_ = 0;
  boost::unordered_flat_set<replica::Ticket> expiries_;
  uint64_t expiry_round_ = 0;
  Instant next_compaction_;
  int64_t seen_compaction_ = 0;  // the compaction revision at the last tick
  Instant seen_compaction_since_;
  std::deque<std::pair<Instant, int64_t>> revisions_;  // samples, oldest first
};

}  // namespace paddock::etcd
