// The arguments and the result of Replica::restore().
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "znode/state.h"

namespace paddock::replica {

struct RestoreOptions {
  // The data that a restore gives the root of the reserved subtree. Null or nothing: that of the snapshot.
  std::function<std::optional<std::string>(const znode::State& snapshot, const znode::State& live)>
      reserved_data = nullptr;
  bool skips_reserved = false;  // the reserved subtree stays as it is. Requires: no reserved_data
  bool is_forced = false;       // also if the tree equals the snapshot's
  // Changes the snapshot once, when clients can no longer write to `live`. It runs after `reserved_data`.
  std::function<void(znode::State& snapshot, const znode::State& live)> amend = nullptr;
};

struct Restored {
  Zxid zxid;                               // from which the tree is the snapshot's
  std::string fault;                       // empty on success; says so if the tree has changed
  std::unique_ptr<znode::State> snapshot;  // returned because its destruction takes long
};

}  // namespace paddock::replica
