// The RPCs of the etcd v3 API, and their paths in gRPC and in the JSON gateway.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace paddock::etcd {

enum class Method : uint8_t {
  range,
  range_stream,
  put,
  delete_range,
  txn,
  compact,
  watch,
  lease_grant,
  lease_revoke,
  lease_keep_alive,
  lease_time_to_live,
  lease_leases,
  member_list,
  member_add,
  member_remove,
  member_update,
  member_promote,
  status,
  alarm,
  defragment,
  hash,
  hash_kv,
  snapshot,
  move_leader,
  downgrade,
  auth_enable,
  auth_disable,
  auth_status,
  authenticate,
  user_add,
  user_get,
  user_delete,
  user_list,
  user_change_password,
  user_grant_role,
  user_revoke_role,
  role_add,
  role_get,
  role_delete,
  role_list,
  role_grant_permission,
  role_revoke_permission,
  lock,
  unlock,
  campaign,
  proclaim,
  leader,
  observe,
  resign,
  // GET /metrics. The host answers it with the text of the page, and never passes it to the service.
  metrics,
  // The check behind GET /health, /livez and /readyz. It takes a ProbeRequest and needs no authentication.
  // The service ends the call with Error::ok after a read, or with the reason why it is unhealthy: no_leader,
  // no_space or corrupt for an alarm, or any other error. The transport ignores a response message.
  probe,
};
inline constexpr size_t kMethodCount = static_cast<size_t>(Method::probe) + 1;

enum class Streaming : uint8_t { none, responses, both };

struct MethodInfo {
  Method method;
  std::string_view name;       // "Range"
  std::string_view grpc_path;  // "/etcdserverpb.KV/Range"
  std::string_view json_path;  // "kv/range", below /v3/; empty if the gateway does not offer the method
  Streaming streaming;
};

const MethodInfo& info_of(Method method);
std::optional<Method> method_of_grpc_path(std::string_view path);
// Takes a complete path without a query, such as "/v3/kv/range", and knows etcd's aliases.
std::optional<Method> method_of_json_path(std::string_view path);

}  // namespace paddock::etcd
