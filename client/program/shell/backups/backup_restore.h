// restore --from: replaces the tree of a running ensemble with a backup: all of it, only the znodes, or only
// etcd's keyspace.
//
// Invariants
// 1. Nothing is sent before the whole backup has been read and verified.
// 2. After a prompt or a wait, the present tree is read again. The plan on the screen and the pre-restore
//    backup therefore describe the tree that is replaced.
// 3. Without --allow-unsaved, nothing is sent before the pre-restore backup is durable. The exception is a
//    server that waits for an interrupted restore, which has no tree to save.
// 4. A server that would ignore a part of the request is sent nothing.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::shell {

// Both require that --from is given.
ExitCode restore_from_backup(Shell& shell, const Arguments& arguments);
ExitCode restore_etcd_from_backup(Shell& shell, const Arguments& arguments);

// The function for --data-dir. It writes a server's files, which this module does not know.
void set_offline_restore(ExitCode (*restore)(Shell& shell, const Arguments& arguments));

}  // namespace paddock::client::shell
