#include "protocol/etcd/methods.h"

#include <iterator>

namespace paddock::etcd {
namespace {

// Indexed by Method. The frequent calls come first, so a linear search is fast.
constexpr MethodInfo kMethods[] = {
    {Method::range, "Range", "/etcdserverpb.KV/Range", "kv/range", Streaming::none},
    {Method::range_stream, "RangeStream", "/etcdserverpb.KV/RangeStream", "", Streaming::responses},
    {Method::put, "Put", "/etcdserverpb.KV/Put", "kv/put", Streaming::none},
    {Method::delete_range, "DeleteRange", "/etcdserverpb.KV/DeleteRange", "kv/deleterange", Streaming::none},
    {Method::txn, "Txn", "/etcdserverpb.KV/Txn", "kv/txn", Streaming::none},
    {Method::compact, "Compact", "/etcdserverpb.KV/Compact", "kv/compaction", Streaming::none},
    {Method::watch, "Watch", "/etcdserverpb.Watch/Watch", "watch", Streaming::both},
    {Method::lease_grant, "LeaseGrant", "/etcdserverpb.Lease/LeaseGrant", "lease/grant", Streaming::none},
    {Method::lease_revoke, "LeaseRevoke", "/etcdserverpb.Lease/LeaseRevoke", "lease/revoke", Streaming::none},
    {Method::lease_keep_alive, "LeaseKeepAlive", "/etcdserverpb.Lease/LeaseKeepAlive", "lease/keepalive",
     Streaming::both},
    {Method::lease_time_to_live, "LeaseTimeToLive", "/etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive",
     Streaming::none},
    {Method::lease_leases, "LeaseLeases", "/etcdserverpb.Lease/LeaseLeases", "lease/leases", Streaming::none},
    {Method::member_list, "MemberList", "/etcdserverpb.Cluster/MemberList", "cluster/member/list",
     Streaming::none},
    {Method::member_add, "MemberAdd", "/etcdserverpb.Cluster/MemberAdd", "cluster/member/add",
     Streaming::none},
    {Method::member_remove, "MemberRemove", "/etcdserverpb.Cluster/MemberRemove", "cluster/member/remove",
     Streaming::none},
    {Method::member_update, "MemberUpdate", "/etcdserverpb.Cluster/MemberUpdate", "cluster/member/update",
     Streaming::none},
    {Method::member_promote, "MemberPromote", "/etcdserverpb.Cluster/MemberPromote", "cluster/member/promote",
     Streaming::none},
    {Method::status, "Status", "/etcdserverpb.Maintenance/Status", "maintenance/status", Streaming::none},
    {Method::alarm, "Alarm", "/etcdserverpb.Maintenance/Alarm", "maintenance/alarm", Streaming::none},
    {Method::defragment, "Defragment", "/etcdserverpb.Maintenance/Defragment", "maintenance/defragment",
     Streaming::none},
    {Method::hash, "Hash", "/etcdserverpb.Maintenance/Hash", "maintenance/hash", Streaming::none},
    {Method::hash_kv, "HashKV", "/etcdserverpb.Maintenance/HashKV", "maintenance/hashkv", Streaming::none},
    {Method::snapshot, "Snapshot", "/etcdserverpb.Maintenance/Snapshot", "maintenance/snapshot",
     Streaming::responses},
    {Method::move_leader, "MoveLeader", "/etcdserverpb.Maintenance/MoveLeader",
     "maintenance/transfer-leadership", Streaming::none},
    {Method::downgrade, "Downgrade", "/etcdserverpb.Maintenance/Downgrade", "maintenance/downgrade",
     Streaming::none},
    {Method::auth_enable, "AuthEnable", "/etcdserverpb.Auth/AuthEnable", "auth/enable", Streaming::none},
    {Method::auth_disable, "AuthDisable", "/etcdserverpb.Auth/AuthDisable", "auth/disable", Streaming::none},
    {Method::auth_status, "AuthStatus", "/etcdserverpb.Auth/AuthStatus", "auth/status", Streaming::none},
    {Method::authenticate, "Authenticate", "/etcdserverpb.Auth/Authenticate", "auth/authenticate",
     Streaming::none},
    {Method::user_add, "UserAdd", "/etcdserverpb.Auth/UserAdd", "auth/user/add", Streaming::none},
    {Method::user_get, "UserGet", "/etcdserverpb.Auth/UserGet", "auth/user/get", Streaming::none},
    {Method::user_delete, "UserDelete", "/etcdserverpb.Auth/UserDelete", "auth/user/delete", Streaming::none},
    {Method::user_list, "UserList", "/etcdserverpb.Auth/UserList", "auth/user/list", Streaming::none},
    {Method::user_change_password, "UserChangePassword", "/etcdserverpb.Auth/UserChangePassword",
     "auth/user/changepw", Streaming::none},
    {Method::user_grant_role, "UserGrantRole", "/etcdserverpb.Auth/UserGrantRole", "auth/user/grant",
     Streaming::none},
    {Method::user_revoke_role, "UserRevokeRole", "/etcdserverpb.Auth/UserRevokeRole", "auth/user/revoke",
     Streaming::none},
    {Method::role_add, "RoleAdd", "/etcdserverpb.Auth/RoleAdd", "auth/role/add", Streaming::none},
    {Method::role_get, "RoleGet", "/etcdserverpb.Auth/RoleGet", "auth/role/get", Streaming::none},
    {Method::role_delete, "RoleDelete", "/etcdserverpb.Auth/RoleDelete", "auth/role/delete", Streaming::none},
    {Method::role_list, "RoleList", "/etcdserverpb.Auth/RoleList", "auth/role/list", Streaming::none},
    {Method::role_grant_permission, "RoleGrantPermission", "/etcdserverpb.Auth/RoleGrantPermission",
     "auth/role/grant", Streaming::none},
    {Method::role_revoke_permission, "RoleRevokePermission", "/etcdserverpb.Auth/RoleRevokePermission",
     "auth/role/revoke", Streaming::none},
    {Method::lock, "Lock", "/v3lockpb.Lock/Lock", "lock/lock", Streaming::none},
    {Method::unlock, "Unlock", "/v3lockpb.Lock/Unlock", "lock/unlock", Streaming::none},
    {Method::campaign, "Campaign", "/v3electionpb.Election/Campaign", "election/campaign", Streaming::none},
    {Method::proclaim, "Proclaim", "/v3electionpb.Election/Proclaim", "election/proclaim", Streaming::none},
    {Method::leader, "Leader", "/v3electionpb.Election/Leader", "election/leader", Streaming::none},
    {Method::observe, "Observe", "/v3electionpb.Election/Observe", "election/observe", Streaming::responses},
    {Method::resign, "Resign", "/v3electionpb.Election/Resign", "election/resign", Streaming::none},
    {Method::metrics, "Metrics", "", "", Streaming::none},
    {Method::probe, "Probe", "", "", Streaming::none},
};
static_assert(std::size(kMethods) == kMethodCount);

}  // namespace

const MethodInfo& info_of(Method method) {
  return kMethods[static_cast<size_t>(method)];
}

std::optional<Method> method_of_grpc_path(std::string_view path) {
  for (const MethodInfo& info : kMethods) {
    if (info.grpc_path == path && !path.empty()) return info.method;
  }
  return std::nullopt;
}

std::optional<Method> method_of_json_path(std::string_view path) {
  if (!path.starts_with("/v3/") && !path.starts_with("/v3beta/")) return std::nullopt;
  path.remove_prefix(path.find('/', 1) + 1);
  if (path == "kv/lease/revoke" || path == "kv/lease/timetolive" || path == "kv/lease/leases")
    path.remove_prefix(3);
  for (const MethodInfo& info : kMethods) {
    if (info.json_path == path && !path.empty()) return info.method;
  }
  return std::nullopt;
}

}  // namespace paddock::etcd
