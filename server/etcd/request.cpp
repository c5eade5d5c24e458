#include "server/etcd/request.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "protocol/etcd/codec.h"
#include "server/etcd/key_range.h"
#include "server/etcd/layout.h"

namespace paddock::etcd {
namespace {

// Nesting multiplies etcd's limit on the operations, and all of them are planned and applied in one step.
constexpr size_t kMaxNestedOps = 8192;
// The response repeats the comparisons after the puts, and each put can add a leaf to every compared range.
constexpr size_t kMaxRangeComparisonsTimesPuts = 8192;

template <class Message>
Error decode_as(std::string_view bytes, Request& request) {
  return decode(bytes, request.emplace<Message>());
}

Error check_range(const RangeRequest& range) {
  if (range.key.empty()) return Error::empty_key;
  const bool is_known = range.sort_order >= SortOrder::none && range.sort_order <= SortOrder::descend &&
                        range.sort_target >= SortTarget::key && range.sort_target <= SortTarget::value;
  return is_known ? Error::ok : Error::invalid_sort_option;
}

Error check_put(const PutRequest& put) {
  if (put.key.empty()) return Error::empty_key;
  if (put.ignore_value && !put.value.empty()) return Error::value_provided;
  return put.ignore_lease && put.lease != 0 ? Error::lease_provided : Error::ok;
}

Error check_txn(const TxnRequest& txn, size_t max_ops) {
  const size_t ops = std::max({txn.compare.size(), txn.success.size(), txn.failure.size()});
  if (ops > max_ops) return Error::too_many_ops;
  for (const Compare& compare : txn.compare) {
    if (compare.key.empty()) return Error::empty_key;
  }
  for (const auto* branch : {&txn.success, &txn.failure}) {
    for (const RequestOp& op : *branch) {
      Error error = Error::key_not_found;
      if (const auto* range = std::get_if<RangeRequest>(&op.request)) error = check_range(*range);
      if (const auto* put = std::get_if<PutRequest>(&op.request)) error = check_put(*put);
      if (const auto* nested = std::get_if<TxnRequest>(&op.request))
        error = check_txn(*nested, max_ops - ops);
      if (const auto* deletion = std::get_if<DeleteRangeRequest>(&op.request)) {
        error = deletion->key.empty() ? Error::empty_key : Error::ok;
      }
      if (error != Error::ok) return error;
    }
  }
  return Error::ok;
}

// The comparisons and the operations of all branches, at any depth.
size_t total_ops(const TxnRequest& txn) {
  size_t total = txn.compare.size() + txn.success.size() + txn.failure.size();
  for (const auto* branch : {&txn.success, &txn.failure}) {
    for (const RequestOp& op : *branch) {
      if (const auto* nested = std::get_if<TxnRequest>(&op.request)) total += total_ops(*nested);
    }
  }
  return total;
}

struct ScanFactors {
  size_t range_comparisons = 0;
  size_t puts = 0;

  // Of all branches, at any depth.
  void add(const TxnRequest& txn) {
    for (const Compare& compare : txn.compare) range_comparisons += compare.range_end.empty() ? 0 : 1;
    for (const auto* branch : {&txn.success, &txn.failure}) {
      for (const RequestOp& op : *branch) {
        if (std::holds_alternative<PutRequest>(op.request)) ++puts;
        if (const auto* nested = std::get_if<TxnRequest>(&op.request)) add(*nested);
      }
    }
  }
};

bool scans_too_much(const TxnRequest& txn) {
  ScanFactors factors;
  factors.add(txn);
  return factors.range_comparisons * factors.puts > kMaxRangeComparisonsTimesPuts;
}

// The keys that a branch puts and deletes, for etcd's rule against duplicate keys.
class BranchWrites {
 public:
  // Like etcd, this permits a deletion that has no upper bound, or that follows the put in another nested
  // transaction. The operations then take effect in order.
  bool collect(const std::vector<RequestOp>& branch) {
    for (const RequestOp& op : branch) {
      const auto* deletion = std::get_if<DeleteRangeRequest>(&op.request);
      if (deletion != nullptr && deletion->range_end != kZeroByte) {
        deletions_.push_back({deletion->key, deletion->range_end});
      }
    }
    for (const RequestOp& op : branch) {
      const auto* nested = std::get_if<TxnRequest>(&op.request);
      if (nested != nullptr && !collect_nested(*nested)) return false;
    }
    std::vector<std::string_view> own;
    for (const RequestOp& op : branch) {
      if (const auto* put = std::get_if<PutRequest>(&op.request)) own.push_back(put->key);
    }
    std::sort(own.begin(), own.end());
    if (deletes_any(own)) return false;
    puts_.insert(puts_.end(), own.begin(), own.end());
    std::sort(puts_.begin(), puts_.end());
    return std::adjacent_find(puts_.begin(), puts_.end()) == puts_.end();
  }

 private:
  bool collect_nested(const TxnRequest& txn) {
    BranchWrites success;
    BranchWrites failure;
    if (!success.collect(txn.success) || !failure.collect(txn.failure)) return false;
    if (deletes_any(success.puts_) || deletes_any(failure.puts_)) return false;
    std::set_union(success.puts_.begin(), success.puts_.end(), failure.puts_.begin(), failure.puts_.end(),
                   std::back_inserter(puts_));
    deletions_.insert(deletions_.end(), success.deletions_.begin(), success.deletions_.end());
    deletions_.insert(deletions_.end(), failure.deletions_.begin(), failure.deletions_.end());
    return true;
  }

  bool deletes_any(const std::vector<std::string_view>& sorted) const {
    return !sorted.empty() && std::any_of(deletions_.begin(), deletions_.end(), [&](const KeyRange& range) {
      const auto first = std::lower_bound(sorted.begin(), sorted.end(), range.key);
      return first != sorted.end() && range.contains(*first);
    });
  }

  std::vector<std::string_view> puts_;  // sorted by collect()
  std::vector<KeyRange> deletions_;
};

bool has_duplicates(const std::vector<RequestOp>& branch) {
  if (branch.size() == 1 && !std::holds_alternative<TxnRequest>(branch.front().request)) return false;
  return !BranchWrites().collect(branch);
}

// Whether `test` holds for an operation of any branch, at any depth.
template <class Test>
bool any_op(const TxnRequest& txn, const Test& test) {
  const auto holds = [&](const RequestOp& op) {
    const auto* nested = std::get_if<TxnRequest>(&op.request);
    return nested != nullptr ? any_op(*nested, test) : test(op);
  };
  return std::any_of(txn.success.begin(), txn.success.end(), holds) ||
         std::any_of(txn.failure.begin(), txn.failure.end(), holds);
}

template <class Variant>
std::string_view key_of_operation(const Variant& request) {
  if (const auto* range = std::get_if<RangeRequest>(&request)) return range->key;
  if (const auto* put = std::get_if<PutRequest>(&request)) return put->key;
  if (const auto* deletion = std::get_if<DeleteRangeRequest>(&request)) return deletion->key;
  const auto* txn = std::get_if<TxnRequest>(&request);
  if (txn == nullptr) return {};
  if (!txn->success.empty()) return key_of_operation(txn->success.front().request);
  return txn->compare.empty() ? std::string_view() : txn->compare.front().key;
}

constexpr std::array<std::pair<Method, Operation>, 7> kClientOperations{{
    {Method::put, Operation::put},
    {Method::delete_range, Operation::delete_range},
    {Method::txn, Operation::txn},
    {Method::compact, Operation::compact},
    {Method::lease_grant, Operation::lease_grant},
    {Method::lease_revoke, Operation::lease_revoke},
    {Method::alarm, Operation::alarm},
}};

// Not used: unimplemented, which an earlier leader answers, and the codes that the replica acts on.
constexpr std::array<std::pair<Error, ErrorCode>, 26> kRefusals{{
    {Error::ok, ErrorCode::ok},
    {Error::malformed_request, ErrorCode::marshalling_error},
    {Error::request_too_large, ErrorCode::bad_arguments},
    {Error::key_not_found, ErrorCode::no_node},
    {Error::lease_not_found, ErrorCode::unknown_session},
    {Error::lease_exists, ErrorCode::node_exists},
    {Error::compacted, ErrorCode::bad_version},
    {Error::future_revision, ErrorCode::runtime_inconsistency},
    {Error::no_space, ErrorCode::not_empty},
    {Error::corrupt, ErrorCode::data_inconsistency},
    {Error::permission_denied, ErrorCode::no_auth},
    {Error::user_empty, ErrorCode::invalid_acl},
    {Error::auth_failed, ErrorCode::auth_failed},
    {Error::auth_old_revision, ErrorCode::api_error},
    {Error::invalid_auth_token, ErrorCode::invalid_callback},
    {Error::invalid_auth_management, ErrorCode::no_children_for_ephemerals},
    {Error::auth_not_enabled, ErrorCode::reconfig_disabled},
    {Error::root_user_missing, ErrorCode::new_config_no_quorum},
    {Error::root_role_missing, ErrorCode::reconfig_in_progress},
    {Error::user_exists, ErrorCode::not_read_only},
    {Error::user_not_found, ErrorCode::no_watcher},
    {Error::role_exists, ErrorCode::ephemeral_on_local_session},
    {Error::role_not_found, ErrorCode::system_error},
    {Error::role_not_granted, ErrorCode::connection_loss},
    {Error::permission_not_granted, ErrorCode::request_timeout},
    {Error::too_many_requests, ErrorCode::session_closed_require_auth},
}};

// There are not enough codes, so member operations reuse those of errors that they cannot have.
constexpr std::array<std::pair<Error, ErrorCode>, 9> kMemberRefusals{{
    {Error::member_not_found, ErrorCode::no_node},
    {Error::peer_urls_exist, ErrorCode::node_exists},
    {Error::invalid_member_urls, ErrorCode::runtime_inconsistency},
    {Error::member_not_learner, ErrorCode::bad_version},
    {Error::learner_not_ready, ErrorCode::reconfig_in_progress},
    {Error::too_many_learners, ErrorCode::no_children_for_ephemerals},
    {Error::not_enough_started_members, ErrorCode::unknown_session},
    {Error::unhealthy_cluster, ErrorCode::new_config_no_quorum},
    {Error::member_changes_unsupported, ErrorCode::reconfig_disabled},
}};

constexpr size_t kNumberBytes = 8;
constexpr size_t kProposalHeadBytes = 2 + 2 * kNumberBytes;

void append_number(std::string& out, uint64_t number) {
  std::array<char, kNumberBytes> bytes{};
  for (size_t i = 0; i < kNumberBytes; ++i) bytes[i] = static_cast<char>(number >> (8 * i));
  out.append(bytes.data(), bytes.size());
}

uint64_t number_at(std::string_view bytes, size_t offset) {
  uint64_t number = 0;
  for (size_t i = 0; i < kNumberBytes; ++i) {
    number |= uint64_t{static_cast<uint8_t>(bytes[offset + i])} << (8 * i);
  }
  return number;
}

}  // namespace

Error decode_request(Method method, std::string_view bytes, Request& request) {
  switch (method) {
    case Method::range:
    case Method::range_stream:
      return decode_as<RangeRequest>(bytes, request);
    case Method::put:
      return decode_as<PutRequest>(bytes, request);
    case Method::delete_range:
      return decode_as<DeleteRangeRequest>(bytes, request);
    case Method::txn:
      return decode_as<TxnRequest>(bytes, request);
    case Method::compact:
      return decode_as<CompactionRequest>(bytes, request);
    case Method::lease_grant:
      return decode_as<LeaseGrantRequest>(bytes, request);
    case Method::lease_revoke:
      return decode_as<LeaseStatus>(bytes, request);
    case Method::lease_time_to_live:
      return decode_as<LeaseTimeToLiveRequest>(bytes, request);
    case Method::alarm:
      return decode_as<AlarmRequest>(bytes, request);
    case Method::member_list:
      return decode_as<MemberListRequest>(bytes, request);
    case Method::probe:
      return decode_as<ProbeRequest>(bytes, request);
    default:
      return decode_as<Empty>(bytes, request);
  }
}

Error validate(const Request& request, size_t max_txn_ops) {
  if (const auto* range = std::get_if<RangeRequest>(&request)) return check_range(*range);
  if (const auto* put = std::get_if<PutRequest>(&request)) return check_put(*put);
  if (const auto* deletion = std::get_if<DeleteRangeRequest>(&request)) {
    return deletion->key.empty() ? Error::empty_key : Error::ok;
  }
  if (const auto* grant = std::get_if<LeaseGrantRequest>(&request)) {
    return grant->ttl > kMaxLeaseTtlS ? Error::lease_ttl_too_large : Error::ok;
  }
  const auto* txn = std::get_if<TxnRequest>(&request);
  if (txn == nullptr) return Error::ok;
  if (const Error error = check_txn(*txn, max_txn_ops); error != Error::ok) return error;
  if (scans_too_much(*txn)) return Error::too_many_ops;
  if (total_ops(*txn) > std::max(kMaxNestedOps, 3 * max_txn_ops)) return Error::too_many_ops;
  return has_duplicates(txn->success) || has_duplicates(txn->failure) ? Error::duplicate_key : Error::ok;
}

bool is_write(Method method, const Request& request) {
  if (const auto* txn = std::get_if<TxnRequest>(&request)) {
    return any_op(*txn,
                  [](const RequestOp& op) { return !std::holds_alternative<RangeRequest>(op.request); });
  }
  if (const auto* alarm = std::get_if<AlarmRequest>(&request)) {
    return alarm->action == AlarmAction::activate || alarm->action == AlarmAction::deactivate;
  }
  return operation_of(method).has_value();
}

bool is_compactor_put(const Request& request) {
  constexpr size_t kMaxNumberBytes = 20;
  const auto* put = std::get_if<PutRequest>(&request);
  if (const auto* txn = std::get_if<TxnRequest>(&request); txn != nullptr && txn->success.size() == 1) {
    const auto is_read = [](const RequestOp& op) { return std::holds_alternative<RangeRequest>(op.request); };
    if (!std::all_of(txn->failure.begin(), txn->failure.end(), is_read)) return false;
    put = std::get_if<PutRequest>(&txn->success.front().request);
  }
  return put != nullptr && put->key == kCompactorKey && put->value.size() <= kMaxNumberBytes &&
         put->lease == 0 && !put->ignore_value;
}

bool adds_data(const Request& request) {
  if (is_compactor_put(request)) return false;
  if (const auto* txn = std::get_if<TxnRequest>(&request)) {
    return any_op(*txn, [](const RequestOp& op) { return std::holds_alternative<PutRequest>(op.request); });
  }
  return std::holds_alternative<PutRequest>(request) || std::holds_alternative<LeaseGrantRequest>(request);
}

bool is_local_read(Method method, const Request& request) {
  if (const auto* range = std::get_if<RangeRequest>(&request)) return range->serializable;
  if (const auto* list = std::get_if<MemberListRequest>(&request)) return !list->linearizable;
  if (const auto* probe = std::get_if<ProbeRequest>(&request)) return probe->serializable;
  const auto* txn = std::get_if<TxnRequest>(&request);
  if (txn == nullptr) return method == Method::status || method == Method::defragment;
  // etcd answers a transaction of comparisons alone from local state, which can be stale.
  if (txn->success.empty() && txn->failure.empty()) return false;
  const auto is_serializable = [](const RequestOp& op) {
    const auto* range = std::get_if<RangeRequest>(&op.request);
    return range != nullptr && range->serializable;
  };
  return std::all_of(txn->success.begin(), txn->success.end(), is_serializable) &&
         std::all_of(txn->failure.begin(), txn->failure.end(), is_serializable);
}

std::string_view first_key(const Request& request) {
  return key_of_operation(request);
}

std::optional<Operation> operation_of(Method method) {
  for (const auto& [known, operation] : kClientOperations) {
    if (known == method) return operation;
  }
  return std::nullopt;
}

std::optional<Method> method_of(Operation operation) {
  for (const auto& [method, known] : kClientOperations) {
    if (known == operation) return method;
  }
  return std::nullopt;
}

std::string encode_proposal(Operation operation, const Identity& identity, std::string_view body) {
  std::string bytes;
  // One more, because the replica puts the id of the front end before it.
  bytes.reserve(1 + kProposalHeadBytes + identity.user.size() + body.size());
  bytes.push_back(static_cast<char>(operation));
  bytes.push_back(static_cast<char>(identity.state));
  append_number(bytes, identity.credential);
  append_number(bytes, identity.user.size());
  bytes.append(identity.user).append(body);
  return bytes;
}

std::optional<Proposal> decode_proposal(std::string_view bytes) {
  if (bytes.size() < kProposalHeadBytes) return std::nullopt;
  const uint64_t user_size = number_at(bytes, 2 + kNumberBytes);
  const std::string_view rest = bytes.substr(kProposalHeadBytes);
  if (user_size > rest.size()) return std::nullopt;
  return Proposal{
      static_cast<Operation>(bytes[0]),
      {std::string(rest.substr(0, user_size)), number_at(bytes, 2), static_cast<uint8_t>(bytes[1])},
      rest.substr(user_size)};
}

std::string encode_numbers(std::span<const int64_t> numbers) {
  std::string bytes;
  for (const int64_t number : numbers) append_number(bytes, static_cast<uint64_t>(number));
  return bytes;
}

std::vector<int64_t> decode_numbers(std::string_view bytes) {
  std::vector<int64_t> numbers(bytes.size() / kNumberBytes);
  for (size_t i = 0; i < numbers.size(); ++i) {
    numbers[i] = static_cast<int64_t>(number_at(bytes, i * kNumberBytes));
  }
  return numbers;
}

ErrorCode refusal_for(Error error) {
  if (error == Error::not_leader) return kRefusalNotReady;
  for (const auto& [known, code] : kRefusals) {
    if (known == error) return code;
  }
  for (const auto& [known, code] : kMemberRefusals) {
    if (known == error) return code;
  }
  return ErrorCode::marshalling_error;
}

Error error_of_refusal(ErrorCode code, Operation operation) {
  for (const auto& [error, known] : kMemberRefusals) {
    if (known == code && is_member_operation(operation)) return error;
  }
  for (const auto& [error, known] : kRefusals) {
    if (known == code) return error;
  }
  return Error::malformed_request;
}

}  // namespace paddock::etcd
