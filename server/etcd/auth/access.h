// Access: what one caller may do according to an AuthStore, with the rules and errors of etcd 3.7. While
// authentication is disabled everything is allowed. Pure; it is valid until the store changes.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "protocol/etcd/errors.h"
#include "protocol/etcd/messages.h"
#include "server/etcd/auth/auth_store.h"
#include "server/etcd/request.h"

namespace paddock::etcd {

// The values of Identity::state. Servers exchange them, so the numbers never change.
enum class Proof : uint8_t {
  none = 0,
  token = 1,
  certificate = 2,
  invalid_token = 3,
  // The receiving server does not know the token's credential, perhaps because it lags behind. The name of
  // the user has kUnverifiedPrefix, so that statistics and the audit log do not present it as a fact.
  unverified_token = 4,
};
inline constexpr std::string_view kUnverifiedPrefix = "unverified:";

class Access {
 public:
  using KeysOfLease = std::function<std::vector<std::string_view>(int64_t lease)>;

  // `identity` must outlive it.
  Access(const AuthStore& store, const Identity& identity, KeysOfLease keys_of_lease = {});

  // Empty unless the caller is authenticated.
  std::string_view user() const { return user_; }
  bool is_unrestricted() const { return is_unrestricted_; }

  Error require_login() const { return login_; }
  Error require_root() const;

  Error check(const RangeRequest& range) const;
  Error check(const PutRequest& put) const;
  Error check(const DeleteRangeRequest& deletion) const;
  Error check(const TxnRequest& txn) const;
  // The caller may read, or write, every key of the lease.
  Error check_lease_read(int64_t lease) const;
  Error check_lease_write(int64_t lease) const;

 private:
  using Grant = KeyRanges Rights::*;

  Error check_range(Grant grant, std::string_view key, std::string_view range_end) const;
  Error check_lease(Grant grant, int64_t lease) const;

  const KeysOfLease keys_of_lease_;
  std::string_view user_;
  const Rights* rights_ = nullptr;  // null also for a certificate that names no user
  Error login_ = Error::ok;
  bool is_unrestricted_ = false;
  mutable int64_t writable_lease_ = 0;  // the puts of a transaction usually share their lease
};

}  // namespace paddock::etcd
