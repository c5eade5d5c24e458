// Locks the directories of a store, so that only one process uses them at a time.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/store/directory/layout.h"
#include "server/store/env.h"

namespace paddock::store {

// A killed process holds its locks until the kernel has freed its memory.
struct LockPatience {
  std::chrono::milliseconds limit{0};
  std::function<void(std::string_view what)> on_wait;  // called once, if it is set
};

// The locks are held while these files are open.
using StoreLocks = std::vector<std::unique_ptr<File>>;

// Creates missing directories. Their entries are durable when it returns, also those that an earlier process
// did not sync.
Result<StoreLocks> lock_store(Env& env, const StoreDirectories& store, const LockPatience& patience = {});
// Locks only the directories that exist.
Result<StoreLocks> lock_existing(Env& env, const StoreDirectories& store, const LockPatience& patience = {});

}  // namespace paddock::store
