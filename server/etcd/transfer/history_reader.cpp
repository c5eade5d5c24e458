#include "server/etcd/transfer/history_reader.h"

#include <algorithm>
#include <utility>

#include "protocol/etcd/codec.h"

namespace paddock::etcd {
namespace {

constexpr int64_t kUnitsPerSelectedKey = 3;
constexpr int64_t kUnitsPerSortedVersion = 8;
constexpr int64_t kUnitsPerHistoryRecord = 4;

}  // namespace

HistoryReader::HistoryReader(Position base, Position first, Position until, size_t window)
    : base_(base), first_(first), until_(until), window_(window), cursor_{first} {
  begin_window(0);
}

void HistoryReader::begin_window(Position after) {
  phase_ = first_ > position_of(1) ? Phase::select : Phase::changes;
  after_ = after;
  is_last_window_ = true;
  resume_ = kZeroByte;
  entries_.clear();
  next_ = 0;
}

void HistoryReader::rewind() {
  cursor_ = {first_};
  change_ = {};
  if (after_ != 0) return begin_window(0);
  // The only window is still sorted.
  phase_ = Phase::old_versions;
  next_ = 0;
}

bool HistoryReader::read(const Index& index, Budget& budget, const Visit& visit) {
  while (!budget.is_spent()) {
    if (phase_ == Phase::changes) return read_changes(index, budget, visit);
    if (phase_ == Phase::select) {
      select(index, budget);
    } else if (phase_ == Phase::sort) {
      sort(budget);
    } else if (next_ < entries_.size()) {
      const Entry& entry = entries_[next_++];
      budget.spend(kUnitsPerHistoryRecord);
      const etcd_snapshot::Record put{etcd_snapshot::Record::put, revision_of(entry.position),
                                      entry.position & kMaxSub, entry.key->at(base_)->encoded()};
      if (!visit(put)) break;
    } else if (is_last_window_) {
      phase_ = Phase::changes;
    } else {
      begin_window(entries_.back().position);
    }
  }
  return false;
}

void HistoryReader::select(const Index& index, Budget& budget) {
  // Growing would copy the entries within one slice. Pages that stay unused take no memory.
  entries_.reserve(window_);
  const std::string from = std::move(resume_);
  const bool is_complete = index.keys().for_each({from, kZeroByte}, base_, false, [&](const Key& key) {
    if (budget.is_spent()) {
      resume_ = key.name();
      return false;
    }
    budget.spend(kUnitsPerSelectedKey);
    const Version* version = key.at(base_);
    if (version == nullptr || version->begin <= after_ || version->begin >= first_) return true;
    if (entries_.size() == window_) {
      is_last_window_ = false;
      if (version->begin > entries_.front().position) return true;
      std::pop_heap(entries_.begin(), entries_.end());
      entries_.pop_back();
      budget.spend(kUnitsPerSortedVersion);
    }
    entries_.push_back({version->begin, &key});
    std::push_heap(entries_.begin(), entries_.end());
    return true;
  });
  if (!is_complete) return;
  phase_ = Phase::sort;
  next_ = entries_.size();
}

// Heapsort, because it can stop after any step.
void HistoryReader::sort(Budget& budget) {
  for (; next_ > 0; --next_, budget.spend(kUnitsPerSortedVersion)) {
    if (budget.is_spent()) return;
    std::pop_heap(entries_.begin(), entries_.begin() + static_cast<ptrdiff_t>(next_));
  }
  phase_ = Phase::old_versions;
}

bool HistoryReader::read_changes(const Index& index, Budget& budget, const Visit& visit) {
  const EventFilter everything{std::string(kZeroByte), std::string(kZeroByte)};
  bool goes_on = true;
  for_each_event(index, everything, cursor_, until_, budget, [&](const Event& event) {
    if (!goes_on || budget.is_spent()) return false;
    budget.spend(kUnitsPerHistoryRecord);
    // etcd gives each key of a deletion its own number.
    change_.sub = change_.revision == event.kv.mod_revision ? change_.sub + 1 : 0;
    change_.revision = event.kv.mod_revision;
    if (event.type == EventType::put) {
      change_.kind = etcd_snapshot::Record::put;
      change_.bytes = event.kv.encoded;
    } else {
      deletion_.clear();
      encode(KeyValue{.key = event.kv.key}, deletion_);
      change_.kind = etcd_snapshot::Record::deletion;
      change_.bytes = deletion_;
    }
    goes_on = visit(change_);
    return true;
  });
  return cursor_.position >= until_;
}

}  // namespace paddock::etcd
