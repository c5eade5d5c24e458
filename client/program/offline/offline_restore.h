// restore --from --data-dir: fills the empty data directory of one server from a backup, before any server
// starts. The directory gets a new cluster identity in which that server stood alone, so the other servers
// start empty and copy it, and none of them serves before it has.
//
// Invariants
// 1. Nothing is written before the whole backup has been read and verified.
// 2. The stored tree has no sessions, no ephemeral nodes and no members, and etcd's revision is raised.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::tools {

// Requires: --from and --data-dir are given.
shell::ExitCode restore_offline(shell::Shell& shell, const shell::Arguments& arguments);

}  // namespace paddock::client::tools
