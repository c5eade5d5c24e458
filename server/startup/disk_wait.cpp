#include "server/startup/disk_wait.h"

#include <utility>

#include "server/logging/logger.h"

namespace paddock {

Result<std::unique_ptr<store::Store>> DiskWait::open_placeholder(
    const Fault& reason, const store::StoreOptions& options, znode::State& state, store::Recovered& recovered,
    const store::StoreEvents& events, std::function<void()> on_offer) {
  auto locks = store::lock_existing(store::posix_env(), options.dirs().store(), options.lock_patience);
  if (!locks) return locks.fault();
  locks_ = std::move(*locks);

  store::StoreOptions placeholder;
  placeholder.data_dir = options.dirs().store().data + "/placeholder";  // it never exists on the disk
  placeholder.ensemble = true;
  placeholder.repairs = options.repairs;
  store::StoreEvents offered = events;
  offered.data_offered = std::move(on_offer);
  auto store = store::Store::open(memory_, placeholder, state, recovered, std::move(offered));
  recovered.damage = reason.message;
  logging::error(
      "disk_missing",
      {{"reason", reason.message},
       {"consequence",
        "this server does not vote, and has changed no file. Mount the disk, or unmount a volume that hides "
        "it. If the disk is "
        "mounted or lost, start the other servers: when a leader offers its data, this server quarantines "
        "its files and copies that data"}});
  return store;
}

}  // namespace paddock
