// State that belongs to one process, and that a forked child must not inherit: another thread may have held
// its mutex during fork().
//
// Threads: any. Nothing here takes a lock, not even the guard of a static variable.
#pragma once

#include <pthread.h>

#include <atomic>
#include <cstdint>
#include <memory>

namespace paddock::errands {

// One more in a child than in its parent. Unlike getpid(), it costs no system call.
inline std::atomic<uint64_t> fork_depth = 0;
// At load time, because a fork() that has begun skips the handlers that are registered later.
inline const int kCountsForks = ::pthread_atfork(nullptr, nullptr, [] { ++fork_depth; });

// Returns this process's instance of T. It is never destroyed, because threads may use it during exit().
template <class T>
T& process_local() {
  struct Instance {
    const uint64_t depth = fork_depth;
    T value;
  };
  static constinit std::atomic<Instance*> current = nullptr;
  Instance* found = current;
  if (found != nullptr && found->depth == fork_depth) return found->value;
  auto created = std::make_unique<Instance>();
  return (current.compare_exchange_strong(found, created.get()) ? created.release() : found)->value;
}

}  // namespace paddock::errands
