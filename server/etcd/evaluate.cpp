#include "server/etcd/evaluate.h"

#include <algorithm>
#include <compare>

namespace paddock::etcd {
namespace {

std::strong_ordering order_of(const Compare& compare, const KeyValue& kv) {
  switch (compare.target) {
    case CompareTarget::version:
      return kv.version <=> compare.version;
    case CompareTarget::create:
      return kv.create_revision <=> compare.create_revision;
    case CompareTarget::mod:
      return kv.mod_revision <=> compare.mod_revision;
    case CompareTarget::value:
      return kv.value <=> compare.value;
    case CompareTarget::lease:
      return kv.lease <=> compare.lease;
  }
  return std::strong_ordering::equal;
}

// As in etcd, an unknown target compares as equal, and an unknown result holds.
bool holds_for(const Compare& compare, const KeyValue& kv) {
  const std::strong_ordering order = order_of(compare, kv);
  switch (compare.result) {
    case CompareResult::equal:
      return std::is_eq(order);
    case CompareResult::greater:
      return std::is_gt(order);
    case CompareResult::less:
      return std::is_lt(order);
    case CompareResult::not_equal:
      return std::is_neq(order);
  }
  return true;
}

bool comparison_holds(const Compare& compare, const Index& index, Position at) {
  bool is_empty = true;
  const bool all_hold = index.for_each({compare.key, compare.range_end}, at, [&](const Version& version) {
    is_empty = false;
    if (compare.target != CompareTarget::mod) return holds_for(compare, version.decoded());
    return holds_for(compare, {.mod_revision = revision_of(version.begin)});
  });
  return is_empty ? compare.target != CompareTarget::value && holds_for(compare, {}) : all_hold;
}

}  // namespace

bool comparisons_hold(const TxnRequest& txn, const Index& index, Position at) {
  return std::all_of(txn.compare.begin(), txn.compare.end(),
                     [&](const Compare& compare) { return comparison_holds(compare, index, at); });
}

}  // namespace paddock::etcd
