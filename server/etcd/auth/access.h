// Access: what one caller may do according to an AuthStore, with the rules and errors of etcd 3.7. While
// authentication is disabled everything is allowed. Pure; it is valid until the store changes.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "protocol/etcd/errors.h"
#include "protocol/etcd/messages.h"
#include "server/etcd/auth/auth_store.h"
#include "server/etcd/index.h"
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
  // `identity` and `index` must outlive it. The checks of leases need the index, and read it at `at`.
  Access(const AuthStore& store, const Identity& identity, const Index* index = nullptr, Position at = 0);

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
  // The caller may read every key that has a lease.
  Error check_all_leases_read() const;

 private:
  using Grant = KeyRanges Rights::*;

  Error check_range(Grant grant, std::string_view key, std::string_view range_end) const;
  // These two add the leases that the caller must be able to revoke to `leases`, without checking them.
  Error check_keys(const PutRequest& put, std::vector<int64_t>& leases) const;
  Error check_keys(const TxnRequest& txn, std::vector<int64_t>& leases) const;
  Error check_leases(Grant grant, std::vector<int64_t> leases) const;
  // Searches the keys that the grant does not cover for one whose lease `is_checked`.
  template <class IsChecked>
  Error check_other_keys(Grant grant, const IsChecked& is_checked) const;

  const Index* const index_;
  const Position at_;
  std::string_view user_;
  const Rights* rights_ = nullptr;  // null also for a certificate that names no user
  Error login_ = Error::ok;
  bool is_unrestricted_ = false;
};

}  // namespace paddock::etcd
