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
  Core(std::shared_ptr<Backend> backend, std::shared_ptr<HeldLock> lock)
      : backend_(std::move(backend)), lock_(std::move(lock)) {}

  static Connection connection(std::shared_ptr<Backend> backend) {
    return Connection(std::make_shared<Core>(std::move(backend), nullptr));
  }
  static LockScope scope(std::shared_ptr<Backend> backend, std::shared_ptr<HeldLock> lock) {
    return LockScope(std::make_shared<Core>(std::move(backend), std::move(lock)));
  }
  // Null for a Connection that was moved from.
  static const std::shared_ptr<Core>& of(const Connection& connection) { return connection.core_; }

  const std::shared_ptr<Backend>& backend() const { return backend_; }
  // Null unless this belongs to a LockScope.
  const std::shared_ptr<HeldLock>& lock() const { return lock_; }

 private:
  const std::shared_ptr<Backend> backend_;
  const std::shared_ptr<HeldLock> lock_;
};

}  // namespace paddock::facade
