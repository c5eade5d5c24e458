// State that all recipes of one client share, without the client knowing about recipes.
//
// Thread rule: any thread.
#pragma once

#include <map>
#include <memory>
#include <mutex>

#include "client/coroutine.h"
#include "protocol/errands/process_local.h"

namespace paddock::recipes {

// Returns the client's instance of T, and creates it from `args` if there is none. The callers own it
// together, and must keep the client alive for as long as they do.
template <class T, class... Args>
std::shared_ptr<T> per_client(const client::ClientPtr& zk, const Args&... args) {
  struct Table {
    std::mutex lock;
    std::map<const client::AsyncClient*, std::weak_ptr<T>> instances;
    size_t size_after_sweep = 0;
  };
  Table* const table = &errands::process_local<Table>();
  const std::scoped_lock guard(table->lock);
  if (auto instance = table->instances[zk.get()].lock()) return instance;
  // A sweep at every call would make each lock cost as much as the process has clients.
  if (table->instances.size() > 2 * table->size_after_sweep) {
    std::erase_if(table->instances, [](const auto& entry) { return entry.second.expired(); });
    table->size_after_sweep = table->instances.size();
  }
  auto instance = std::make_shared<T>(args...);
  table->instances[zk.get()] = instance;
  return instance;
}

}  // namespace paddock::recipes
