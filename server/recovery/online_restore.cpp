#include "server/recovery/online_restore.h"

#include <utility>

#include "server/recovery/restored_locks.h"

namespace paddock::recovery {

replica::RestoreOptions restore_options(OnlineRestore restore) {
  const auto held = [keyspaces = restore.keyspaces] {
    return keyspaces == nullptr ? nullptr : keyspaces->held_keys();
  };
  replica::RestoreOptions options{.skips_reserved = !restore.has_etcd, .is_forced = restore.bump.extra > 0};
  if (restore.has_etcd) {
    options.reserved_data = [held, bump = restore.bump, clock = restore.clock](const znode::State& snapshot,
                                                                               const znode::State& live) {
      const int64_t delay_ms = held() == nullptr ? etcd::kDefaultLockDelayMs : held()->lock_delay_ms();
      return etcd::restored_header(snapshot, live, bump, {clock().ms, delay_ms});
    };
  }
  options.amend = [held, restore = std::move(restore)](znode::State& snapshot, const znode::State& live) {
    recovery::keep_consul_locks(snapshot, restore.is_live_partial ? nullptr : &live, restore.clock());
    if (restore.has_etcd) recovery::keep_etcd_locks(snapshot, restore.puts, live, held(), restore.clock());
  };
  return options;
}

}  // namespace paddock::recovery
