// A member whose data is corrupt moves all of it to damaged-<n>, and continues as an empty server that may
// have lost promises (rule "forgotten promises"). Nothing is deleted. Earlier versions chose <n> separately
// in dataDir and dataLogDir.
//
// Invariant: DAMAGE holds the reason from before the first move until the server has entered an epoch again.
#pragma once

#include <string_view>

#include "protocol/base/result.h"
#include "server/store/directory/layout.h"
#include "server/store/env.h"

namespace paddock::store {

// Keeps an earlier reason. It can be repeated after a failure. Requires: the directories are locked.
Status quarantine_store(Env& env, const StoreDirectories& store, std::string_view reason);

}  // namespace paddock::store
