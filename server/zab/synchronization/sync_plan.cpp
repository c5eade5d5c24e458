#include "server/zab/synchronization/sync_plan.h"

#include <algorithm>

namespace paddock::zab {
namespace {

const SyncPlan kSnapshot{};

SyncPlan diff_after(const KnownLog& log, Zxid base) {
  return {SyncKind::diff, log.last(), base, false};
}

bool is_complete(const KnownLog& log, uint32_t epoch) {
  if (std::ranges::find(log.complete_epochs, epoch) != log.complete_epochs.end()) return true;
  const auto first = std::ranges::lower_bound(log.entries, Zxid::of(epoch, 1));
  return first != log.entries.end() && first->epoch() == epoch;
}

// A DIFF from the last entry before the epoch, if that is in memory.
SyncPlan plan_from_start(const KnownLog& log, uint32_t epoch) {
  if (!is_complete(log, epoch)) return kSnapshot;
  const Zxid first_of_epoch = Zxid::of(epoch, 1);
  const auto next = std::ranges::lower_bound(log.entries, first_of_epoch);
  if (next != log.entries.begin()) return diff_after(log, *std::prev(next));
  return log.before < first_of_epoch ? diff_after(log, log.before) : kSnapshot;
}

SyncPlan plan_from_disk(const KnownLog& log, Zxid position) {
  const auto next = std::ranges::upper_bound(log.marks, position.epoch(), {}, &EpochMark::epoch);
  const Zxid kept = next == log.marks.end() ? position : next->previous_zxid;
  if (kept < position && kept != EpochMark::kUnknown && kept.counter() != 0)
    return {SyncKind::trunc, kept, kept, true};
  return {SyncKind::diff, log.last(), position, true};
}

}  // namespace

SyncPlan plan_sync(const KnownLog& log, Zxid position) {
  const Zxid last = log.last();
  if (position == last) return diff_after(log, last);
  if (position <= Zxid{}) return kSnapshot;
  if (position == log.before) return diff_after(log, position);
  if (position.counter() == 0) return plan_from_start(log, position.epoch());
  if (position < log.before) return plan_from_disk(log, position);
  const auto above = std::ranges::upper_bound(log.entries, position);
  const Zxid kept = above == log.entries.begin() ? log.before : *std::prev(above);
  if (kept == position) return diff_after(log, position);
  // An Apache leader's snapshot can be at (e,0), which is no entry. Apache's FileTxnLog.truncate would keep
  // 2:1 after TRUNC 2:0.
  if (kept.counter() == 0) return kSnapshot;
  return {SyncKind::trunc, kept, kept, false};
}

SyncPlan plan_apache_sync(const KnownLog& log, Zxid position) {
  const SyncPlan plan = plan_sync(log, position);
  const bool cuts_whole_epoch = plan.kind == SyncKind::trunc && plan.after.epoch() != position.epoch();
  return cuts_whole_epoch && (position < log.last() || !is_complete(log, position.epoch())) ? kSnapshot
                                                                                            : plan;
}

}  // namespace paddock::zab
