// Opens a copy of a running server that a start cannot recognize, or has doubts about, on an operator's word.
#pragma once

#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/copy/live_copy.h"
#include "server/store/env.h"

namespace paddock::recovery {

// For StoreOptions::epoch_start. A negative zxid if the lineage does not tell.
Zxid epoch_start_of(std::string_view lineage);

// Marks the store as a copy, so that a member votes as copies do, and repairs it. Changes nothing unless it
// holds a complete state. It can be repeated after a failure. Requires: no server can open the store.
Result<store::LiveCopy> accept_copy(store::Env& env, const store::StoreDirectories& directories);

}  // namespace paddock::recovery
