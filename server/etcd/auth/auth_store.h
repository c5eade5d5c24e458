// AuthStore: the users, the roles and the authentication settings, as a pure function of the nodes in the
// directory `auth`:
//
//   auth/settings    AuthSettings
//   auth/u-<id>      a user, as etcd's authpb.User; the id is a hash of the name
//   auth/r-<id>      a role, as etcd's authpb.Role
//
// Owner: Authentication. Threads: one, even for the const functions, which fill a cache.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/etcd_snapshot/records.h"
#include "server/etcd/auth/key_ranges.h"

namespace paddock::etcd {

using etcd_snapshot::StoredPermission;
using etcd_snapshot::StoredRole;
using etcd_snapshot::StoredUser;

// The name of the user that must exist, and of the role that may do everything.
inline constexpr std::string_view kRootName = "root";
inline constexpr std::string_view kSettingsNodeName = "settings";
inline constexpr size_t kTokenSecretBytes = 32;

struct AuthSettings {
  bool enabled = false;
  int64_t revision = 1;
  std::string secret = {};  // signs tokens; replaced whenever authentication is enabled
};

std::string encode_auth_settings(const AuthSettings& settings);
std::optional<AuthSettings> decode_auth_settings(std::string_view data);

std::string user_node_name(std::string_view user);
std::string role_node_name(std::string_view role);

// The combined permissions of a user's roles.
struct Rights {
  bool is_root = false;
  KeyRanges readable;
  KeyRanges writable;
  // Changes with the user's password and with the secret, which invalidates the user's tokens.
  uint64_t credential = 0;
};

class AuthStore {
 public:
  template <class Value>
  using ByName = std::map<std::string, Value, std::less<>>;

  // The node `name` now has `data`, or is gone. A malformed user or role counts as absent, and malformed
  // settings count as enabled.
  void apply(std::string_view name, std::optional<std::string_view> data);

  const AuthSettings& settings() const { return settings_; }
  bool has_settings_node() const { return has_settings_node_; }
  const ByName<StoredUser>& users() const { return users_; }
  const ByName<StoredRole>& roles() const { return roles_; }

  // Each returns null if there is none. The result is valid until the next apply().
  const StoredUser* find_user(std::string_view name) const;
  const StoredRole* find_role(std::string_view name) const;
  const Rights* rights_of(std::string_view user) const;

  // An HMAC of `message` that depends on the secret and on the user's password.
  std::string sign(const StoredUser& user, std::string_view message) const;

 private:
  Rights compute_rights(const StoredUser& user) const;

  AuthSettings settings_;
  bool has_settings_node_ = false;
  ByName<StoredUser> users_;
  ByName<StoredRole> roles_;
  ByName<std::string> names_;  // of users and roles, by the name of their node
  mutable ByName<Rights> rights_;
};

bool has_role(const StoredUser& user, std::string_view role);

}  // namespace paddock::etcd
