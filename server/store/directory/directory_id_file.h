// DIRECTORY_ID: a random number that distinguishes two data directories with the same server id. It survives
// restarts, moves and snapshots from the leader. A directory gets a new one after a wipe, a quarantine or a
// restore, and if it is a recognized copy (place_file.h).
//
// A new id is always safe, so a missing or corrupt file is replaced. Releases up to 0.4.0 ignore the file.
#pragma once

#include <cstdint>
#include <string>

#include "protocol/base/result.h"
#include "server/store/env.h"

namespace paddock::store {

// Returns the stored id, or else stores `unused` durably and returns it. Requires: the store is open.
Result<uint64_t> load_directory_id(Env& env, const std::string& directory, uint64_t unused);

}  // namespace paddock::store
