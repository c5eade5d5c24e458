#include "server/etcd/lease_table.h"

#include <algorithm>
#include <functional>

namespace paddock::etcd {
namespace {

// A longer gap between two calls is a pause of the process, during which renewals wait in its sockets.
constexpr int64_t kMaxClockStepNs = 500'000'000;
constexpr int64_t kExpiryRetryMs = 1'000;

}  // namespace

void LeaseTable::advance(Instant now, bool is_running) {
  if (is_running_) clock_ns_ += std::clamp<int64_t>(now.ns - advanced_.ns, 0, kMaxClockStepNs);
  advanced_ = std::max(advanced_, now);
  is_running_ = is_running;
}

const Lease* LeaseTable::find(int64_t id) const {
  return leases_.find(id);
}

// One millisecond more, because now_ms() rounds down.
int64_t LeaseTable::full_deadline(const Lease& lease) const {
  return now_ms() + lease.record.ttl_s * 1000 + 1;
}

void LeaseTable::set(int64_t id, const LeaseRecord& record) {
  const size_t known = leases_.size();
  Lease& lease = leases_[id];
  const bool is_new = leases_.size() > known;
  if (lease.is_long()) --long_count_;
  lease.record = record;
  if (lease.is_long()) ++long_count_;
  lease.deadline_ms = full_deadline(lease);
  if (is_leading_ && is_new) enqueue(id, lease, lease.deadline_ms);
}

void LeaseTable::erase(int64_t id) {
  const Lease* lease = leases_.find(id);
  if (lease == nullptr) return;
  if (lease->is_long()) --long_count_;
  leases_.erase(id);
  if (queue_.size() > 2 * leases_.size() + 1024) rebuild_queue();
}

void LeaseTable::clear() {
  leases_.clear();
  long_count_ = 0;
  stop_leading();
}

void LeaseTable::start_leading(int64_t lease_clock_ms) {
  is_leading_ = true;
  lease_clock_offset_ms_ = lease_clock_ms - now_ms();
  for (auto& [id, lease] : leases_) {
    if (!lease.is_long()) {
      lease.deadline_ms = full_deadline(lease);
      continue;
    }
    // Both are at least the true remainder.
    const int64_t remaining_ms =
        std::min(lease.deadline_ms - now_ms(), lease.record.expires_ms - lease_clock_ms);
    lease.deadline_ms = now_ms() + std::max(remaining_ms, kTakeoverGraceMs) + 1;
  }
  rebuild_queue();
}

void LeaseTable::stop_leading() {
  is_leading_ = false;
  queue_ = {};
}

void LeaseTable::renew(int64_t id) {
  if (Lease* lease = leases_.find(id)) lease->deadline_ms = full_deadline(*lease);
}

void LeaseTable::enqueue(int64_t id, Lease& lease, int64_t at_ms) {
  lease.queued_ms = at_ms;
  queue_.emplace_back(at_ms, id);
  std::push_heap(queue_.begin(), queue_.end(), std::greater<>());
}

void LeaseTable::rebuild_queue() {
  queue_.clear();
  for (auto& [id, lease] : leases_) {
    lease.queued_ms = lease.deadline_ms;
    queue_.emplace_back(lease.deadline_ms, id);
  }
  std::make_heap(queue_.begin(), queue_.end(), std::greater<>());
}

bool LeaseTable::has_overdue() {
  while (!queue_.empty() && queue_.front().first <= now_ms()) {
    const auto [at_ms, id] = queue_.front();
    Lease* const lease = leases_.find(id);
    const bool is_valid = lease != nullptr && lease->queued_ms == at_ms;
    if (is_valid && lease->deadline_ms <= now_ms()) return true;
    std::pop_heap(queue_.begin(), queue_.end(), std::greater<>());
    queue_.pop_back();
    if (is_valid) enqueue(id, *lease, lease->deadline_ms);
  }
  return false;
}

std::optional<int64_t> LeaseTable::next_overdue() {
  if (!has_overdue()) return std::nullopt;
  const int64_t id = queue_.front().second;
  std::pop_heap(queue_.begin(), queue_.end(), std::greater<>());
  queue_.pop_back();
  enqueue(id, *leases_.find(id), now_ms() + kExpiryRetryMs);
  return id;
}

}  // namespace paddock::etcd
