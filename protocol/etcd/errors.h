// etcd's errors with their gRPC status codes. Clients recognize an error by its exact text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace paddock::etcd {

enum class GrpcCode : uint8_t {
  ok = 0,
  cancelled = 1,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  already_exists = 6,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  aborted = 10,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  data_loss = 15,
  unauthenticated = 16,
};

enum class Error : uint8_t {
  ok,
  empty_key,
  key_not_found,
  value_provided,
  lease_provided,
  too_many_ops,
  duplicate_key,
  invalid_sort_option,
  request_too_large,
  user_empty,
  role_empty,
  auth_failed,
  permission_not_given,
  invalid_auth_management,
  auth_old_revision,
  lease_not_found,
  member_not_found,
  peer_urls_exist,
  invalid_member_urls,
  member_not_learner,
  learner_not_ready,
  too_many_learners,
  not_enough_started_members,
  unhealthy_cluster,
  member_changes_unsupported,
  permission_denied,
  no_space,
  too_many_requests,
  lease_exists,
  not_leader,
  bad_leader_transferee,
  leader_transfer_timeout,
  not_supported_for_learner,
  auth_not_enabled,
  root_user_missing,
  root_role_missing,
  user_exists,
  user_not_found,
  role_exists,
  role_not_found,
  role_not_granted,
  permission_not_granted,
  compacted,
  future_revision,
  lease_ttl_too_large,
  no_leader,
  leader_changed,
  stopped,
  timeout,
  timeout_leader_failure,
  timeout_connection_lost,
  corrupt,
  invalid_auth_token,
  election_no_leader,
  election_not_leader,
  leader_field_missing,
  deadline_exceeded,
  malformed_request,
};

inline constexpr size_t kGrpcCodeCount = static_cast<size_t>(GrpcCode::unauthenticated) + 1;
// As Go prints it, such as "DeadlineExceeded".
std::string_view name_of(GrpcCode code);

GrpcCode code_of(Error error);
// The complete message, such as "etcdserver: no leader". Empty for Error::ok.
std::string_view text_of(Error error);
// The error as Go prints it, "rpc error: code = PermissionDenied desc = ...", for a watch's cancel_reason.
std::string rpc_text_of(Error error);
// The status with which the JSON gateway reports the code.
int http_status_of(GrpcCode code);

}  // namespace paddock::etcd
