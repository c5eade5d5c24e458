#include "client/python/native/shared_writes.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <exception>
#include <utility>

#include "client/facade/write_batching.h"
#include "client/python/native/operation.h"

namespace paddock::python {
namespace {

// After this time, the writes that wait for a lookup of their nodes are sent without its result.
constexpr std::chrono::seconds kLookupTimeout(5);
constexpr size_t kBytesPerOperation = 96;  // an allowance for its headers and its ACL

// From the top down, without the root.
std::vector<std::string> parents_of(const std::string& path) {
  std::vector<std::string> parents;
  for (size_t end = path.find('/', 1); end != std::string::npos; end = path.find('/', end + 1))
    parents.push_back(path.substr(0, end));
  return parents;
}

std::set<std::string> nodes_to_create(const QueuedCalls& group) {
  std::set<std::string> paths;
  for (const auto& call : group) {
    if (!call->creates_node) continue;
    paths.insert(call->path);
    for (std::string& parent : parents_of(call->path)) paths.insert(std::move(parent));
  }
  return paths;
}

std::string directory_of(const std::string& path) {
  return path.substr(0, path.rfind('/') + 1);
}

// Marks the creates whose parents allow them. `refused` has got NodeExists, so its parent needs no test.
void test_creates(const Connection& zk, const QueuedCalls& group, const QueuedCall& refused,
                  const std::stop_token& stop) {
  std::set<std::string> permitted{directory_of(refused.path)};
  std::set<std::string> seen = permitted;
  std::vector<std::string> samples;
  for (const auto& call : group) {
    if (!call->op->is_done() && is_untested_create(*call) && seen.insert(directory_of(call->path)).second)
      samples.push_back(call->path);
  }
  for (const std::string& path : write_batching::permitted_creates(zk, samples, {kLookupTimeout, stop}))
    permitted.insert(directory_of(path));
  for (const auto& call : group) {
    if (is_untested_create(*call)) call->is_permitted_create = permitted.contains(directory_of(call->path));
  }
}

// A call that is not sent may end with a certain result, instead of an unknown one.
void end_calls_of_lost_locks(const QueuedCalls& group) {
  LostLocks lost;
  for (const auto& call : group) {
    if (lost.ends(*call)) call->op->finish(obstacle_of(*call));
  }
}

}  // namespace

size_t SharedWrites::bytes_of(const std::string& path, size_t data_bytes) const {
  return kBytesPerOperation + chroot_bytes_ + path.size() + data_bytes;
}

size_t SharedWrites::bytes_of(const QueuedCall& call) const {
  size_t bytes = 0;
  for (const std::string& node : call.lock_nodes) bytes += bytes_of(node, 0);
  for (const WriteOp& write : call.writes) bytes += bytes_of(write.path, write.data.size());
  if (!call.creates_node) return bytes;
  const auto levels = static_cast<size_t>(std::count(call.path.begin(), call.path.end(), '/'));
  return bytes + (std::max<size_t>(levels, 1) - 1) * bytes_of(call.path, 0);
}

// The operations that the calls would send one after another. If `missing` is wrong, the transaction fails.
// The calls count as sent from now on.
SharedWrites::Transaction SharedWrites::transaction_of(const QueuedCalls& group,
                                                       std::set<std::string> missing) {
  Transaction transaction;
  std::set<std::string> checked;
  std::set<std::string> created;  // by this transaction, which shows that their parents allow it
  for (const auto& call : group) {
    if (call->op->is_done() || !call->claim.begin_sending()) continue;
    std::vector<WriteOp>& operations = transaction.operations;
    for (const std::string& node : call->lock_nodes) {
      if (checked.insert(node).second) operations.push_back(WriteOp::check(node));
    }
    for (WriteOp write : call->writes) {
      if (call->creates_node && missing.contains(write.path)) {
        for (const std::string& parent : parents_of(write.path)) {
          if (missing.erase(parent) == 0) continue;
          operations.push_back(WriteOp::create(parent, ""));
          created.insert(parent);
        }
        write.kind = WriteOp::Kind::create;
      } else if (call->is_permitted_create || (is_untested_create(*call) && created.contains(write.path))) {
        write = WriteOp::check(write.path);
        transaction.refusals.insert(operations.size());
      }
      if (write.kind == WriteOp::Kind::create) {
        missing.erase(write.path);
        created.insert(write.path);
      }
      if (write.kind == WriteOp::Kind::remove) {
        missing.insert(write.path);
        checked.erase(write.path);  // a write may remove the node of a lock
      }
      operations.push_back(std::move(write));
    }
    transaction.calls.resize(operations.size(), call.get());
  }
  return transaction;
}

// A server closes the connection at a request above its limit, and the outcome of the writes would be
// unknown.
bool SharedWrites::fits_a_request(const Connection& zk, const Transaction& transaction,
                                  const std::stop_token& stop) {
  size_t bytes = 0;
  for (const WriteOp& operation : transaction.operations)
    bytes += bytes_of(operation.path, operation.data.size());
  if (bytes <= accepted_bytes_) return true;
  bytes = std::bit_ceil(bytes);
  const Expected<> tried = write_batching::try_request_size(zk, bytes, stop);
  if (tried) accepted_bytes_ = bytes;
  if (tried.code() == Errc::bad_arguments) max_bytes_ = bytes / 2;
  return static_cast<bool>(tried);
}

bool SharedWrites::send(const Connection& zk, const QueuedCalls& group, const std::stop_token& stop) {
  std::set<std::string> missing = std::exchange(missing_, {});
  for (bool has_looked = false, has_tested = false;;) {
    end_calls_of_lost_locks(group);
    const Transaction transaction = transaction_of(group, missing);
    if (transaction.operations.empty()) return true;
    if (!fits_a_request(zk, transaction, stop)) return false;
    write_batching::Commit done;
    try {
      done = write_batching::commit(zk, transaction.operations, stop);
    } catch (const std::exception& error) {
      done.result = Error(Errc::unknown_outcome, std::string("multi /: ") + error.what());
    }
    if (done.result) {
      for (const size_t index : transaction.refusals) {
        const QueuedCall& call = *transaction.calls[index];
        call.op->finish(Error(Errc::node_exists, "create " + call.path + ": the node exists"));
      }
      for (QueuedCall* call : transaction.calls) call->op->finish(Fields());
      return true;
    }
    if (done.result.code() == Errc::unknown_outcome) {
      for (QueuedCall* call : transaction.calls) call->op->finish(as_error_of(*call, done.result));
      accepted_bytes_ = kSafeBytes;  // the next server may have another limit
      return false;
    }
    if (!done.failed) {
      for (QueuedCall* call : transaction.calls) call->must_go_alone = true;
      return false;
    }
    QueuedCall& failed = *transaction.calls.at(*done.failed);
    const WriteOp& operation = transaction.operations[*done.failed];
    const bool is_lock_check =
        operation.kind == WriteOp::Kind::check && !transaction.refusals.contains(*done.failed);
    const bool needs_lookup = done.result.code() == Errc::no_node && failed.creates_node && !is_lock_check;
    const bool needs_test = done.result.code() == Errc::node_exists && is_untested_create(failed) &&
                            operation.path == failed.path;
    if ((!needs_lookup || has_looked) && (!needs_test || has_tested)) {
      failed.must_go_alone = true;
      if (&failed != transaction.calls.front()) missing_ = std::move(missing);
      return true;
    }
    for (QueuedCall* call : transaction.calls) call->claim.reset();
    if (needs_test) {
      has_tested = true;
      test_creates(zk, group, failed, stop);
    } else {
      has_looked = true;
      missing = write_batching::missing_nodes(zk, nodes_to_create(group), {kLookupTimeout, stop});
    }
  }
}

}  // namespace paddock::python
