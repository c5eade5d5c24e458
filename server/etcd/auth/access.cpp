#include "server/etcd/auth/access.h"

#include <utility>
#include <variant>

#include "server/etcd/key_range.h"

namespace paddock::etcd {

Access::Access(const AuthStore& store, const Identity& identity, KeysOfLease keys_of_lease)
    : keys_of_lease_(std::move(keys_of_lease)) {
  if (!store.settings().enabled) {
    is_unrestricted_ = true;
    return;
  }
  const auto proof = static_cast<Proof>(identity.state);
  std::string_view name = identity.user;
  if (proof == Proof::unverified_token && name.starts_with(kUnverifiedPrefix))
    name.remove_prefix(kUnverifiedPrefix.size());
  const Rights* const rights = store.rights_of(name);
  const bool has_token = proof == Proof::token || proof == Proof::unverified_token;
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

Error Access::check_lease(Grant grant, int64_t lease) const {
  if (is_unrestricted_ || login_ != Error::ok || lease == 0) return login_;
  if (check_range(grant, kZeroByte, kZeroByte) == Error::ok) return Error::ok;
  for (const std::string_view key : keys_of_lease_(lease)) {
    if (const Error error = check_range(grant, key, {}); error != Error::ok) return error;
  }
  return Error::ok;
}

Error Access::check_lease_read(int64_t lease) const {
  return check_lease(&Rights::readable, lease);
}

Error Access::check_lease_write(int64_t lease) const {
  if (lease == writable_lease_) return login_;
  const Error error = check_lease(&Rights::writable, lease);
  if (error == Error::ok) writable_lease_ = lease;
  return error;
}

Error Access::check(const RangeRequest& range) const {
  return check_range(&Rights::readable, range.key, range.range_end);
}

// A key on a lease prevents its revocation by users who cannot write that key. So only a caller who could
// revoke the lease may add a key to it.
Error Access::check(const PutRequest& put) const {
  Error error = check_range(&Rights::writable, put.key, {});
  if (error == Error::ok) error = check_lease_write(put.lease);
  if (error == Error::ok && put.prev_kv) error = check_range(&Rights::readable, put.key, {});
  return error;
}

Error Access::check(const DeleteRangeRequest& deletion) const {
  const Error error = check_range(&Rights::writable, deletion.key, deletion.range_end);
  if (error != Error::ok || !deletion.prev_kv) return error;
  return check_range(&Rights::readable, deletion.key, deletion.range_end);
}

Error Access::check(const TxnRequest& txn) const {
  if (is_unrestricted_ || login_ == Error::invalid_auth_token) return login_;
  for (const Compare& compare : txn.compare) {
    if (const Error error = check_range(&Rights::readable, compare.key, compare.range_end);
        error != Error::ok)
      return error;
  }
  for (const std::vector<RequestOp>* const branch : {&txn.success, &txn.failure}) {
    for (const RequestOp& op : *branch) {
      Error error = Error::ok;
      if (const auto* range = std::get_if<RangeRequest>(&op.request)) error = check(*range);
      if (const auto* put = std::get_if<PutRequest>(&op.request)) error = check(*put);
      if (const auto* deletion = std::get_if<DeleteRangeRequest>(&op.request)) error = check(*deletion);
      if (const auto* nested = std::get_if<TxnRequest>(&op.request)) error = check(*nested);
      if (error != Error::ok) return error;
    }
  }
  return Error::ok;
}

}  // namespace paddock::etcd
