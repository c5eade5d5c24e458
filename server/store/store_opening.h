// Opens a store: locks its directories, executes the plan (directory/plan.h), and loads the checkpoint and
// the log. It blocks on the calling thread.
//
// A refusal changes no data. After a failure or a crash at any step, the next start continues.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/store/checkpoint/checkpoint.h"
#include "server/store/contract.h"
#include "server/store/directory/base.h"
#include "server/store/directory/plan.h"
#include "server/store/env.h"
#include "server/store/log/wal.h"
#include "server/store/store.h"

namespace paddock::store {

struct OpenedStore {
  StoreDirectories directories;
  Base base;
  uint64_t last_base_number = 0;  // the next base gets a higher one
  StoreLocks locks;
  std::unique_ptr<Wal> wal;
  std::unique_ptr<Checkpoint> checkpoint;  // null if it must still be filled from the base's snapshot
  Zxid noted_checkpoint;                   // the checkpoint's zxid, as the log records it
  bool damaged = false;                    // DAMAGE exists
  std::string repaired;                    // the corruption that this start has quarantined or removed
  std::vector<std::string> leftovers;      // Store::leftovers()
  std::optional<Zxid> live_copy_end;       // Store::live_copy_end()
  bool has_started_over = false;           // Store::has_started_over()
  Recovered recovered;
};

// Replaces the contents of `state` with the checkpoint.
Result<OpenedStore> open_store(Env& env, const StoreOptions& options, znode::State& state);

// The same for a tool, which decides nothing on the server's behalf: it refuses corrupt files, leaves
// ZooKeeper's data in place, and leaves a copy marked as a copy. `store` defaults to the server's own.
Result<OpenedStore> open_store_for_tool(Env& env, const StoreOptions& options, znode::State& state,
                                        const std::optional<StoreDirectories>& store = {});

// Returns the next action of a start. It opens the log and the checkpoint through `scratch`, whose changes
// must not reach the disk, but loads the tree only to compare it with ZooKeeper's data. If a server
// `is_running` there, its files may change at any time, and are opened only for that comparison.
StartPlan rehearse_start(Env& scratch, const StoreOptions& options, const znode::Options& tree,
                         bool is_running, const std::optional<StoreDirectories>& store = {});

}  // namespace paddock::store
