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
#include "server/store/env.h"
#include "server/store/log/wal.h"
#include "znode/state.h"

namespace paddock::store {

// `log_dir`: dataLogDir, or empty. The directories may be missing. They may hold what belongs to the machine
// rather than to the data, such as myid, and quarantined data. The fault names the first other entry.
Status expect_seedable(Env& env, const std::string& data_dir, const std::string& log_dir);

// `state` becomes the base, and the epoch of its last zxid becomes current, with `lineage`. Durable when it
// returns. Fails as expect_seedable() does, and while a server uses a directory.
Status seed_directories(Env& env, const std::string& data_dir, const std::string& log_dir,
                        const znode::State& state, const std::string& lineage, const WalOptions& wal = {});

// Fails if a seeding of `directory`, which is dataDir/paddock, was interrupted.
Status expect_no_seeding(Env& env, const std::string& directory);

inline constexpr char kSeedingMark[] = "RESTORING";
// The fault that expect_no_seeding() returns.
Fault interrupted_seeding(const std::string& directory);

}  // namespace paddock::store
