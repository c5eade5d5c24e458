// Housekeeping: the requests that a server makes by itself. Every server announces its client URL, which
// also creates the root. The leader expires leases, records the lease clock, compacts and sweeps.
//
// Owner: Service. Nothing here survives a change of the leader, and nothing needs to: the next leader derives
// the work from the replicated state.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <deque>
#include <string_view>
#include <utility>

#include "server/etcd/extension.h"
#include "server/etcd/store.h"
#include "server/replica/front_end.h"

namespace paddock::etcd {

class Housekeeping {
 public:
  // Both must outlive it.
  Housekeeping(ExtensionHost& host, Store& store) : host_(host), store_(store) {}

  // The server's role has changed, or the store has become ready.
  void state_changed();
  void tick();
  void work();
  bool has_work() const { return wants_sweep() || (wants_announce() && !is_backing_off_); }
  void read_round_done(uint64_t round);
  // Ignores the tickets of others. A lost request ends with kRefusalNotReady.
  void request_ended(replica::Ticket ticket, ErrorCode code);

  // Whether calls should wait a moment, so that their responses have the cluster id.
  bool is_creating_root() const { return !store_.has_root() && wants_to_be_listed(); }
  // Whether the current leader has refused this server's announcement.
  bool is_refused() const { return is_refused_; }

 private:
  replica::Ticket submit(Operation operation, std::string_view body = {});
  bool leads() const;
  bool wants_to_be_listed() const;
  bool wants_announce() const { return announce_ == 0 && wants_to_be_listed(); }
  bool wants_sweep() const;
  void check_leases();
  void expire_overdue();
  void auto_compact();

  ExtensionHost& host_;
  Store& store_;
  bool is_backing_off_ = false;   // until the next tick, after a refusal
  bool is_expiry_paced_ = false;  // likewise, after the refusal of an expiry
  bool is_refused_ = false;
  replica::Ticket announce_ = 0;
  replica::Ticket sweep_ = 0;
  replica::Ticket clock_ = 0;
  replica::Ticket compaction_ = 0;
  boost::unordered_flat_set<replica::Ticket> expiries_;
  uint64_t expiry_round_ = 0;
  Instant next_compaction_;
  std::deque<std::pair<Instant, int64_t>> revisions_;  // samples, oldest first
};

}  // namespace paddock::etcd
