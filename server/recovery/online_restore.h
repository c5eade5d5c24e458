// The options with which a running server restores the tree: they raise etcd's revision and keep locks
// exclusive (restored_locks.h). Pure.
#pragma once

#include <functional>

#include "protocol/base/time.h"
#include "server/etcd/transfer/keyspace_restore.h"
#include "server/replica/restore/restore_options.h"

namespace paddock::recovery {

struct OnlineRestore {
  bool has_etcd = true;  // false: only the znodes are restored
  etcd::RevisionBump bump;
  etcd::BackupPuts puts;
  const etcd::KeyspaceRestore* keyspaces = nullptr;  // of this server, or null; must outlive the restore
  bool is_live_partial = false;                      // an earlier restore was interrupted
  std::function<WallTime()> clock;
};

replica::RestoreOptions restore_options(OnlineRestore restore);

}  // namespace paddock::recovery
