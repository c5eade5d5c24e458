#include "server/store/directory/directory_lock.h"

#include <thread>

namespace paddock::store {
namespace {

constexpr std::chrono::milliseconds kLockPause{10};

Result<std::unique_ptr<File>> lock_patiently(Env& env, const std::string& path,
                                             const LockPatience& patience) {
  const auto deadline = std::chrono::steady_clock::now() + patience.limit;
  for (bool is_first = true;; is_first = false) {
    auto lock = env.lock(path);
    if (lock || lock.fault().kind != FaultKind::locked || std::chrono::steady_clock::now() >= deadline)
      return lock;
    if (is_first && patience.on_wait) patience.on_wait(lock.fault().message);
    std::this_thread::sleep_for(kLockPause);
  }
}

Result<StoreLocks> lock_directories(Env& env, const StoreDirectories& store, const LockPatience& patience,
                                    bool creates) {
  StoreLocks locks;
  for (const std::string& directory : store.distinct()) {
    if (const Status made = creates ? env.make_directories(directory) : ok_status(); !made)
      return made.fault();
    auto lock = lock_patiently(env, kLockFile.in(directory), patience);
    if (!lock && !creates && lock.fault().error_number == ENOENT) continue;
    if (!lock) return lock.fault();
    locks.push_back(std::move(*lock));
    if (const Status synced = env.sync_directory(directory); !synced) return synced.fault();
  }
  return locks;
}

}  // namespace

Result<StoreLocks> lock_store(Env& env, const StoreDirectories& store, const LockPatience& patience) {
  return lock_directories(env, store, patience, /*creates=*/true);
}

Result<StoreLocks> lock_existing(Env& env, const StoreDirectories& store, const LockPatience& patience) {
  return lock_directories(env, store, patience, /*creates=*/false);
}

}  // namespace paddock::store
