// Seeding: fills the empty directories of a server with a state, before any server runs there. It is the
// store's part of an offline restore.
//
// Invariants
// 1. It overwrites nothing except what an interrupted seeding has left.
// 2. RESTORING exists in the data directory from before the first change until after the last. FORMAT is
//    written last. No server starts with RESTORING and without FORMAT, so a crash leaves neither an empty nor
//    a partial tree to be served.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/store/directory/layout.h"
#include "server/store/env.h"
#include "server/store/log/wal.h"
#include "znode/state.h"

namespace paddock::store {

// The directories may be missing. They may hold what belongs to the machine rather than to the data, such as
// myid, and quarantined data. The fault names the first other entry. Requires: `dirs` is resolved (survey.h).
Status expect_seedable(Env& env, const DataDirs& dirs);

// `state` becomes the base, and the epoch of its last zxid becomes current, with `lineage`. Durable when it
// returns. Fails as expect_seedable() does, and while a server uses a directory.
Status seed_directories(Env& env, const DataDirs& dirs, const znode::State& state, const std::string& lineage,
                        const WalOptions& wal = {}, bool is_isolated = false);

}  // namespace paddock::store
