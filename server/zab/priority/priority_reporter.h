// PriorityReporter: a learner's side of the rules "leader priority" and "successors are ready". It reports
// this server's priority and health to the leader, tests the disk before a transfer, and tells which other
// learners this server hears.
//
// Owner: Learning, which uses it only in the broadcast phase. Threads: that of the engine.
//
// Invariant: with the default priority, it sends nothing until the leader asks.
#pragma once

#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/quorum/priority.h"
#include "server/zab/learner/leader_link.h"
#include "server/zab/log/disk_state.h"
#include "server/zab/priority/priority_state.h"

namespace paddock::zab {

class PriorityReporter {
 public:
  PriorityReporter(const Context& context, PriorityState& priority, DiskState& disk, const LeaderLink& link,
                   ServerId leader);

  // Reports a change. Call it for each PING that comes directly from a Paddock leader.
  void pinged();
  // Answers a PriorityNotice. A malformed one is ignored.
  void take_notice(std::string_view data, bool has_apache_observers);
  // Reports the end of a disk test. Call it after each batch of inputs.
  void advance();
  void take_probe(ServerId from);
  // The servers to which a reachability probe is due.
  std::vector<ServerId> take_probe_targets() { return std::exchange(probe_targets_, {}); }

 private:
  quorum::Impairment impairment() const;
  bool has_tested_disk() const { return disk_test_ && disk_.durable() >= *disk_test_; }
  void send(quorum::PriorityReport report);

  const Context& context_;
  PriorityState& priority_;
  DiskState& disk_;
  const LeaderLink& link_;
  const ServerId leader_;
  const Instant began_;
  std::optional<quorum::PriorityReport> sent_;
  int64_t round_ = 0;  // of the last notice
  bool has_apache_observers_ = false;
  std::optional<DiskSeq> disk_test_;
  std::set<ServerId> heard_;
  std::vector<ServerId> probe_targets_;
};

}  // namespace paddock::zab
