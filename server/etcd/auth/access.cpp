#include "server/etcd/auth/access.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "server/etcd/key_range.h"

namespace paddock::etcd {
namespace {

// Reading the name of a key costs as much as passing over this many keys of the tree.
constexpr int64_t kVisitsPerCheckedName = 16;

}  // namespace

Access::Access(const AuthStore& store, const Identity& identity, const Index* index, Position at)
    : index_(index), at_(at) {
  if (!store.settings().enabled) {
    is_unrestricted_ = true;
    return;
  }
  const auto proof = static_cast<Proof>(identity.state);
  std::string_view name = identity.user;
  if (proof == Proof::unverified_token && name.starts_with(kUnverifiedPrefix))
    name.remove_prefix(kUnverifiedPrefix.size());
  const Rights* const rights = store.rights_of(name);
  // Without a secret, anyone could compute a credential.
  const bool has_token =
      (proof == Proof::token || proof == Proof::unverified_token) && !store.settings().secret.empty();
  if (proof == Proof::certificate ||
      (has_token && rights != nullptr && rights->credential == identity.credential)) {
    user_ = name;
    rights_ = rights;
    is_unrestricted_ = rights != nullptr && rights->is_root;
  } else {
    login_ = proof == Proof::none ? Error::user_empty : Error::invalid_auth_token;
  }
}

Error Access::require_root() const {
  if (is_unrestricted_ || login_ != Error::ok) return login_;
  return rights_ == nullptr ? Error::user_not_found : Error::permission_denied;
}

Error Access::check_range(Grant grant, std::string_view key, std::string_view range_end) const {
  if (is_unrestricted_ || login_ != Error::ok) return login_;
  // Only a watcher can have an empty key.
  const bool is_granted =
      rights_ != nullptr && (rights_->*grant).covers(key.empty() ? kZeroByte : key, range_end);
  return is_granted ? Error::ok : Error::permission_denied;
}

template <class IsChecked>
Error Access::check_other_keys(Grant grant, const IsChecked& is_checked) const {
  static const KeyRanges nothing;
  for (const auto& [key, range_end] : (rights_ != nullptr ? rights_->*grant : nothing).gaps()) {
    const bool is_free = index_->keys().for_each({key, range_end}, at_, false, [&](const Key& other) {
      const int64_t lease = other.lease_at(at_);
      return lease == 0 || !is_checked(lease);
    });
    if (!is_free) return Error::permission_denied;
  }
  return Error::ok;
}

// A lease can have a million keys, and each put and keep-alive on it is checked. Usually the caller's rights
// cover the bounds of its keys. Otherwise this takes the cheaper of two ways: the keys of the leases, or one
// pass over the keys outside the rights.
Error Access::check_leases(Grant grant, std::vector<int64_t> leases) const {
  std::erase(leases, 0);
  if (is_unrestricted_ || login_ != Error::ok || leases.empty()) return login_;
  std::sort(leases.begin(), leases.end());
  leases.erase(std::unique(leases.begin(), leases.end()), leases.end());
  const auto is_checked = [&](int64_t lease) {
    return std::binary_search(leases.begin(), leases.end(), lease);
  };
  const auto is_denied = [&](const Key* key) {
    return is_checked(key->lease_at(at_)) && check_range(grant, key->name(), {}) != Error::ok;
  };
  if (std::ranges::any_of(index_->keys_put_from(at_), is_denied)) return Error::permission_denied;
  std::erase_if(leases, [&](int64_t lease) {
    const auto bounds = index_->lease_bounds(lease);
    return bounds && check_range(grant, bounds->first, std::string(bounds->second) + '\0') == Error::ok;
  });
  int64_t names = 0;
  for (const int64_t lease : leases) names += index_->lease_size(lease);
  if (names * kVisitsPerCheckedName > index_->keys().live()) return check_other_keys(grant, is_checked);
  for (const int64_t lease : leases) {
    for (const std::string_view key : index_->keys_of_lease(lease, at_)) {
      if (const Error error = check_range(grant, key, {}); error != Error::ok) return error;
    }
  }
  return Error::ok;
}

Error Access::check_lease_read(int64_t lease) const {
  return check_leases(&Rights::readable, {lease});
}

Error Access::check_lease_write(int64_t lease) const {
  return check_leases(&Rights::writable, {lease});
}

Error Access::check_all_leases_read() const {
  if (is_unrestricted_ || login_ != Error::ok) return login_;
  return check_other_keys(&Rights::readable, [](int64_t) { return true; });
}

Error Access::check(const RangeRequest& range) const {
  return check_range(&Rights::readable, range.key, range.range_end);
}

// A key on a lease prevents its revocation by users who cannot write that key. So only a caller who could
// revoke the lease may add a key to it.
Error Access::check_keys(const PutRequest& put, std::vector<int64_t>& leases) const {
  if (put.lease != 0) leases.push_back(put.lease);
  const Error error = check_range(&Rights::writable, put.key, {});
  return error == Error::ok && put.prev_kv ? check_range(&Rights::readable, put.key, {}) : error;
}

Error Access::check(const PutRequest& put) const {
  std::vector<int64_t> leases;
  const Error error = check_keys(put, leases);
  return error == Error::ok && !leases.empty() ? check_leases(&Rights::writable, std::move(leases)) : error;
}

Error Access::check(const DeleteRangeRequest& deletion) const {
  const Error error = check_range(&Rights::writable, deletion.key, deletion.range_end);
  if (error != Error::ok || !deletion.prev_kv) return error;
  return check_range(&Rights::readable, deletion.key, deletion.range_end);
}

Error Access::check(const TxnRequest& txn) const {
  if (is_unrestricted_ || login_ == Error::invalid_auth_token) return login_;
  std::vector<int64_t> leases;
  const Error error = check_keys(txn, leases);
  return error == Error::ok && !leases.empty() ? check_leases(&Rights::writable, std::move(leases)) : error;
}

Error Access::check_keys(const TxnRequest& txn, std::vector<int64_t>& leases) const {
  for (const Compare& compare : txn.compare) {
    if (const Error error = check_range(&Rights::readable, compare.key, compare.range_end);
        error != Error::ok)
      return error;
  }
  for (const std::vector<RequestOp>* const branch : {&txn.success, &txn.failure}) {
    for (const RequestOp& op : *branch) {
      Error error = Error::ok;
      if (const auto* range = std::get_if<RangeRequest>(&op.request)) error = check(*range);
      if (const auto* put = std::get_if<PutRequest>(&op.request)) error = check_keys(*put, leases);
      if (const auto* deletion = std::get_if<DeleteRangeRequest>(&op.request)) error = check(*deletion);
      if (const auto* nested = std::get_if<TxnRequest>(&op.request)) error = check_keys(*nested, leases);
      if (error != Error::ok) return error;
    }
  }
  return Error::ok;
}

}  // namespace paddock::etcd
