// HISTORY: what a server remembers of the history that it holds, as server/zab writes it
// (zab/identity/lineage.h): for each current epoch that may be the stored one after a crash. An earlier
// version of this server knows nothing of the file; the epoch that it enters has none, so what stands there
// is not taken for that one's.
#pragma once

#include <cstdint>
#include <string>

#include "protocol/base/result.h"
#include "server/store/contract.h"
#include "server/store/env.h"

namespace paddock::store {

// Of this current epoch; empty if there is none, or it cannot be read.
Result<std::string> read_lineage(Env& env, const std::string& directory, uint32_t current_epoch);
// To be called before the epochs are written; durable when it returns. Nothing is done without a lineage.
Status note_lineage(Env& env, const std::string& directory, const WriteEpochs& epochs);
// Stores `next_lineage` for the accepted epoch, so that note_lineage() finds it when that epoch is entered.
// It does not read the epochs, and may run while they are written. Requires: the current epoch is unchanged.
Status note_next_lineage(Env& env, const std::string& directory, const WriteEpochs& epochs);

}  // namespace paddock::store
