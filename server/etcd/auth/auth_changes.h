// The requests that change users, roles and the authentication settings, with etcd's checks in etcd's order.
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/etcd/errors.h"
#include "protocol/etcd/methods.h"
#include "server/etcd/auth/auth_store.h"
#include "znode/reserved.h"

namespace paddock::etcd {

struct AuthChange {
  using Kind = znode::ReservedChange::Kind;
  Kind kind = Kind::create;
  std::string name;  // of a node, as for AuthStore::apply()
  std::string data = {};
};

// Appends the changes that a request makes to `store`: none if it has no effect, and otherwise the settings
// first. Does not check the caller's rights. `request` is the protobuf message, with two differences:
// - `hashed_password` holds the hash itself, not its base64, and `password` is ignored.
// - For AuthEnable it is the new secret.
Error plan_auth_change(const AuthStore& store, Method method, std::string_view request,
                       std::vector<AuthChange>& changes);

}  // namespace paddock::etcd
