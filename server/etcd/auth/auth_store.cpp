#include "server/etcd/auth/auth_store.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/base/hash.h"
#include "protocol/base/hex.h"
#include "protocol/jute/codec.h"
#include "protocol/sasl/keyed_hash.h"

namespace paddock::etcd {
namespace {

constexpr std::string_view kUserNodePrefix = "u-";
constexpr std::string_view kRoleNodePrefix = "r-";
constexpr size_t kAuthHashBytes = 16;

struct AuthSettingsRecord {
  bool enabled = false;
  int64_t revision = 0;
  jute::Buffer secret;
};

std::string auth_node_name(std::string_view prefix, std::string_view name) {
  return std::string(prefix) + to_hex(sha256(name).substr(0, kAuthHashBytes));
}

template <class Value>
const Value* find_by_name(const AuthStore::ByName<Value>& values, std::string_view name) {
  const auto found = values.find(name);
  return found == values.end() ? nullptr : &found->second;
}

template <class Value>
void replace_auth_entry(AuthStore::ByName<Value>& values, AuthStore::ByName<std::string>& names,
                        std::string_view node_name, std::optional<Value> value) {
  if (const auto old = names.find(node_name); old != names.end()) {
    values.erase(old->second);
    names.erase(old);
  }
  if (!value) return;
  const std::string name = value->name;
  names.emplace(node_name, name);
  values.insert_or_assign(name, std::move(*value));
}

}  // namespace

std::string encode_auth_settings(const AuthSettings& settings) {
  return jute::encoded(AuthSettingsRecord{settings.enabled, settings.revision, settings.secret});
}

std::optional<AuthSettings> decode_auth_settings(std::string_view data) {
  // Later versions may append fields.
  jute::Reader reader(data);
  AuthSettingsRecord record;
  if (!jute::decode(reader, record)) return std::nullopt;
  return AuthSettings{record.enabled, record.revision, record.secret.str()};
}

std::string user_node_name(std::string_view user) {
  return auth_node_name(kUserNodePrefix, user);
}

std::string role_node_name(std::string_view role) {
  return auth_node_name(kRoleNodePrefix, role);
}

bool has_role(const StoredUser& user, std::string_view role) {
  return std::binary_search(user.roles.begin(), user.roles.end(), role);
}

void AuthStore::apply(std::string_view name, std::optional<std::string_view> data) {
  rights_.clear();
  if (name == kSettingsNodeName) {
    has_settings_node_ = data.has_value();
    settings_ = data ? decode_auth_settings(*data).value_or(AuthSettings{true}) : AuthSettings{};
  } else if (name.starts_with(kUserNodePrefix)) {
    replace_auth_entry(users_, names_, name, data ? etcd_snapshot::decode_user(*data) : std::nullopt);
  } else if (name.starts_with(kRoleNodePrefix)) {
    replace_auth_entry(roles_, names_, name, data ? etcd_snapshot::decode_role(*data) : std::nullopt);
  }
}

const StoredUser* AuthStore::find_user(std::string_view name) const {
  return find_by_name(users_, name);
}

const StoredRole* AuthStore::find_role(std::string_view name) const {
  return find_by_name(roles_, name);
}

const Rights* AuthStore::rights_of(std::string_view user) const {
  if (const Rights* const cached = find_by_name(rights_, user)) return cached;
  const StoredUser* const found = find_user(user);
  return found == nullptr ? nullptr : &rights_.emplace(user, compute_rights(*found)).first->second;
}

Rights AuthStore::compute_rights(const StoredUser& user) const {
  std::vector<KeyRanges::Range> readable;
  std::vector<KeyRanges::Range> writable;
  for (const std::string& name : user.roles) {
    const StoredRole* const role = find_role(name);
    if (role == nullptr) continue;
    for (const StoredPermission& permission : role->permissions) {
      const bool is_both = permission.type == StoredPermission::read_write;
      if (is_both || permission.type == StoredPermission::read)
        readable.emplace_back(permission.key, permission.range_end);
      if (is_both || permission.type == StoredPermission::write)
        writable.emplace_back(permission.key, permission.range_end);
    }
  }
  constexpr size_t kCredentialDigits = 16;
  const uint64_t credential = std::stoull(sign(user, "credential").substr(0, kCredentialDigits), nullptr, 16);
  return {has_role(user, kRootName), KeyRanges(readable), KeyRanges(writable), credential};
}

std::string AuthStore::sign(const StoredUser& user, std::string_view message) const {
  const std::string input = jute::encoded(jute::Buffer(user.password_hash)).append(message);
  return to_hex({sasl::keyed_hash(settings_.secret, input).data(), kAuthHashBytes});
}

}  // namespace paddock::etcd
