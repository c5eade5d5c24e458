#include "server/etcd/index.h"

#include <algorithm>
#include <utility>

#include "protocol/etcd/codec.h"

namespace paddock::etcd {
namespace {

// Removing a smaller value would cost more than it frees.
constexpr uint32_t kStripThreshold = 256;
// Bounds the changes without garbage that one call of collect_garbage() passes over.
constexpr int kMaxChangesScanned = 8192;
// The keys of a lease are deleted in key order. For many of them a scan of the tree is cheaper than a sort.
constexpr int64_t kUnitsPerSortedKey = 16;
constexpr int64_t kScannedKeysPerUnit = 2;
constexpr size_t kMinKeysForBounds = 64;
constexpr size_t kRevivalPrefetch = 16;

// Against the quota.
int64_t cost_of(const Version& version) {
  return version.size + Index::kQuotaOverhead;
}

int64_t memory_of_node(std::string_view data) {
  return std::ssize(data) + Index::kVersionOverhead;
}

bool leaves_garbage(const Change& change) {
  return change.deletion || change.key->at(change.position) != nullptr;
}

// A version that began in the same revision is itself an event of that revision.
bool needs_strip(const Version* ended) {
  return ended != nullptr && ended->size - ended->key_size > kStripThreshold &&
         revision_of(ended->begin) < revision_of(ended->end);
}

}  // namespace

const Key* Deletion::first_from(std::string_view name) const {
  const auto found =
      std::partition_point(keys.begin(), keys.end(), [&](const Key* key) { return key->name() < name; });
  return found == keys.end() ? nullptr : *found;
}

// --- Reads

const Version* Index::get(std::string_view name, Position at) const {
  const Key* key = keys_.find(name);
  return key == nullptr ? nullptr : key->at(at);
}

bool Index::has_any(const KeyRange& range, Position at) const {
  return !for_each(range, at, [](const Version&) { return false; });
}

// --- The keys of a lease

std::vector<std::string_view> Index::keys_of_lease(int64_t lease, Position at) const {
  std::vector<std::string_view> names;
  if (const LeasedKeys* found = leased_.find(lease); found != nullptr) {
    for (const Key* key : found->keys) {
      if (key->at(at) == &key->newest()) names.push_back(key->name());
    }
  }
  std::vector<const Key*> replaced = keys_put_from(at);
  std::sort(replaced.begin(), replaced.end());
  replaced.erase(std::unique(replaced.begin(), replaced.end()), replaced.end());
  for (const Key* key : replaced) {
    if (lease != 0 && key->lease_at(at) == lease) names.push_back(key->name());
  }
  return names;
}

bool Index::has_keys(int64_t lease) const {
  const LeasedKeys* found = leased_.find(lease);
  if (found == nullptr) return false;
  const boost::unordered_flat_set<Key*>& leased = found->keys;
  if (static_cast<int64_t>(leased.size()) <= keys_.live())
    return std::any_of(leased.begin(), leased.end(), [](const Key* key) { return key->newest().is_live(); });
  // Most of its keys may be deleted, and the tree skips those.
  return !keys_.for_each({kZeroByte, kZeroByte}, kNever, false,
                         [&](const Key& key) { return key.lease != lease || !key.newest().is_live(); });
}

std::vector<const Key*> Index::leased_keys() const {
  std::vector<const Key*> live;
  for (const auto& entry : leased_) {
    for (const Key* key : entry.second.keys) {
      if (key->newest().is_live()) live.push_back(key);
    }
  }
  return live;
}

int64_t Index::lease_size(int64_t lease) const {
  const LeasedKeys* found = leased_.find(lease);
  return found == nullptr ? 0 : static_cast<int64_t>(found->keys.size());
}

std::optional<std::pair<std::string_view, std::string_view>> Index::lease_bounds(int64_t lease) const {
  const LeasedKeys* found = leased_.find(lease);
  if (found == nullptr || !found->bounds) return std::nullopt;
  return std::pair<std::string_view, std::string_view>(*found->bounds);
}

std::vector<const Key*> Index::keys_put_from(Position at) const {
  std::vector<const Key*> keys;
  for (auto change = log_from(at); change != log_.end(); ++change) {
    if (!change->deletion) keys.push_back(change->key);
  }
  return keys;
}

int64_t Index::revocation_units(int64_t lease) const {
  const int64_t size = lease_size(lease);
  return std::min(size * kUnitsPerSortedKey, std::max(size, keys_.live()) / kScannedKeysPerUnit);
}

// --- The log

// Most callers look for a recent change, so the search begins at the end.
Index::Log::const_iterator Index::log_from(Position position) const {
  auto high = log_.end();
  auto low = high;
  for (ptrdiff_t step = 1; low != log_.begin(); step *= 4) {
    low -= std::min(step, low - log_.begin());
    if (low->position < position) break;
    high = low;
  }
  return std::partition_point(low, high, [&](const Change& change) { return change.position < position; });
}

int64_t Index::size_bytes(int64_t compact_revision) const {
  const Position kept = end_of(compact_revision);
  // The leader asks for each put, and the sweep has usually come close to `kept`.
  auto first = log_.begin();
  if (first != log_.end() && first->position < kept) ++first;
  if (first != log_.end() && first->position < kept) first = log_from(kept);
  return live_bytes_ + (first == log_.end() ? 0 : history_bytes_ - first->history_before);
}

int64_t Index::kept_bytes(int64_t revision) const {
  int64_t bytes = 0;
  for (auto change = log_from(position_of(revision));
       change != log_.end() && change->position < end_of(revision); ++change) {
    if (change->deletion) bytes += change->deletion->kept_bytes;
  }
  return bytes;
}

bool Index::is_empty_revision(int64_t revision) const {
  const auto first = log_from(position_of(revision));
  return log_from(end_of(revision)) - first == 1 && first->deletion && first->deletion->keys.empty();
}

// --- Changes

void Index::set_lease(Key& key, int64_t lease) {
  if (key.lease == lease) return;
  if (key.lease != 0) {
    LeasedKeys& left = *leased_.find(key.lease);
    left.keys.erase(&key);
    if (left.keys.empty()) leased_.erase(key.lease);
  }
  key.lease = lease;
  if (lease == 0) return;
  LeasedKeys& joined = leased_[lease];
  joined.keys.insert(&key);
  const auto widen = [&](std::string_view name) {
    if (name < joined.bounds->first) joined.bounds->first = name;
    if (name > joined.bounds->second) joined.bounds->second = name;
  };
  if (joined.bounds) return widen(key.name());
  if (joined.keys.size() < kMinKeysForBounds) return;
  joined.bounds = std::make_unique<std::pair<std::string, std::string>>(key.name(), key.name());
  for (const Key* other : joined.keys) widen(other->name());
}

void Index::erase_key(Key& key) {
  set_lease(key, 0);
  keys_.erase(key);
}

void Index::end_version(Key& key, Position position) {
  Version& version = key.newest();
  version.end = position;
  live_bytes_ -= cost_of(version);
  history_bytes_ += cost_of(version);
}

void Index::revive(Key& key) {
  Version& version = key.newest();
  version.end = kNever;
  live_bytes_ += cost_of(version);
}

void Index::put(Position position, std::string_view data, const KeyValue& kv, Key* key) {
  const Version version{position, kNever, data.data(), static_cast<uint32_t>(data.size()),
                        static_cast<uint32_t>(kv.key.size())};
  const int64_t history_before = history_bytes_;
  if (key == nullptr) {
    key = &keys_.insert(version);
  } else {
    if (key->newest().is_live()) {
      end_version(*key, position);
    } else {
      KeyTree::note_change(*key->leaf, 1, position);
    }
    key->push(version);
  }
  set_lease(*key, kv.lease);
  live_bytes_ += cost_of(version);
  stored_bytes_ += memory_of_node(data);
  log_.push_back({position, key, nullptr, history_before});
}

void Index::erase(Position position, const Tombstone& tombstone, std::string_view data) {
  auto deletion = std::make_unique<Deletion>();
  std::vector<Key*>& keys = deletion->keys;
  const int64_t history_before = history_bytes_;
  history_bytes_ += std::ssize(data) + kQuotaOverhead;
  stored_bytes_ += memory_of_node(data);

  // Neighbours share a leaf, so its ancestors are updated once for all of them.
  KeyLeaf* leaf = nullptr;
  int64_t deleted = 0;
  const auto delete_key = [&](Key& key) {
    if (!key.newest().is_live() || (tombstone.lease != 0 && key.lease != tombstone.lease)) return true;
    if (key.leaf != leaf) {
      if (leaf != nullptr) KeyTree::note_change(*leaf, -deleted, position);
      leaf = key.leaf;
      deleted = 0;
    }
    ++deleted;
    keys.push_back(&key);
    end_version(key, position);
    const Version& ended = key.newest();
    deletion->kept_bytes += (needs_strip(&ended) ? ended.key_size : ended.size) + kVersionOverhead;
    return true;
  };
  if (tombstone.lease == 0) {
    if (!tombstone.range.is_single()) {
      Budget budget = Budget::unlimited();
      int64_t count = 0;
      keys_.count(tombstone.range, position, budget, count);
      keys.reserve(static_cast<size_t>(count));
    }
    keys_.for_each(tombstone.range, position, false, delete_key);
  } else if (const LeasedKeys* found = leased_.find(tombstone.lease); found != nullptr) {
    const boost::unordered_flat_set<Key*>& leased = found->keys;
    if (revocation_units(tombstone.lease) < static_cast<int64_t>(leased.size()) * kUnitsPerSortedKey) {
      keys.reserve(std::min(leased.size(), static_cast<size_t>(keys_.live())));
      keys_.for_each({kZeroByte, kZeroByte}, position, false, delete_key);
    } else {
      std::vector<std::pair<std::string_view, Key*>> named;
      named.reserve(leased.size());
      for (Key* key : leased) named.emplace_back(key->name(), key);
      std::sort(named.begin(), named.end());
      for (const auto& [name, key] : named) delete_key(*key);
    }
  }
  if (leaf != nullptr) KeyTree::note_change(*leaf, -deleted, position);
  log_.push_back({position, nullptr, std::move(deletion), history_before});
}

bool Index::add(Position position, std::string_view data) {
  if (!planned_.empty()) {
    const Change& change = log_[log_.size() - planned_.size()];
    if (change.position != position || planned_.front() != data) return false;
    if (!change.deletion) change.key->put_at(position)->data = data.data();
    planned_.pop_front();
    return true;
  }
  if (position < log_floor_ || (!log_.empty() && position <= log_.back().position)) return false;
  if (const std::optional<KeyValue> kv = decode_put(data)) {
    put(position, data, *kv, keys_.find(kv->key));
    return true;
  }
  const std::optional<Tombstone> tombstone = decode_tombstone(data);
  if (tombstone) erase(position, *tombstone, data);
  return tombstone.has_value();
}

std::string_view Index::plan_put(Position position, const KeyValue& kv, Key* existing) {
  std::string& data = planned_.emplace_back();
  encode(kv, data);
  put(position, data, kv, existing);
  return data;
}

std::string_view Index::plan_deletion(Position position, const Tombstone& tombstone) {
  const std::string& data = planned_.emplace_back(encode_tombstone(tombstone));
  erase(position, tombstone, data);
  return data;
}

void Index::roll_back(Position position) {
  if (planned_.empty()) return;
  const Position first = std::max(position, log_[log_.size() - planned_.size()].position);
  for (; !planned_.empty() && log_.back().position >= first; planned_.pop_back(), log_.pop_back()) {
    const Change& change = log_.back();
    history_bytes_ = change.history_before;
    stored_bytes_ -= memory_of_node(planned_.back());
    if (change.deletion) {
      const std::vector<Key*>& keys = change.deletion->keys;
      for (size_t i = 0, revived = 1; i < keys.size(); ++i, ++revived) {
        if (i + kRevivalPrefetch < keys.size()) __builtin_prefetch(keys[i + kRevivalPrefetch]);
        revive(*keys[i]);
        if (i + 1 < keys.size() && keys[i + 1]->leaf == keys[i]->leaf) continue;
        KeyTree::note_undo(*keys[i]->leaf, static_cast<int64_t>(std::exchange(revived, 0)), first);
      }
      continue;
    }
    Key& key = *change.key;
    live_bytes_ -= cost_of(key.newest());
    if (!key.has_older()) {
      KeyTree::note_undo(*key.leaf, 0, first);
      erase_key(key);
      continue;
    }
    key.pop_newest();
    set_lease(key, key.newest().decoded().lease);
    if (key.newest().end == change.position) {
      revive(key);
    } else {
      KeyTree::note_undo(*key.leaf, -1, first);
    }
  }
}

// --- The sweep

void Index::drop_log_before(Position position) {
  while (!log_.empty() && log_.front().position < position) {
    log_floor_ = std::max(log_floor_, log_.front().position + 1);
    log_.pop_front();
  }
}

// The sweep usually removes the version that the second change of the log has ended, which saves a search.
Key* Index::key_to_sweep(Position position, std::string_view name) const {
  Key* const next = log_.size() > 1 ? log_[1].key : nullptr;
  return next != nullptr && next->oldest().begin == position ? next : keys_.find(name);
}

bool Index::remove(Position position, std::string_view data) {
  stored_bytes_ -= memory_of_node(data);
  const std::optional<KeyValue> kv = decode_put(data);
  if (!kv) {
    const auto change = log_from(position);
    if (change == log_.end() || change->position != position || !change->deletion) return false;
    if (change->deletion->swept != change->deletion->keys.size()) return false;
    drop_log_before(position + 1);
    return true;
  }
  Key* key = key_to_sweep(position, kv->key);
  if (key == nullptr || key->oldest().begin != position) return false;
  // During a rebuild the change that ended the version may not be loaded yet. It then looks live, and the
  // sweep has passed the whole log.
  const Position end = key->oldest().end;
  if (!planned_.empty() && end >= log_[log_.size() - planned_.size()].position) return false;
  drop_log_before(end);
  if (end == kNever) {
    live_bytes_ -= cost_of(key->newest());
  } else {
    swept_ = std::max(swept_, end);
    if (log_.empty() || log_.front().position != end) return false;
    if (Deletion* deletion = log_.front().deletion.get()) {
      if (deletion->swept == deletion->keys.size() || deletion->keys[deletion->swept] != key) return false;
      ++deletion->swept;
    }
  }
  if (key->has_older()) {
    key->pop_oldest();
  } else {
    erase_key(*key);
  }
  return true;
}

bool Index::rebind(Position position, std::string_view data) {
  const std::optional<KeyValue> kv = decode_put(data);
  Key* key = kv ? keys_.find(kv->key) : nullptr;
  Version* version = key != nullptr ? key->put_at(position) : nullptr;
  if (version == nullptr) return false;
  if (version->is_live()) {  // as in remove()
    live_bytes_ += static_cast<int64_t>(data.size()) - version->size;
  } else {
    swept_ = std::max(swept_, version->end);
  }
  stored_bytes_ += static_cast<int64_t>(data.size()) - version->size;
  version->data = data.data();
  version->size = static_cast<uint32_t>(data.size());
  return true;
}

void Index::distrust_below(int64_t compact_revision) {
  if (compact_revision == 0) return;
  log_floor_ = std::max(log_floor_, position_of(compact_revision));
  swept_ = std::max(swept_, end_of(compact_revision) - 1);
}

template <class Visit>
void Index::for_each_unstripped(int64_t revision, Visit visit) const {
  auto change = log_from(std::max(stripped_.change, position_of(revision)));
  for (; change != log_.end() && change->position < end_of(revision); ++change) {
    const Position position = change->position;
    const size_t items = change->deletion ? change->deletion->keys.size() : 1;
    for (size_t item = position == stripped_.change ? stripped_.item : 0; item < items; ++item) {
      const Key* key = change->deletion ? change->deletion->keys[item] : change->key;
      if (!visit(Cursor{position, item}, key->at(position))) return;
    }
  }
}

Index::SweepState Index::sweep_state(int64_t compact_revision) const {
  if (log_.empty()) return SweepState::done;
  if (log_.front().position < position_of(compact_revision)) {
    return leaves_garbage(log_.front()) ? SweepState::has_garbage : SweepState::needs_trim;
  }
  if (stripped_.change >= end_of(compact_revision)) return SweepState::done;
  SweepState state = SweepState::needs_trim;
  for_each_unstripped(compact_revision, [&](Cursor, const Version* ended) {
    if (needs_strip(ended)) state = SweepState::has_garbage;
    return false;
  });
  return state;
}

void Index::trim(int64_t compact_revision, Budget& budget) {
  for (; !log_.empty() && log_.front().position < position_of(compact_revision); budget.spend()) {
    if (budget.is_spent() || leaves_garbage(log_.front())) return;
    drop_log_before(log_.front().position + 1);
  }
  Cursor reached{end_of(compact_revision), 0};
  for_each_unstripped(compact_revision, [&](Cursor cursor, const Version* ended) {
    const bool passes = !budget.is_spent() && !needs_strip(ended);
    if (!passes) reached = cursor;
    budget.spend();
    return passes;
  });
  stripped_ = reached;
}

void Index::collect_garbage(int64_t compact_revision,
                            const std::function<bool(Position, const Version*)>& visit) const {
  int scanned = 0;
  for (const Change& change : log_) {
    if (change.position >= position_of(compact_revision)) break;
    if (++scanned > kMaxChangesScanned) return;
    if (!change.deletion) {
      const Version* ended = change.key->at(change.position);
      if (ended != nullptr && !visit(ended->begin, nullptr)) return;
      continue;
    }
    const std::vector<Key*>& keys = change.deletion->keys;
    for (size_t i = change.deletion->swept; i < keys.size(); ++i) {
      if (!visit(keys[i]->at(change.position)->begin, nullptr)) return;
    }
    if (!visit(change.position, nullptr)) return;
  }
  for_each_unstripped(compact_revision, [&](Cursor, const Version* ended) {
    return ++scanned <= kMaxChangesScanned && (!needs_strip(ended) || visit(ended->begin, ended));
  });
}

}  // namespace paddock::etcd
