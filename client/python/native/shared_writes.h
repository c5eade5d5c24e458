// SharedWrites sends consecutive writes as one transaction, each with the checks of its own locks. Every
// write gets the result that it would have had alone.
//
// A transaction that fails has changed nothing, and names the operation at fault. If that needs a missing
// node, the nodes of all writes are looked up and added. Otherwise its write is marked to be sent alone,
// after those before it. The failure cannot be reported at once, because it may depend on those.
//
// Programs often create a node only to be sure of it. So after one NodeExists, the creates of existing nodes
// become checks, and get NodeExists when the transaction has succeeded. The server thus verifies each refusal
// in its place. A server tests the parent's ACL before it looks for the node, so this is done only where that
// ACL is known to allow the create. Otherwise NoAuth would become NodeExists.
//
// Owner: a CallQueue. Threads: one at a time.
#pragma once

#include <paddock/paddock.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "client/python/native/queued_call.h"

namespace paddock::python {

class SharedWrites {
 public:
  // Far below the default of a server's limit on requests.
  static constexpr size_t kMaxBytes = size_t{64} * 1024;

  explicit SharedWrites(size_t chroot_bytes) : chroot_bytes_(chroot_bytes) {}

  // The most that `call` can add to a transaction. Any thread may call this.
  size_t bytes_of(const QueuedCall& call) const;
  // The limit for the sum of those in a group.
  size_t max_bytes() const { return max_bytes_; }

  // Ends those calls of `group` whose result is known. The others have had no effect, and must be queued
  // again. Returns whether a server has answered. `stop` ends all waits.
  bool send(const Connection& zk, const QueuedCalls& group, const std::stop_token& stop);

 private:
  // A server is assumed to accept requests of this size.
  static constexpr size_t kSafeBytes = size_t{4} * 1024;

  struct Transaction {
    std::vector<WriteOp> operations;
    std::vector<QueuedCall*> calls;  // for each operation
    std::set<size_t> refusals;       // the indexes of the checks that stand for a create
  };

  static Transaction transaction_of(const QueuedCalls& group, std::set<std::string> missing);
  size_t bytes_of(const std::string& path, size_t data_bytes) const;
  bool fits_a_request(const Connection& zk, const Transaction& transaction, const std::stop_token& stop);

  const size_t chroot_bytes_;
  size_t max_bytes_ = kMaxBytes;
  size_t accepted_bytes_ = kSafeBytes;
  std::set<std::string> missing_;  // as the previous transaction has found them, if that has failed
};

}  // namespace paddock::python
