#include "server/zab/log/memory_log.h"

#include <algorithm>
#include <utility>

#include "protocol/base/check.h"

namespace paddock::zab {

MemoryLog::MemoryLog(const store::Recovered& recovered, size_t cache_limit)
    : cache_limit_(cache_limit),
      last_committed_(recovered.unloaded ? recovered.unloaded->last : recovered.checkpoint),
      cache_(cache_limit, last_committed_) {
  for (const store::Append& record : recovered.tail) tail_.push_back({record.zxid, record.txn});
}

const CommitCache& MemoryLog::verified_cache() {
  if (!cache_.is_intact()) {
    cache_ = CommitCache(cache_limit_, last_committed_);
    ++cache_faults_;
  }
  return cache_;
}

void MemoryLog::append(Zxid zxid, Bytes txn) {
  PADDOCK_CHECK(zxid > end(), "{:#x} appended after {:#x}", zxid.value, end().value);
  tail_.push_back({zxid, std::move(txn)});
}

bool MemoryLog::can_truncate_at(Zxid last) const {
  if (snapshot_ || last < last_committed_ || last < last_known_txn_) return false;
  // At the start of an epoch the log ends with an entry below it.
  if (last == last_committed_) return last.counter() != 0 || last == Zxid{};
  const auto next = std::ranges::upper_bound(tail_, last, {}, &LogEntry::zxid);
  if (next != tail_.begin() && std::prev(next)->zxid == last) return true;
  return last.counter() == 0 && next != tail_.end() && next->zxid.epoch() == last.epoch();
}

void MemoryLog::truncate(Zxid last) {
  PADDOCK_CHECK(can_truncate_at(last), "truncation at {:#x}, which is not in this log; committed {:#x}",
                last.value, last_committed_.value);
  while (!tail_.empty() && tail_.back().zxid > last) tail_.pop_back();
}

void MemoryLog::commit_to(Zxid zxid, Outgoing& out) {
  if (snapshot_) apply_snapshot(out);
  while (!tail_.empty() && tail_.front().zxid <= zxid) {
    LogEntry& entry = tail_.front();
    last_committed_ = entry.zxid;
    cache_.add(entry.zxid, entry.txn);
    out.emit(Committed{entry.zxid, std::move(entry.txn)});
    tail_.pop_front();
  }
  known_committed_ = std::max(known_committed_, std::min(zxid, last_committed_));
  if (known_committed_.counter() != 0) last_known_txn_ = known_committed_;
}

void MemoryLog::install_snapshot(Zxid base, std::deque<LogEntry> tail) {
  snapshot_ = base;
  tail_ = std::move(tail);
}

void MemoryLog::apply_snapshot(Outgoing& out) {
  PADDOCK_CHECK(snapshot_.has_value(), "no snapshot is pending; committed {:#x}", last_committed_.value);
  last_committed_ = *snapshot_;
  cache_ = CommitCache(cache_limit_, *snapshot_);
  out.emit(StateReplaced{*snapshot_});
  snapshot_.reset();
}

}  // namespace paddock::zab
