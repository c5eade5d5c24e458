// PAIR holds one random id in both dataDir and a separate dataLogDir. Two stores that began independently can
// have checkpoints and logs that fit each other, as when a server has started before its two volumes were
// mounted. The id keeps a start from replaying the log of one onto the checkpoint of the other.
//
// The id outlasts a quarantine and the replacement of one disk, so a member's earlier log still counts as its
// own. A missing or invalid file matches any id, because earlier releases write none.
#pragma once

#include <cstdint>

#include "protocol/base/result.h"
#include "server/store/directory/layout.h"
#include "server/store/env.h"

namespace paddock::store {

// Whether both directories have an id, and the two differ.
Result<bool> are_of_different_stores(Env& env, const StoreDirectories& store);

// Gives both directories the id of dataDir, or else that of dataLogDir, or else `unused`. Durable when it
// returns. Does nothing if they are one directory.
Status pair_directories(Env& env, const StoreDirectories& store, uint64_t unused);

}  // namespace paddock::store
