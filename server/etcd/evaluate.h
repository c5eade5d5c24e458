// The decisions of a transaction. The leader makes them when it plans a request, and the server that
// received the request makes them again, on the same state, to write the response. All functions are pure.
#pragma once

#include <cstdint>
#include <variant>

#include "protocol/etcd/errors.h"
#include "protocol/etcd/messages.h"
#include "server/etcd/index.h"

namespace paddock::etcd {

// Whether all comparisons hold for a read at `at`.
bool comparisons_hold(const TxnRequest& txn, const Index& index, Position at);

// Whether a range may read at `wanted`.
inline Error check_read_revision(int64_t wanted, int64_t current, int64_t compact_revision) {
  if (wanted > current) return Error::future_revision;
  return wanted > 0 && wanted < compact_revision ? Error::compacted : Error::ok;
}

// Calls visit(const RequestOp&) for the operations that the transaction executes, other than nested
// transactions, until it returns an error. All comparisons see the state at `before`.
template <class Visit>
Error for_each_executed(const TxnRequest& txn, const Index& index, Position before, const Visit& visit) {
  for (const RequestOp& op : comparisons_hold(txn, index, before) ? txn.success : txn.failure) {
    const auto* nested = std::get_if<TxnRequest>(&op.request);
    const Error error = nested != nullptr ? for_each_executed(*nested, index, before, visit) : visit(op);
    if (error != Error::ok) return error;
  }
  return Error::ok;
}

}  // namespace paddock::etcd
