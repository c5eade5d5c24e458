// The decisions of a transaction. The leader makes them when it plans a request, and the server that
// received the request makes them again, on the same state, to write the response. It is pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "protocol/etcd/errors.h"
#include "protocol/etcd/messages.h"
#include "server/etcd/budget.h"
#include "server/etcd/index.h"

namespace paddock::etcd {

// Whether all comparisons hold for a read at `at`.
bool comparisons_hold(const TxnRequest& txn, const Index& index, Position at);

// Whether a comparison at any depth covers a range, and so can take time in proportion to the keyspace.
bool compares_ranges(const TxnRequest& txn);

// Evaluates the comparisons on a transaction's path of execution in slices. It replaces them in the request
// with comparisons that have the same result and take no time, so the other functions here become cheap.
class SlicedComparisons {
 public:
  static constexpr int64_t kUnitsPerKey = 4;

  // `txn` must stay at its place.
  SlicedComparisons(TxnRequest& txn, Position at) : at_(at), pending_{&txn} {}

  Position position() const { return at_; }
  // Returns true when all are replaced. Only keys of ranges count against the budget. Requires: always the
  // same index, intact at position().
  bool advance(const Index& index, Budget& budget);

 private:
  const Position at_;
  std::vector<TxnRequest*> pending_;  // the last one is being evaluated
  size_t passed_ = 0;                 // of its comparisons
  std::string resume_;                // where the next one goes on; empty at its start
  bool has_found_key_ = false;
};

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
