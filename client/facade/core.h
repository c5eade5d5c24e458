// Core is what a paddock::Connection points to: the backend, and for a LockScope also its lock.
//
// Owner: shared by the Connection, or by the copies of the LockScope. Thread rule: any thread.
#pragma once

#include <paddock/paddock.h>

#include <memory>
#include <utility>

#include "client/facade/backend.h"
#include "client/facade/held_lock.h"

namespace paddock::facade {

class Core {
 public:
  Core(std::shared_ptr<Backend> backend, HeldLocks locks)
      : backend_(std::move(backend)), locks_(std::move(locks)) {}

  static Connection connection(std::shared_ptr<Backend> backend) {
    return Connection(std::make_shared<Core>(std::move(backend), HeldLocks()));
  }
  static LockScope scope(std::shared_ptr<Backend> backend, HeldLocks locks) {
    return LockScope(std::make_shared<Core>(std::move(backend), std::move(locks)));
  }
  // Null for a Connection that was moved from.
  static const std::shared_ptr<Core>& of(const Connection& connection) { return connection.core_; }

  const std::shared_ptr<Backend>& backend() const { return backend_; }
  // Null unless this belongs to a LockScope.
  HeldLock* lock() const { return locks_.empty() ? nullptr : locks_.front().get(); }
  // That lock, and those that LockScope::combined_with() has added.
  const HeldLocks& locks() const { return locks_; }

 private:
  const std::shared_ptr<Backend> backend_;
  const HeldLocks locks_;
};

}  // namespace paddock::facade
