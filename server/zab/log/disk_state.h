// DiskState: the disk work that the engine has submitted, and how much of it is durable. Each piece of work
// gets the next DiskSeq, and the store completes them in that order.
//
// Owner: LocalLog.
//
// Invariants
// 1. epochs() and last_logged() are what a crash at this moment would leave.
// 2. Neither epoch is ever lowered.
#pragma once

#include <algorithm>
#include <deque>
#include <optional>
#include <string>

#include "protocol/base/check.h"
#include "server/zab/outgoing.h"

namespace paddock::zab {

// The last zxid that was appended to the log, and the last one that is durable (rule "durable positions"). A
// staged snapshot (store/contract.h) does not change the latter until its end is durable.
class LogEnd {
 public:
  explicit LogEnd(Zxid recovered) : appended_(recovered), durable_(recovered) {}

  // Gaps are allowed, because an epoch can begin anywhere and an Apache leader can skip a counter.
  void append(DiskSeq seq, Zxid zxid) {
    PADDOCK_CHECK(zxid > appended_, "{:#x} cannot follow {:#x} in the log", zxid.value, appended_.value);
    appended_ = zxid;
    if (!replaced_) moves_.push_back({seq, zxid});
  }
  void truncate(DiskSeq seq, Zxid last) {
    PADDOCK_CHECK(last <= appended_ && !replaced_, "truncation at {:#x} of a log that ends at {:#x}",
                  last.value, appended_.value);
    appended_ = last;
    moves_.push_back({seq, last});
  }

  // Later appends follow the snapshot at `base`, until adopt() makes it the log or abandon() discards it.
  void stage(Zxid base) {
    if (!replaced_) replaced_ = appended_;
    appended_ = base;
  }
  void adopt(DiskSeq seq) {
    PADDOCK_CHECK(replaced_.has_value(), "no snapshot is staged after {:#x}", appended_.value);
    replaced_.reset();
    moves_.push_back({seq, appended_});
  }
  void abandon() {
    PADDOCK_CHECK(replaced_.has_value(), "no snapshot is staged after {:#x}", appended_.value);
    appended_ = *replaced_;
    replaced_.reset();
  }

  void persisted(DiskSeq seq) {
    for (; !moves_.empty() && moves_.front().seq <= seq; moves_.pop_front()) durable_ = moves_.front().to;
  }

  Zxid appended() const { return appended_; }
  Zxid durable() const { return durable_; }

 private:
  struct Move {
    DiskSeq seq;
    Zxid to;
  };
  Zxid appended_;
  Zxid durable_;
  std::optional<Zxid> replaced_;  // the end of the current log while a snapshot is staged
  std::deque<Move> moves_;        // that are not durable yet
};

class DiskState {
 public:
  explicit DiskState(const store::Recovered& recovered)
      : epochs_(recovered.epochs), submitted_epochs_(recovered.epochs), log_(recovered.last_logged) {}

  const store::Epochs& epochs() const { return epochs_; }
  Zxid last_logged() const { return log_.durable(); }
  Zxid last_appended() const { return log_.appended(); }
  DiskSeq durable() const { return durable_; }
  DiskSeq submitted() const { return submitted_; }

  // About how many bytes of transactions are not durable, if that is far more than a leader leaves
  // uncommitted. This disk is then slower than the quorum's (rule "writers wait for a quorum").
  std::optional<size_t> excess_backlog_bytes() const {
    return marks_.size() > kMaxMarks ? std::optional(marks_.size() * kMarkBytes) : std::nullopt;
  }
  // How long work has been outstanding without any of it completing; 0 if the disk is idle. The wait begins
  // at the first pass_time() after a request or a completion, so it is never overstated.
  int64_t wait_ms(Instant now) const { return waiting_since_ ? now.ms() - waiting_since_->ms() : 0; }
  void pass_time(Instant now) {
    if (!waiting_since_ && durable_ < submitted_) waiting_since_ = now;
  }

  // --- The log
  DiskSeq append(Zxid zxid, Bytes txn) {
    unmarked_bytes_ += txn.size();
    log_.append(submit(store::Append{{}, zxid, std::move(txn)}), zxid);
    if (unmarked_bytes_ >= kMarkBytes) {
      marks_.push_back(submitted_);
      unmarked_bytes_ = 0;
    }
    return submitted_;
  }
  DiskSeq truncate(Zxid last) {
    log_.truncate(submit(store::Truncate{{}, last}), last);
    return submitted_;
  }
  DiskSeq write_barrier() { return submit(store::Fence{}); }

  // --- The epochs. `lineage` is encoded.
  DiskSeq accept_epoch(uint32_t epoch, const std::string& lineage = {}) {
    return write_epochs({.seq = {}, .epochs = {epoch, submitted_epochs_.current}, .next_lineage = lineage});
  }
  // `epoch` may already be the current one, as in a copied directory, which is no copy afterwards.
  DiskSeq enter_epoch(uint32_t epoch, std::string lineage) {
    return write_epochs({{}, {std::max(submitted_epochs_.accepted, epoch), epoch}, std::move(lineage), true});
  }
  DiskSeq write_lineage(const std::string& lineage) { return write_epochs({{}, submitted_epochs_, lineage}); }
  DiskSeq test() { return write_epochs({.seq = {}, .epochs = submitted_epochs_, .is_disk_test = true}); }

  // --- A snapshot. Appends between its begin and its end follow the snapshot, not the current log.
  void begin_snapshot(Zxid base) {
    submit(store::SnapshotBegin{{}, base});
    log_.stage(base);
  }
  void add_snapshot_chunk(Bytes bytes) { submit(store::SnapshotChunk{{}, std::move(bytes)}); }
  DiskSeq end_snapshot(Zxid committed) {
    log_.adopt(submit(store::SnapshotEnd{{}, committed}));
    return submitted_;
  }
  void abandon_snapshot() {
    submit(store::SnapshotAbandon{});
    log_.abandon();
  }

  // --- The host
  std::vector<store::LogWork> take() { return take_batch(work_); }
  // Requires: durable() <= seq <= submitted().
  void persisted(DiskSeq seq) {
    PADDOCK_CHECK(seq <= submitted_ && seq >= durable_, "disk work {} reported durable, outside {} to {}",
                  seq.value, durable_.value, submitted_.value);
    if (seq > durable_) waiting_since_.reset();
    durable_ = seq;
    log_.persisted(seq);
    while (!marks_.empty() && marks_.front() <= seq) marks_.pop_front();
    for (; !writes_.empty() && writes_.front().first <= seq; writes_.pop_front())
      epochs_ = writes_.front().second;
  }

 private:
  static constexpr size_t kMarkBytes = 1 << 20;
  static constexpr size_t kMaxMarks = 128;

  template <class Work>
  DiskSeq submit(Work work) {
    work.seq = DiskSeq{++submitted_.value};
    work_.push_back(std::move(work));
    return submitted_;
  }
  DiskSeq write_epochs(store::WriteEpochs write) {
    const store::Epochs epochs = write.epochs;
    const store::Epochs last = std::exchange(submitted_epochs_, epochs);
    PADDOCK_CHECK(epochs.accepted >= last.accepted && epochs.current >= last.current,
                  "epochs {}/{} written after {}/{}", epochs.accepted, epochs.current, last.accepted,
                  last.current);
    writes_.emplace_back(submit(std::move(write)), epochs);
    return submitted_;
  }

  store::Epochs epochs_;
  store::Epochs submitted_epochs_;
  LogEnd log_;
  DiskSeq submitted_;
  DiskSeq durable_;
  std::vector<store::LogWork> work_;  // of the current batch
  std::optional<Instant> waiting_since_;
  std::deque<std::pair<DiskSeq, store::Epochs>> writes_;  // that are not durable yet
  // One append for each kMarkBytes that are not durable. A larger transaction counts once.
  std::deque<DiskSeq> marks_;
  size_t unmarked_bytes_ = 0;
};

}  // namespace paddock::zab
