// The records of etcd's store, in the protobuf encoding that etcd gives them. Paddock stores users and roles
// in the same encoding. Pure; each decoder returns nothing for malformed input.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace paddock::etcd_snapshot {

// mvccpb.KeyValue. The views point into the decoded bytes. A deletion has only its key.
struct StoredVersion {
  std::string_view key;
  std::string_view value;
  int64_t create_revision = 0;
  int64_t mod_revision = 0;
  int64_t version = 0;
  int64_t lease = 0;
};

// leasepb.Lease, in seconds.
struct StoredLease {
  int64_t id = 0;
  int64_t ttl = 0;
  int64_t remaining = 0;  // 0: the whole TTL
};

// authpb.User
struct StoredUser {
  std::string name;
  std::string password_hash = {};
  std::vector<std::string> roles = {};  // sorted, without duplicates
  bool no_password = false;
  friend bool operator==(const StoredUser&, const StoredUser&) = default;
};

// authpb.Permission
struct StoredPermission {
  enum Type : int32_t { read = 0, write = 1, read_write = 2 };
  int32_t type = read;  // etcd stores unknown numbers, which grant nothing
  std::string key;
  std::string range_end;
  friend bool operator==(const StoredPermission&, const StoredPermission&) = default;
};

// authpb.Role
struct StoredRole {
  std::string name;
  std::vector<StoredPermission> permissions = {};
  friend bool operator==(const StoredRole&, const StoredRole&) = default;
};

std::optional<StoredVersion> decode_version(std::string_view bytes);
std::optional<StoredLease> decode_lease(std::string_view bytes);
std::optional<StoredUser> decode_user(std::string_view bytes);
std::optional<StoredRole> decode_role(std::string_view bytes);
// Whether an etcdserverpb.AlarmMember reports corruption.
bool is_corruption_alarm(std::string_view bytes);

std::string encode(const StoredVersion& version);
std::string encode(const StoredLease& lease);
std::string encode(const StoredUser& user);
std::string encode(const StoredRole& role);

}  // namespace paddock::etcd_snapshot
