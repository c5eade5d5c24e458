#include "server/net/clients/output_budget.h"

namespace paddock::net {

void OutputBudget::Account::add(OutputBudget& budget, size_t bytes, size_t copied) {
  if (entries_.empty() || entries_.back().bytes + bytes > kFloorBytes) entries_.emplace_back();
  entries_.back().bytes += bytes;
  entries_.back().copied += copied;
  queued_bytes_ += bytes;
  copied_bytes_ += copied;
  budget.copied_bytes_ += copied;
}

void OutputBudget::Account::settle(OutputBudget& budget, size_t unsent) {
  auto entry = entries_.begin();
  for (; entry != entries_.end() && queued_bytes_ - entry->bytes >= unsent; ++entry) {
    queued_bytes_ -= entry->bytes;
    copied_bytes_ -= entry->copied;
    budget.copied_bytes_ -= entry->copied;
  }
  entries_.erase(entries_.begin(), entry);
  if (entries_.empty()) entries_.shrink_to_fit();
}

size_t OutputBudget::excess_for(size_t response_bytes) const {
  constexpr size_t kUsualResponseBytes = 1 << 20;
  if (response_bytes <= kFloorBytes) return 0;
  const size_t limit = response_bytes <= kUsualResponseBytes ? max_bytes_ : max_bytes_ / 4 * 3;
  const size_t used = used_bytes();
  return used > limit ? used - limit : 0;
}

// No request that could wait causes them, so they get a margin in which readers can catch up.
size_t OutputBudget::outdated_excess() const {
  constexpr size_t kMinMarginBytes = 4 << 20;
  const size_t limit = max_bytes_ + std::max(max_bytes_ / 4, kMinMarginBytes);
  const size_t outdated = handler_.outdated_output_bytes();
  return outdated > limit ? outdated - limit : 0;
}

}  // namespace paddock::net
