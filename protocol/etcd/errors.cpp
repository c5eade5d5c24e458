#include "protocol/etcd/errors.h"

#include <fmt/format.h>

namespace paddock::etcd {
namespace {

struct ErrorInfo {
  GrpcCode code;
  std::string_view text;
};

ErrorInfo error_info(Error error) {
  switch (error) {
    case Error::ok:
      return {GrpcCode::ok, ""};
    case Error::empty_key:
      return {GrpcCode::invalid_argument, "etcdserver: key is not provided"};
    case Error::key_not_found:
      return {GrpcCode::invalid_argument, "etcdserver: key not found"};
    case Error::value_provided:
      return {GrpcCode::invalid_argument, "etcdserver: value is provided"};
    case Error::lease_provided:
      return {GrpcCode::invalid_argument, "etcdserver: lease is provided"};
    case Error::too_many_ops:
      return {GrpcCode::invalid_argument, "etcdserver: too many operations in txn request"};
    case Error::duplicate_key:
      return {GrpcCode::invalid_argument, "etcdserver: duplicate key given in txn request"};
    case Error::invalid_sort_option:
      return {GrpcCode::invalid_argument, "etcdserver: invalid sort option"};
    case Error::request_too_large:
      return {GrpcCode::invalid_argument, "etcdserver: request is too large"};
    case Error::user_empty:
      return {GrpcCode::invalid_argument, "etcdserver: user name is empty"};
    case Error::role_empty:
      return {GrpcCode::invalid_argument, "etcdserver: role name is empty"};
    case Error::auth_failed:
      return {GrpcCode::invalid_argument, "etcdserver: authentication failed, invalid user ID or password"};
    case Error::permission_not_given:
      return {GrpcCode::invalid_argument, "etcdserver: permission not given"};
    case Error::invalid_auth_management:
      return {GrpcCode::invalid_argument, "etcdserver: invalid auth management"};
    case Error::auth_old_revision:
      return {GrpcCode::invalid_argument, "etcdserver: revision of auth store is old"};
    case Error::lease_not_found:
      return {GrpcCode::not_found, "etcdserver: requested lease not found"};
    case Error::member_not_found:
      return {GrpcCode::not_found, "etcdserver: member not found"};
    case Error::peer_urls_exist:
      return {GrpcCode::failed_precondition, "etcdserver: Peer URLs already exists"};
    case Error::invalid_member_urls:
      return {GrpcCode::invalid_argument, "etcdserver: given member URLs are invalid"};
    case Error::member_not_learner:
      return {GrpcCode::failed_precondition, "etcdserver: can only promote a learner member"};
    case Error::learner_not_ready:
      return {GrpcCode::failed_precondition,
              "etcdserver: can only promote a learner member which is in sync with leader"};
    case Error::too_many_learners:
      return {GrpcCode::failed_precondition, "etcdserver: too many learner members in cluster"};
    case Error::not_enough_started_members:
      return {GrpcCode::failed_precondition,
              "etcdserver: re-configuration failed due to not enough started members"};
    case Error::unhealthy_cluster:
      return {GrpcCode::unavailable, "etcdserver: unhealthy cluster"};
    case Error::member_changes_unsupported:
      return {GrpcCode::failed_precondition,
              "etcdserver: not every member supports member changes; upgrade all members, or set "
              "paddock.etcd.memberChanges on all servers"};
    case Error::permission_denied:
      return {GrpcCode::permission_denied, "etcdserver: permission denied"};
    case Error::no_space:
      return {GrpcCode::resource_exhausted, "etcdserver: mvcc: database space exceeded"};
    case Error::too_many_requests:
      return {GrpcCode::resource_exhausted, "etcdserver: too many requests"};
    case Error::lease_exists:
      return {GrpcCode::failed_precondition, "etcdserver: lease already exists"};
    case Error::not_leader:
      return {GrpcCode::failed_precondition, "etcdserver: not leader"};
    case Error::bad_leader_transferee:
      return {GrpcCode::failed_precondition, "etcdserver: bad leader transferee"};
    case Error::leader_transfer_timeout:
      return {GrpcCode::unknown, "etcdserver: request timed out, leader transfer took too long"};
    case Error::not_supported_for_learner:
      return {GrpcCode::failed_precondition, "etcdserver: rpc not supported for learner"};
    case Error::auth_not_enabled:
      return {GrpcCode::failed_precondition, "etcdserver: authentication is not enabled"};
    case Error::root_user_missing:
      return {GrpcCode::failed_precondition, "etcdserver: root user does not exist"};
    case Error::root_role_missing:
      return {GrpcCode::failed_precondition, "etcdserver: root user does not have root role"};
    case Error::user_exists:
      return {GrpcCode::failed_precondition, "etcdserver: user name already exists"};
    case Error::user_not_found:
      return {GrpcCode::failed_precondition, "etcdserver: user name not found"};
    case Error::role_exists:
      return {GrpcCode::failed_precondition, "etcdserver: role name already exists"};
    case Error::role_not_found:
      return {GrpcCode::failed_precondition, "etcdserver: role name not found"};
    case Error::role_not_granted:
      return {GrpcCode::failed_precondition, "etcdserver: role is not granted to the user"};
    case Error::permission_not_granted:
      return {GrpcCode::failed_precondition, "etcdserver: permission is not granted to the role"};
    case Error::compacted:
      return {GrpcCode::out_of_range, "etcdserver: mvcc: required revision has been compacted"};
    case Error::future_revision:
      return {GrpcCode::out_of_range, "etcdserver: mvcc: required revision is a future revision"};
    case Error::lease_ttl_too_large:
      return {GrpcCode::out_of_range, "etcdserver: too large lease TTL"};
    case Error::no_leader:
      return {GrpcCode::unavailable, "etcdserver: no leader"};
    case Error::leader_changed:
      return {GrpcCode::unavailable, "etcdserver: leader changed"};
    case Error::stopped:
      return {GrpcCode::unavailable, "etcdserver: server stopped"};
    case Error::timeout:
      return {GrpcCode::unavailable, "etcdserver: request timed out"};
    case Error::timeout_leader_failure:
      return {GrpcCode::unavailable,
              "etcdserver: request timed out, possibly due to previous leader failure"};
    case Error::timeout_connection_lost:
      return {GrpcCode::unavailable, "etcdserver: request timed out, possibly due to connection lost"};
    case Error::corrupt:
      return {GrpcCode::data_loss, "etcdserver: corrupt cluster"};
    case Error::invalid_auth_token:
      return {GrpcCode::unauthenticated, "etcdserver: invalid auth token"};
    case Error::election_no_leader:
      return {GrpcCode::unknown, "election: no leader"};
    case Error::election_not_leader:
      return {GrpcCode::unknown, "election: not leader"};
    case Error::leader_field_missing:
      return {GrpcCode::unknown, "\"leader\" field must be provided"};
    case Error::deadline_exceeded:
      return {GrpcCode::deadline_exceeded, "context deadline exceeded"};
    case Error::malformed_request:
      return {GrpcCode::internal,
              "grpc: error unmarshalling request: proto: cannot parse invalid wire-format data"};
  }
  return {GrpcCode::unknown, "unknown error"};
}

struct CodeInfo {
  std::string_view name;
  int http_status;
};

// Indexed by GrpcCode.
constexpr CodeInfo kCodes[] = {
    {"OK", 200},
    {"Canceled", 499},
    {"Unknown", 500},
    {"InvalidArgument", 400},
    {"DeadlineExceeded", 504},
    {"NotFound", 404},
    {"AlreadyExists", 409},
    {"PermissionDenied", 403},
    {"ResourceExhausted", 429},
    {"FailedPrecondition", 400},
    {"Aborted", 409},
    {"OutOfRange", 400},
    {"Unimplemented", 501},
    {"Internal", 500},
    {"Unavailable", 503},
    {"DataLoss", 500},
    {"Unauthenticated", 401},
};

}  // namespace

std::string_view name_of(GrpcCode code) {
  return kCodes[static_cast<size_t>(code)].name;
}

GrpcCode code_of(Error error) {
  return error_info(error).code;
}

std::string_view text_of(Error error) {
  return error_info(error).text;
}

std::string rpc_text_of(Error error) {
  return fmt::format("rpc error: code = {} desc = {}", kCodes[static_cast<size_t>(code_of(error))].name,
                     text_of(error));
}

int http_status_of(GrpcCode code) {
  return kCodes[static_cast<size_t>(code)].http_status;
}

}  // namespace paddock::etcd
