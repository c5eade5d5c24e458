#include "server/etcd/auth/auth_changes.h"

#include <algorithm>
#include <utility>

#include "protocol/etcd/codec.h"

namespace paddock::etcd {
namespace {

class AuthPlan {
 public:
  AuthPlan(const AuthStore& store, std::vector<AuthChange>& changes) : store_(store), changes_(changes) {}

  template <class Request>
  Error run(std::string_view bytes, Error (AuthPlan::*plan)(const Request&)) {
    Request request;
    const Error error = decode(bytes, request);
    return error == Error::ok ? (this->*plan)(request) : error;
  }

  // As in etcd, this is the one change that leaves the revision as it is.
  Error enable(std::string_view secret) {
    if (is_enabled()) return Error::ok;
    const StoredUser* const root = store_.find_user(kRootName);
    if (root == nullptr) return Error::root_user_missing;
    if (!has_role(*root, kRootName)) return Error::root_role_missing;
    if (secret.size() != kTokenSecretBytes) return Error::malformed_request;
    return set({true, store_.settings().revision, std::string(secret)});
  }

  Error disable() { return is_enabled() ? set({false, store_.settings().revision + 1}) : Error::ok; }

  Error add_user(const AuthUserAddRequest& request) {
    if (request.name.empty()) return Error::user_empty;
    if (store_.find_user(request.name) != nullptr) return Error::user_exists;
    const bool no_password = request.options.no_password;
    return put(StoredUser{request.name, no_password ? "" : request.hashed_password, {}, no_password});
  }

  Error delete_user(const AuthUserDeleteRequest& request) {
    if (is_enabled() && request.name == kRootName) return Error::invalid_auth_management;
    if (store_.find_user(request.name) == nullptr) return Error::user_not_found;
    return add({AuthChange::Kind::remove, user_node_name(request.name)});
  }

  Error change_password(const AuthUserChangePasswordRequest& request) {
    const StoredUser* const found = store_.find_user(request.name);
    if (found == nullptr) return Error::user_not_found;
    StoredUser user = *found;
    if (!user.no_password) user.password_hash = request.hashed_password;
    return put(user);
  }

  Error grant_role(const AuthUserGrantRoleRequest& request) {
    const StoredUser* const found = store_.find_user(request.user);
    if (found == nullptr) return Error::user_not_found;
    if (request.role != kRootName && store_.find_role(request.role) == nullptr) return Error::role_not_found;
    if (has_role(*found, request.role)) return Error::ok;
    StoredUser user = *found;
    user.roles.insert(std::lower_bound(user.roles.begin(), user.roles.end(), request.role), request.role);
    return put(user);
  }

  Error revoke_role(const AuthUserRevokeRoleRequest& request) {
    if (is_enabled() && request.name == kRootName && request.role == kRootName)
      return Error::invalid_auth_management;
    const StoredUser* const user = store_.find_user(request.name);
    if (user == nullptr) return Error::user_not_found;
    if (!has_role(*user, request.role)) return Error::role_not_granted;
    return put(without_role(*user, request.role));
  }

  Error add_role(const AuthRoleAddRequest& request) {
    if (request.name.empty()) return Error::role_empty;
    if (store_.find_role(request.name) != nullptr) return Error::role_exists;
    return put(StoredRole{request.name});
  }

  Error delete_role(const AuthRoleDeleteRequest& request) {
    if (is_enabled() && request.role == kRootName) return Error::invalid_auth_management;
    if (store_.find_role(request.role) == nullptr) return Error::role_not_found;
    for (const auto& [name, user] : store_.users()) {
      if (has_role(user, request.role)) put(without_role(user, request.role));
    }
    return add({AuthChange::Kind::remove, role_node_name(request.role)});
  }

  Error grant_permission(const AuthRoleGrantPermissionRequest& request) {
    if (!request.perm) return Error::permission_not_given;
    const StoredPermission granted{static_cast<int32_t>(request.perm->perm_type), request.perm->key,
                                   request.perm->range_end};
    if (!KeyRanges::is_valid(granted.key, granted.range_end)) return Error::invalid_auth_management;
    const StoredRole* const found = store_.find_role(request.name);
    if (found == nullptr) return Error::role_not_found;
    StoredRole role = *found;
    std::vector<StoredPermission>& permissions = role.permissions;
    bool is_new = true;
    for (StoredPermission& permission : permissions) {
      if (permission.key != granted.key || permission.range_end != granted.range_end) continue;
      permission.type = granted.type;
      is_new = false;
    }
    const auto is_later = [&](const StoredPermission& other) { return other.key > granted.key; };
    if (is_new) permissions.insert(std::find_if(permissions.begin(), permissions.end(), is_later), granted);
    return put(role);
  }

  Error revoke_permission(const AuthRoleRevokePermissionRequest& request) {
    const StoredRole* const found = store_.find_role(request.role);
    if (found == nullptr) return Error::role_not_found;
    StoredRole role = *found;
    const size_t revoked = std::erase_if(role.permissions, [&](const StoredPermission& permission) {
      return permission.key == request.key && permission.range_end == request.range_end;
    });
    return revoked == 0 ? Error::permission_not_granted : put(role);
  }

 private:
  bool is_enabled() const { return store_.settings().enabled; }

  static StoredUser without_role(StoredUser user, const std::string& role) {
    std::erase(user.roles, role);
    return user;
  }

  static AuthChange::Kind kind_of_put(bool exists) {
    return exists ? AuthChange::Kind::set_data : AuthChange::Kind::create;
  }

  Error put(const StoredUser& user) {
    return add({kind_of_put(store_.find_user(user.name) != nullptr), user_node_name(user.name),
                etcd_snapshot::encode(user)});
  }

  Error put(const StoredRole& role) {
    return add({kind_of_put(store_.find_role(role.name) != nullptr), role_node_name(role.name),
                etcd_snapshot::encode(role)});
  }

  Error add(AuthChange change) {
    if (changes_.empty()) set({is_enabled(), store_.settings().revision + 1, store_.settings().secret});
    changes_.push_back(std::move(change));
    return Error::ok;
  }

  Error set(const AuthSettings& settings) {
    changes_.push_back({kind_of_put(store_.has_settings_node()), std::string(kSettingsNodeName),
                        encode_auth_settings(settings)});
    return Error::ok;
  }

  const AuthStore& store_;
  std::vector<AuthChange>& changes_;
};

}  // namespace

Error plan_auth_change(const AuthStore& store, Method method, std::string_view request,
                       std::vector<AuthChange>& changes) {
  AuthPlan plan(store, changes);
  switch (method) {
    case Method::auth_enable:
      return plan.enable(request);
    case Method::auth_disable:
      return plan.disable();
    case Method::user_add:
      return plan.run(request, &AuthPlan::add_user);
    case Method::user_delete:
      return plan.run(request, &AuthPlan::delete_user);
    case Method::user_change_password:
      return plan.run(request, &AuthPlan::change_password);
    case Method::user_grant_role:
      return plan.run(request, &AuthPlan::grant_role);
    case Method::user_revoke_role:
      return plan.run(request, &AuthPlan::revoke_role);
    case Method::role_add:
      return plan.run(request, &AuthPlan::add_role);
    case Method::role_delete:
      return plan.run(request, &AuthPlan::delete_role);
    case Method::role_grant_permission:
      return plan.run(request, &AuthPlan::grant_permission);
    case Method::role_revoke_permission:
      return plan.run(request, &AuthPlan::revoke_permission);
    default:
      return Error::malformed_request;
  }
}

}  // namespace paddock::etcd
