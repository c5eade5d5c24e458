// The inputs of a recovery that do not come from the data: the disk, the time and a random number. They are
// parameters so that the simulator runs the same code as the commands.
#pragma once

#include <cstdint>

#include "protocol/base/time.h"
#include "server/store/directory/layout.h"
#include "server/store/env.h"
#include "server/store/log/wal.h"
#include "znode/options.h"

namespace paddock::recovery {

struct Context {
  store::Env& env;
  WallTime now;
  uint64_t token = 1;  // identifies the new epoch; random, and not 0
  store::WalOptions wal = {};
};

// The real file system and clock, and a new token.
Context system_context();

// Options that load every tree, for callers that do not know the server's settings.
znode::Options options_for_any_tree();

}  // namespace paddock::recovery
