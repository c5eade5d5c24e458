#include "server/replica/delta_cutter.h"

#include <algorithm>
#include <utility>

#include "protocol/base/check.h"
#include "server/zab/log/commit_cache.h"

namespace paddock::replica {
namespace {

// Rewriting a few nodes makes the log long while the delta stays small. A start must replay that log.
constexpr size_t kMinLoggedBytes = 16 << 20;
constexpr size_t kMaxLoggedTxns = 100'000;
constexpr int64_t kQuietPeriodMs = 5000;
constexpr size_t kQuietPeriodBytes = 1 << 20;
constexpr size_t kMaxFlushBytes = 4 << 20;  // takes about 10 ms
constexpr size_t kEntriesPerTransaction = 2;
constexpr size_t kEntriesPerBatch = 100;
constexpr size_t kOverdueBytesPerEntry = 64;  // less than any entry counts for

}  // namespace

void DeltaCutter::applied(size_t txn_bytes) {
  const size_t logged = txn_bytes + zab::kEntryOverheadBytes;
  logged_bytes_ += logged;
  ++logged_txns_;
  period_bytes_ += logged;
  if (period_bytes_ > kQuietPeriodBytes) is_quiet_ = false;
  has_advanced_ = true;
  const size_t pending = state_.pending_delta_bytes();
  const size_t before = std::max({std::exchange(pending_bytes_, pending), bytes_, room_.bytes});
  if (!state_.delta_begun()) return cut_if_due();
  build(kEntriesPerTransaction + (pending > before ? (pending - before) / kOverdueBytesPerEntry : 0));
}

void DeltaCutter::tick(Instant now) {
  if (room_.bytes == 0 || (period_end_ && now < *period_end_)) return;
  is_quiet_ = period_end_.has_value() && period_bytes_ <= kQuietPeriodBytes;
  period_end_ = now.plus_ms(kQuietPeriodMs);
  period_bytes_ = 0;
  if (!state_.delta_begun()) cut_if_due();
}

bool DeltaCutter::may_wait() const {
  if (room_.bytes == 0) return false;
  if (room_.is_store_busy || !deltas_.empty()) return true;
  return !is_quiet_ && logged_bytes_ <= DeltaRoom::kLogFactor * room_.bytes &&
         logged_txns_ <= kMaxLoggedTxns && state_.surviving_delta_bytes() <= room_.bytes;
}

void DeltaCutter::cut_if_due() {
  const bool has_changed_much = state_.pending_delta_bytes() > bytes_;
  if ((!has_changed_much && logged_bytes_ <= kMinLoggedBytes) || may_wait() || !may_cut()) return;
  has_changed_much ? begin() : cut();
}

void DeltaCutter::cut() {
  if (!may_cut() || state_.delta_begun()) return;
  is_cut_wanted_ = false;
  if (std::exchange(has_advanced_, false) || state_.pending_delta_bytes() > 0) begin();
}

void DeltaCutter::flush() {
  has_advanced_ = is_cut_wanted_ = false;
  if (suspended_) return;
  if (state_.delta_begun()) build(SIZE_MAX);
  if (!may_cut() || state_.pending_delta_bytes() == 0) return;
  begin();
  build(SIZE_MAX);
}

// Nothing depends on when a delta is whole: to the rest of the server, a later one looks like a slower disk.
void DeltaCutter::flush_soon() {
  if (unbuilt_bytes() <= kMaxFlushBytes) return flush();
  is_cut_wanted_ = state_.pending_delta_bytes() > 0;
  if (is_cut_wanted_) cut();
}

// A large delta waits until it is due. Even in steps, it would compete with the failover for the CPU.
void DeltaCutter::begin_epoch(Zxid start) {
  if (unbuilt_bytes() <= kMaxFlushBytes) flush();
  if (start > state_.last_applied()) epoch_ = {start, logged_zxid(state_.last_applied())};
}

void DeltaCutter::suspend() {
  flush();
  suspended_ = true;
}

void DeltaCutter::restart(bool is_reload) {
  if (!is_reload) epoch_ = {};
  state_.record_changes(true);
  suspended_ = has_advanced_ = is_cut_wanted_ = false;
  replaced_ = true;
  last_cut_ = Zxid{};
}

std::vector<znode::Delta> DeltaCutter::take(bool snapshot_ends) {
  if (state_.delta_begun()) build(kEntriesPerBatch);
  if (is_cut_wanted_) cut();
  PADDOCK_CHECK(!snapshot_ends || !has_new_, "a delta of a state whose snapshot ends only now");
  replaced_ = has_new_ = false;
  return std::exchange(deltas_, {});
}

void DeltaCutter::begin() {
  open_zxid_ = logged_zxid(state_.last_applied());
  open_bytes_ = state_.surviving_delta_bytes();
  state_.begin_delta();
}

void DeltaCutter::build(size_t entries) {
  std::optional<znode::Delta> delta = state_.build_delta(entries);
  if (!delta || state_.is_corrupt()) return;
  last_cut_ = delta->applied = open_zxid_;
  deltas_.push_back(std::move(*delta));
  has_new_ = replaced_;
  logged_bytes_ = logged_txns_ = 0;
}

}  // namespace paddock::replica
