// SyncSender carries out one learner's SyncPlan at the pace of its link: the opening packet, a snapshot if
// necessary, older entries from the disk, and then the entries in memory.
//
// Owner: the learner's Progress.
//
// Invariants
// 1. Every entry after the learner's base, up to the end of the plan, is sent once and in order, as PROPOSAL
//    and COMMIT.
// 2. Nothing is sent until the log is known to reach back to the base.
// 3. It holds one piece from the disk, and references to the entries that were in memory when the plan was
//    made or extended.
// 4. The store keeps the part of the log that is still to be sent (rule "catch up from the log").
#pragma once

#include <string>
#include <vector>

#include "server/zab/log/memory_log.h"
#include "server/zab/packets.h"
#include "server/zab/synchronization/sync_plan.h"

namespace paddock::zab {

class SyncSender {
 public:
  enum class Outcome { running, finished, impossible };
  struct Receiver {
    LinkId link;
    bool is_paddock = false;
    size_t max_txn_bytes = 0;
  };

  // `entries` continue the commit cache's before() up to the end of the plan.
  SyncSender(MemoryLog& memory, Outgoing& out, const Receiver& receiver, const SyncPlan& plan, Zxid before,
             std::vector<LogEntry> entries);

  // Call it at the start, and whenever the link has drained.
  Outcome resume();
  // Requires: awaits_log(history.id).
  Outcome take_log(const store::HistoryFetched& history);
  // Requires: awaits_snapshot(piece.id).
  Outcome take_snapshot(const store::SnapshotPiece& piece);
  // Moves the end of the plan to this committed entry, or to a later committed one.
  void extend_to(Zxid committed) { extended_to_ = committed; }
  // Releases the snapshot and the log. Call it before an unfinished sender is destroyed.
  void release();

  bool sends_snapshot() const { return plan_.kind == SyncKind::snap; }
  bool awaits_log(uint64_t id) const { return waits_for_disk_ && step_ == Step::disk && id == log_read_; }
  bool awaits_snapshot(uint64_t id) const { return awaits_snapshot() && id == pin_; }
  bool awaits_snapshot() const { return waits_for_disk_ && step_ == Step::snapshot; }
  // DIFF, TRUNC or SNAP has been sent.
  bool is_opened() const { return is_opened_; }
  // The end of the learner's log once it has received what was sent.
  Zxid sent() const { return sent_; }

 private:
  enum class Step { open, snapshot, disk, memory, done };

  Outcome run();
  void open();
  void send_opening(PacketType type, Zxid zxid, const quorum::Buffer& data = {});
  void read_snapshot();
  void read_log();
  void send_next_from_memory();
  void begin_next_round();
  std::string announce_commit_point(Zxid zxid);
  void send_entry(Zxid zxid, const Bytes& txn);
  void count(size_t bytes);

  MemoryLog& memory_;
  Outgoing& out_;
  const Receiver receiver_;
  Zxid before_;
  std::vector<LogEntry> entries_;
  const std::string committed_;  // the data of a DIFF from the disk (sync_receiver.h); empty for Apache
  SyncPlan plan_;
  Step step_ = Step::open;
  Zxid sent_;
  Zxid extended_to_;  // 0: no further round is needed
  Zxid announced_;    // the last commit point that a COMMIT has carried
  size_t next_entry_ = 0;
  bool is_extended_ = false;  // the first round is over
  bool is_opened_ = false;
  bool waits_for_disk_ = false;
  bool waits_for_link_ = false;
  uint64_t pin_ = 0;        // the id under which the store keeps the snapshot and the log; 0: none
  uint64_t log_read_ = 0;   // the last one
  size_t burst_bytes_ = 0;  // sent since the last input
};

}  // namespace paddock::zab
