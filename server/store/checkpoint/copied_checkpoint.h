// Finds the newest complete state in a copy of a running server's checkpoint. The manifest of such a copy can
// list tables that were written after the copy had listed the directory. TableSet therefore also writes each
// manifest under a name of its own, and keeps that as long as the tables.
//
// Threads: any. Nothing is changed.
#pragma once

#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/env.h"

namespace paddock::store {

struct CopiedCheckpoint {
  Zxid applied;
  std::string manifest_name;  // that CURRENT names
  std::string manifest;       // the content that this file needs
};

// Reads all tables of the result, and verifies its digest. FaultKind::corrupt: no state is complete.
Result<CopiedCheckpoint> examine_copied_checkpoint(Env& env, const std::string& directory);

}  // namespace paddock::store
