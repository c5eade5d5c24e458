// What a server of an ensemble does with damaged data (rule "forgotten promises"): it puts all of it aside,
// under a name that tells, and starts as an empty one that knows that it may have forgotten promises. Nothing
// is deleted.
//
//   paddock/DAMAGE        why; from before anything is put aside until the server has entered an epoch again
//   paddock/damaged-<n>/  what was put aside; earlier versions numbered dataDir and dataLogDir separately
#pragma once

#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/store/directory/base.h"
#include "server/store/env.h"

namespace paddock::store {

inline constexpr std::string_view kDamagedPrefix = "damaged-";

// Whether this entry of a paddock directory is kept for the operator: damaged files, or a tree that a repair
// has replaced. The server never removes or moves such an entry.
bool is_quarantined(std::string_view name);

// Why this server may have forgotten a promise; empty if it has not.
Result<std::string> read_damage(Env& env, const StoreDirectories& directories);
// Notes `why` durably, unless an earlier reason stands; then puts the data aside.
Status put_damage_aside(Env& env, const StoreDirectories& directories, std::string_view why);
Status forget_damage(Env& env, const StoreDirectories& directories);

}  // namespace paddock::store
