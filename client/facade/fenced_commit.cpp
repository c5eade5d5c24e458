#include "client/facade/fenced_commit.h"

#include <string>

#include "protocol/base/paths.h"

namespace paddock::facade {
namespace {

void add_operation(client::Transaction& transaction, const WriteOp& operation) {
  const int32_t version = operation.version.value_or(-1);
  switch (operation.kind) {
    case WriteOp::Kind::create:
      transaction.create(operation.path, operation.data);
      break;
    case WriteOp::Kind::set:
      transaction.set(operation.path, operation.data, version);
      break;
    case WriteOp::Kind::remove:
      transaction.remove(operation.path, version);
      break;
    case WriteOp::Kind::check:
      transaction.check(operation.path, version);
      break;
  }
}

}  // namespace

Expected<> commit_fenced(const Call& call, const std::vector<WriteOp>& operations,
                         std::optional<size_t>* blamed) {
  client::Transaction transaction;
  for (const auto& lock : call.held_locks()) transaction.check(lock->node());
  const size_t checks = call.held_locks().size();
  for (const WriteOp& operation : operations) {
    if (!is_valid_path(operation.path)) {
      if (blamed != nullptr) *blamed = transaction.ops().size() - checks;
      return call.error(Errc::bad_arguments, "malformed path " + operation.path);
    }
    if (const auto error = call.await_departures(operation.path)) return *error;
    add_operation(transaction, operation);
  }
  for (;;) {
    if (call.has_lost_a_lock()) return call.error(Errc::lost);
    // A timeout here proves that nothing was sent.
    if (const ErrorCode err = call.await_connection(); err != ErrorCode::ok) return call.error(err);
    const auto done = call.zk().commit(transaction, call.limits());
    if (done) return {};
    if (done.err == ErrorCode::connection_loss || done.err == ErrorCode::operation_timeout) {
      return call.error(Errc::unknown_outcome);
    }
    if (call.may_retry(done.err)) continue;
    const std::optional<size_t> failed = done.value.refused();
    if (failed && *failed < checks && done.err == ErrorCode::no_node) {
      call.held_locks()[*failed]->mark_gone();
      return call.error(Errc::lost);
    }
    if (!failed || *failed < checks) return call.error(done.err);
    const size_t index = *failed - checks;
    if (blamed != nullptr) *blamed = index;
    if (operations.size() == 1) return call.error(done.err);
    return call.error(done.err, "operation " + std::to_string(index) + ", " + operations.at(index).path);
  }
}

}  // namespace paddock::facade
