// Changes a backup before it replaces the whole tree, so that no lock of etcd or Consul gets a second holder.
// ZooKeeper's locks need nothing: their sessions expire, and their connections close. Pure.
//
// Each change is a transaction after backup.last_applied().
#pragma once

#include "protocol/base/time.h"
#include "server/etcd/transfer/held_keys.h"
#include "znode/state.h"

namespace paddock::recovery {

// Makes the backup's leases final, and adds the keys of `held`, which may be null. See held_keys.h.
void keep_etcd_locks(znode::State& backup, const etcd::BackupPuts& puts, const znode::State& live,
                     const etcd::HeldKeys* held, WallTime now);

// The sessions of `live` continue with exactly the keys that they hold there. The backup's other sessions
// are marked as ended, so that the agents release their keys. `live`: null if it is lost or incomplete.
void keep_consul_locks(znode::State& backup, const znode::State* live, WallTime now);

// For an offline restore, which cannot know the holders: ends all leases and sessions in the same ways, and
// delays new etcd locks.
void end_all_locks(znode::State& backup, int64_t lock_delay_ms, WallTime now);

}  // namespace paddock::recovery
