// The checkpoint: the applied state on disk, advanced by deltas (docs/internals/disk.md). Each delta becomes
// one sorted table in LevelDB's format.
//
// Owner: the checkpoint thread, after open() and load() on the start thread. A failed write is fail-stop.
//
// Invariants
// 1. Each delta is stored with its zxid and the checksum of the resulting state, so a loaded state is the
//    state after exactly one transaction.
// 2. A delta is durable before applied() moves and before the log below it may be purged.
// 3. No file of the stored state is replaced or removed before load() has verified it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/checkpoint/checkpoint_image.h"
#include "server/store/env.h"
#include "server/store/space_budget.h"
#include "znode/checkpoint/delta.h"
#include "znode/state.h"

namespace paddock::store {

class Retention;
class TableSet;

struct CheckpointOptions {
  size_t delta_bytes = 4 << 20;  // a delta on a small volume, to which the thresholds of merges are scaled
  size_t max_tables = 512;       // a scan holds the index and one block of each table in memory
  size_t merge_width = 16;       // tables that are merged at once to lower their number
  SpaceGauge free_bytes = unknown_space;  // a small volume holds less garbage
  // Called on any thread when the checkpoint becomes corrupt. It still accepts deltas then. If this is not
  // set, a table that cannot be read is fail-stop.
  std::function<void(const Fault&)> on_corruption = {};
  std::shared_ptr<Retention> retention = {};  // null: nothing is kept for copies of the running server
};

class Checkpoint {
 public:
  // A missing or empty directory gives an empty checkpoint.
  static Result<std::unique_ptr<Checkpoint>> open(Env& env, const std::string& directory,
                                                  const CheckpointOptions& options = {});
  ~Checkpoint();

  // True if an earlier version left a log or manifest with an invalid record. load() may then give an older
  // state than the last one written. Startup accepts that if the transaction log has the rest.
  bool is_broken() const;
  // Fills `state`; true if there was a state to load. `floor` is the last checkpoint that the log has
  // recorded. An older checkpoint has lost data and is rejected.
  Result<bool> load(znode::State& state, Zxid floor);
  // The checks of load() that read no table.
  Result<bool> check(Zxid floor) const;

  // Writes the next delta atomically and durably. Waits if merges have fallen far behind.
  // Requires: load() was called, or the checkpoint was empty; deltas are consecutive.
  // `on_progress` gets the number of further bytes of the delta that have gone into its table.
  Status write(znode::Delta delta, const std::function<void(size_t)>& on_progress = {});
  // Writes a part of a state that the next write() completes. Requires: write() has not been called.
  Status fill(znode::Delta entries);
  // Returns when the merges that the writes so far have caused are complete.
  Status await_merges();
  // The state at applied(). Requires: load() was called; the checkpoint outlives the image.
  std::unique_ptr<CheckpointImage> open_image() const;
  Zxid applied() const;            // of the last durable delta
  uint64_t live_bytes() const;     // of the current tables
  uint64_t garbage_bytes() const;  // of the obsolete entries in them
  uint64_t written_bytes() const;  // to its files since it was opened

  // --- One other thread may call these while the owner writes.
  // Reads all tables through `reader`, and compares their content with the stored digest. Changes nothing.
  Status verify(Env& reader) const;
  bool is_corrupt() const;
  TableSet& tables();
  // Returns the tables that a rebuild must replace. All later ones hold deltas. Requires: is_corrupt().
  Result<std::vector<std::shared_ptr<Table>>> seal_corrupt_tables();
  // Starts to collect garbage that is below the usual threshold.
  Status reclaim_space();

 private:
  struct Impl;
  explicit Checkpoint(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace paddock::store
