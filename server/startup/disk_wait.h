// DiskWait lets a member run while the disk of its dataDir or dataLogDir is missing (store/directory/plan.h).
// The member reports that it has lost its data, so it does not vote. Its store is a placeholder in memory,
// and no file changes. When a leader offers its data, the owner stops the server and starts it again with
// StoreOptions::replaces_missing_disk. The member has promised nothing by then.
//
// Owner: main; it must outlive the placeholder. Threads: the loop thread.
#pragma once

#include <functional>
#include <memory>

#include "protocol/base/result.h"
#include "server/inspect/overlay_env.h"
#include "server/store/store.h"

namespace paddock {

class DiskWait {
 public:
  // As Store::open(), and locks those of the server's directories that exist. Logs `reason`.
  Result<std::unique_ptr<store::Store>> open_placeholder(const Fault& reason,
                                                         const store::StoreOptions& options,
                                                         znode::State& state, store::Recovered& recovered,
                                                         const store::StoreEvents& events,
                                                         std::function<void()> on_offer);

 private:
  inspect::OverlayEnv memory_;
  store::StoreLocks locks_;
};

}  // namespace paddock
