// Makes room for a start on a full disk, before that start writes anything.
//
// It removes only what BASE, the checkpoint's manifest or the log proves obsolete: an interrupted snapshot, a
// partly filled checkpoint, replaced bases and tables, and segments that were purged or kept for reuse. It
// never touches quarantined, set-aside or imported data.
#pragma once

#include "protocol/base/result.h"
#include "server/store/directory/base.h"
#include "server/store/env.h"

namespace paddock::store {

// Requires: the directories are locked, and the log of `base` exists. A record that cannot be read proves
// nothing, and is left for startup to report.
Status remove_temporary_files(Env& env, const StoreDirectories& directories, const Base& base);

}  // namespace paddock::store
