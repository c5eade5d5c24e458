#include "server/etcd/revision_holds.h"

#include <algorithm>
#include <utility>

namespace paddock::etcd {
namespace {

constexpr int64_t kUnitsPerDelayedStep = 12;

// Null for a tombstone.
Version* version_of_node(Index& index, Position position, std::string_view data) {
  const std::optional<KeyValue> kv = decode_put(data);
  Key* key = kv ? index.keys().find(kv->key) : nullptr;
  return key != nullptr ? key->put_at(position) : nullptr;
}

}  // namespace

RevisionHold::RevisionHold(RevisionHolds& holds, int64_t revision)
    : holds_(&holds), entry_(holds.holds_.emplace(revision, this)) {}

void RevisionHold::release() {
  if (holds_ != nullptr) std::exchange(holds_, nullptr)->holds_.erase(entry_);
}

int64_t RevisionHolds::held_bytes(const Index& index, int64_t compact_revision) const {
  return index.size_bytes(sweep_revision(compact_revision)) - index.size_bytes(compact_revision);
}

void RevisionHolds::expire(const Index& index, int64_t compact_revision, const ServiceOptions& options,
                           Instant now) {
  for (auto next = holds_.begin(); next != holds_.end() && next->first < compact_revision;) {
    RevisionHold& hold = *(next++)->second;
    const Instant compacted = hold.compacted_.value_or(now);
    hold.compacted_ = compacted;
    if (std::exchange(hold.has_progressed_, false)) hold.progressed_ = now;
    if (now >= hold.progressed_.plus_ms(options.hold_stall_ms) ||
        now >= compacted.plus_ms(options.hold_limit_ms)) {
      hold.release();
    }
  }
  // A snapshot must survive the deletion of all keys, which can be as large as the quota.
  const int64_t quota = options.quota_bytes > 0 ? options.quota_bytes : ServiceOptions{}.quota_bytes;
  const int64_t max_bytes = std::max(quota, static_cast<int64_t>(options.max_pending_bytes));
  while (!holds_.empty() && held_bytes(index, compact_revision) > max_bytes)
    holds_.begin()->second->release();
}

void RevisionHolds::clear() {
  while (!holds_.empty()) holds_.begin()->second->release();
  steps_.clear();
  copies_.clear();
  arrived_ = 0;
}

bool RevisionHolds::delay(Index& index, int64_t compact_revision, Position position, std::string_view data,
                          bool is_removal) {
  if (steps_.empty() && sweep_revision(compact_revision) == compact_revision) return false;
  Version* version = version_of_node(index, position, data);
  const int64_t ended = revision_of(version != nullptr ? version->end : position);
  const Step step{position, std::min(is_removal ? ended + 1 : ended, compact_revision), is_removal};
  if (steps_.empty() && is_due(step)) return false;
  // A node whose value was stripped before may already have a copy, with that value.
  const auto [copy, is_new] = copies_.try_emplace(position, data);
  if (is_new && version != nullptr) version->data = copy->second.data();
  steps_.push_back(step);
  ++arrived_;
  return true;
}

bool RevisionHolds::work(Index& index, const DataOf& data_of, Budget& budget) {
  // The index must catch up faster than the sweep goes on, whatever the budget.
  for (size_t owed = std::exchange(arrived_, 0); has_work(); steps_.pop_front()) {
    if (owed > 0) {
      --owed;
    } else if (budget.is_spent()) {
      break;
    } else {
      budget.spend(kUnitsPerDelayedStep);
    }
    const Step& step = steps_.front();
    const auto copy = copies_.find(step.position);
    if (step.is_removal) {
      if (copy == copies_.end() || !index.remove(step.position, copy->second)) return false;
    } else {
      const std::optional<std::string_view> stripped = data_of(step.position);
      if (!stripped) continue;  // its removal follows, and needs the copy
      if (!index.rebind(step.position, *stripped)) return false;
    }
    if (copy != copies_.end()) copies_.erase(copy);
  }
  return true;
}

}  // namespace paddock::etcd
