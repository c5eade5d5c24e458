#include "server/etcd/evaluate.h"

#include <algorithm>
#include <compare>
#include <utility>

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

bool holds_for_version(const Compare& compare, const Version& version) {
  if (compare.target != CompareTarget::mod) return holds_for(compare, version.decoded());
  return holds_for(compare, {.mod_revision = revision_of(version.begin)});
}

bool holds_without_keys(const Compare& compare) {
  return compare.target != CompareTarget::value && holds_for(compare, {});
}

bool comparison_holds(const Compare& compare, const Index& index, Position at) {
  bool is_empty = true;
  const bool all_hold = index.for_each({compare.key, compare.range_end}, at, [&](const Version& version) {
    is_empty = false;
    return holds_for_version(compare, version);
  });
  return is_empty ? holds_without_keys(compare) : all_hold;
}

// No value exists in an empty range.
constexpr Compare kFailingComparison{.target = CompareTarget::value, .key = "a", .range_end = "a"};

}  // namespace

bool comparisons_hold(const TxnRequest& txn, const Index& index, Position at) {
  return std::all_of(txn.compare.begin(), txn.compare.end(),
                     [&](const Compare& compare) { return comparison_holds(compare, index, at); });
}

bool compares_ranges(const TxnRequest& txn) {
  const auto is_range = [](const Compare& compare) { return !compare.range_end.empty(); };
  const auto nests_one = [](const RequestOp& op) {
    const auto* nested = std::get_if<TxnRequest>(&op.request);
    return nested != nullptr && compares_ranges(*nested);
  };
  return std::any_of(txn.compare.begin(), txn.compare.end(), is_range) ||
         std::any_of(txn.success.begin(), txn.success.end(), nests_one) ||
         std::any_of(txn.failure.begin(), txn.failure.end(), nests_one);
}

bool SlicedComparisons::advance(const Index& index, Budget& budget) {
  while (!pending_.empty()) {
    TxnRequest& txn = *pending_.back();
    bool holds = true;
    for (; holds && passed_ < txn.compare.size(); ++passed_) {
      const Compare& compare = txn.compare[passed_];
      if (compare.range_end.empty()) {
        holds = comparison_holds(compare, index, at_);
        continue;
      }
      std::string_view next;
      const KeyRange rest{resume_.empty() ? compare.key : resume_, compare.range_end};
      index.keys().for_each(rest, at_, false, [&](const Key& key) {
        if (budget.is_spent()) {
          next = key.name();
          return false;
        }
        budget.spend(kUnitsPerKey);
        const Version* version = key.at(at_);
        if (version == nullptr) return true;
        budget.spend_bytes(std::min<size_t>(compare.value.size(), version->size));
        has_found_key_ = true;
        return holds = holds_for_version(compare, *version);
      });
      resume_ = next;
      if (!next.empty()) return false;
      if (!std::exchange(has_found_key_, false)) holds = holds_without_keys(compare);
    }
    txn.compare.assign(holds ? 0 : 1, kFailingComparison);
    passed_ = 0;
    pending_.pop_back();
    for (RequestOp& op : holds ? txn.success : txn.failure) {
      if (auto* nested = std::get_if<TxnRequest>(&op.request)) pending_.push_back(nested);
    }
  }
  return true;
}

}  // namespace paddock::etcd
