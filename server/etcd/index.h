// Index: etcd's multi-version keyspace, derived from the log nodes. It has the keys in order, the changes
// in the order of their positions, and the keys of each lease.
//
// On the leader it also holds the changes that are planned but not yet applied. They lie above all applied
// changes, so a read at an applied revision does not see them, and the planner needs no second structure.
//
// Owner: Store. The data of a log node must stay valid until remove() or rebind() has been called for it.
//
// Invariants
// 1. Changes are added in the order of their positions.
// 2. Nodes are removed in the order of collect_garbage(): for each change, first the versions that it ended,
//    and then the change itself if it is a tombstone. In any other order a rebuild revives deleted keys.
// 3. A pointer to a key stays valid while a read at an intact position can see the key.
// 4. A key is filed under the lease of its newest version, also after its deletion. A deletion therefore
//    touches only the Key objects, which takes about as long as counting them.
//
// An example of the sweep order, with a compaction at revision 7:
//
//   revision  change       the sweep removes
//   2         put a        nothing, because this change ended no version
//   3         put b        nothing
//   4         put a        node 2
//   5         delete a, b  nodes 4 and 3, in key order, and then the tombstone 5
//   6         put b        nothing; node 6 stays while b has this version
//   7         put c        nothing
//
// A server can restart after any removal, and rebuilds the index from the nodes that are left. Each prefix of
// the order 2, 4, 3, 5 gives the same keys at revision 7, b and c. If the tombstone went before node 4, key a
// would exist again.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/etcd/budget.h"
#include "server/etcd/hash_map.h"
#include "server/etcd/key_tree.h"
#include "server/etcd/layout.h"

namespace paddock::etcd {

struct Deletion {
  // The first key that is not below `name`, or null. Requires: swept == 0.
  const Key* first_from(std::string_view name) const;

  std::vector<Key*> keys;  // in key order
  size_t swept = 0;        // so many of the first keys are no longer valid
  int64_t kept_bytes = 0;  // the memory of its versions while it is at the compaction revision
};

// A put, which has `key`, or a tombstone, which has `deletion`.
struct Change {
  Position position = 0;
  Key* key = nullptr;
  std::unique_ptr<Deletion> deletion;
  int64_t history_before = 0;  // the bytes that all earlier changes have turned into history
};

class Index {
 public:
  using Log = std::deque<Change>;
  // The memory of a version beyond its encoded KeyValue.
  static constexpr int64_t kVersionOverhead = 240;
  // The quota uses this size instead. etcd's file has a revision key of 17 bytes and a header of 16 for each
  // version, in pages that it fills to 90 %. Only the leader applies the quota, so servers may differ here.
  static constexpr int64_t kQuotaOverhead = 40;

  // --- Reads
  const KeyTree& keys() const { return keys_; }
  // Null if a read at `at` does not see the key.
  const Version* get(std::string_view name, Position at) const;
  // Calls visit(const Version&) in key order until it returns false. Returns false if it was stopped.
  template <class Visit>
  bool for_each(const KeyRange& range, Position at, Visit visit) const {
    return keys_.for_each(range, at, false, [&](const Key& key) {
      const Version* version = key.at(at);
      return version == nullptr || visit(*version);
    });
  }
  bool has_any(const KeyRange& range, Position at) const;

  // --- The keys of a lease
  // In no order. It takes time in proportion to lease_size(). Requires: `at` is above all applied changes.
  std::vector<std::string_view> keys_of_lease(int64_t lease, Position at) const;
  // With the planned changes.
  bool has_keys(int64_t lease) const;
  // The live keys that have a lease, with the planned changes, in no order.
  std::vector<const Key*> leased_keys() const;
  // The number of keys that are filed under the lease, live or not.
  int64_t lease_size(int64_t lease) const;
  // The lowest and the highest name that these keys can have. Nothing for a lease with few keys.
  std::optional<std::pair<std::string_view, std::string_view>> lease_bounds(int64_t lease) const;
  // The keys with a put from `at` on, which may have had another lease before it.
  std::vector<const Key*> keys_put_from(Position at) const;
  // The work of deleting the keys of the lease, in the units of a Budget.
  int64_t revocation_units(int64_t lease) const;

  // --- The log
  // The changes that are not yet swept, with the planned ones.
  const Log& log() const { return log_; }
  // The first change at or above `position`.
  Log::const_iterator log_from(Position position) const;
  // Whether the sweep has left every version that a read at `at` sees.
  bool is_intact(Position at) const { return at > swept_; }
  // The log has every change from this position on.
  Position log_floor() const { return log_floor_; }
  // The quota's charge for the live versions and the history above the compaction revision. It includes the
  // planned changes.
  int64_t size_bytes(int64_t compact_revision) const;
  // The memory of all log nodes, also of those that the sweep has yet to remove.
  int64_t stored_bytes() const { return stored_bytes_; }
  // What the sweep must leave of the keys that this revision deleted, while it is the compaction revision.
  int64_t kept_bytes(int64_t revision) const;
  // Whether the revision exists in the log, and changes no key.
  bool is_empty_revision(int64_t revision) const;

  // --- Applied changes. Each returns false if the data is malformed or the call breaks an invariant, and the
  // index must then be rebuilt.
  // A log node was created. If the change is the oldest planned one, it is now applied.
  [[nodiscard]] bool add(Position position, std::string_view data);
  // A log node is about to be deleted.
  [[nodiscard]] bool remove(Position position, std::string_view data);
  // The sweep removes the value of a version, which `data` replaces.
  [[nodiscard]] bool rebind(Position position, std::string_view data);
  // After a rebuild: the history below `compact_revision` may be incomplete.
  void distrust_below(int64_t compact_revision);

  // --- Planned changes. Both return the data of the log node.
  // `existing`: what keys().find() returns for the key.
  std::string_view plan_put(Position position, const KeyValue& kv, Key* existing);
  std::string_view plan_deletion(Position position, const Tombstone& tombstone);
  // Takes back the planned changes from `position` on.
  void roll_back(Position position);

  // --- The sweep
  enum class SweepState : uint8_t { done, needs_trim, has_garbage };
  SweepState sweep_state(int64_t compact_revision) const;
  // Passes over the changes that leave nothing to collect.
  void trim(int64_t compact_revision, Budget& budget);
  // Reports the next log nodes to delete, in order, until `visit` returns false. Watchers still need the keys
  // of the changes at the compaction revision, so the large versions that these ended only lose their values;
  // `strip` is then that version.
  void collect_garbage(int64_t compact_revision,
                       const std::function<bool(Position node, const Version* strip)>& visit) const;

 private:
  // One of the versions that a change has ended.
  struct Cursor {
    Position change = 0;
    size_t item = 0;
  };

  struct LeasedKeys {
    boost::unordered_flat_set<Key*> keys;                         // not empty
    std::unique_ptr<std::pair<std::string, std::string>> bounds;  // they never shrink
  };

  void put(Position position, std::string_view data, const KeyValue& kv, Key* key);
  void erase(Position position, const Tombstone& tombstone, std::string_view data);
  void end_version(Key& key, Position position);
  void revive(Key& key);
  void set_lease(Key& key, int64_t lease);
  void erase_key(Key& key);
  void drop_log_before(Position position);
  Key* key_to_sweep(Position position, std::string_view name) const;
  // Calls visit(cursor, version or null) for the changes of the revision, from `stripped_` on.
  template <class Visit>
  void for_each_unstripped(int64_t revision, Visit visit) const;

  KeyTree keys_;
  Log log_;
  std::deque<std::string> planned_;  // the data of the last changes of the log
  HashMap<int64_t, LeasedKeys> leased_;
  Position log_floor_ = 0;
  Position swept_ = 0;  // the highest end of a version that was removed or stripped
  Cursor stripped_;
  int64_t live_bytes_ = 0;
  int64_t stored_bytes_ = 0;
  int64_t history_bytes_ = 0;  // only its differences to Change::history_before have a meaning
};

}  // namespace paddock::etcd
