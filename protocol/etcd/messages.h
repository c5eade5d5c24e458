// The messages of the etcd v3 API as plain structs, with the field names of etcd's protobuf definitions.
// codec.h encodes and decodes them, and schema.h holds the field numbers.
//
// A std::string_view field does not own its bytes. After decode() it points into the input, and before
// encode() it must point to something that is still alive. The key-value messages use views, so that a value
// is copied only once. All other messages own their strings.
//
// An enum field may hold a number that has no name, because protobuf enums are open.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace paddock::etcd {

// The etcd versions that Paddock reports. Clients choose features by them, and cannot parse a suffix.
inline constexpr std::string_view kServerVersion = "3.7.0";
inline constexpr std::string_view kClusterVersion = "3.7.0";

// A request without fields.
struct Empty {};

struct ResponseHeader {
  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  int64_t revision = 0;
  uint64_t raft_term = 0;
};

// A response that has only a header.
struct HeaderResponse {
  ResponseHeader header{};
};

struct KeyValue {
  std::string_view key{};
  int64_t create_revision = 0;
  int64_t mod_revision = 0;
  int64_t version = 0;
  std::string_view value{};
  int64_t lease = 0;
  // If not empty, encode() writes this encoded KeyValue and ignores the fields. decode() leaves it empty.
  std::string_view encoded{};
};

enum class EventType : int32_t { put = 0, del = 1 };

struct Event {
  EventType type = EventType::put;
  KeyValue kv{};
  std::optional<KeyValue> prev_kv{};
};

// ---- Service KV

enum class SortOrder : int32_t { none = 0, ascend = 1, descend = 2 };
enum class SortTarget : int32_t { key = 0, version = 1, create = 2, mod = 3, value = 4 };

struct RangeRequest {
  std::string_view key{};
  std::string_view range_end{};
  int64_t limit = 0;
  int64_t revision = 0;
  SortOrder sort_order = SortOrder::none;
  SortTarget sort_target = SortTarget::key;
  bool serializable = false;
  bool keys_only = false;
  bool count_only = false;
  int64_t min_mod_revision = 0;
  int64_t max_mod_revision = 0;
  int64_t min_create_revision = 0;
  int64_t max_create_revision = 0;
};

struct RangeResponse {
  ResponseHeader header{};
  std::vector<KeyValue> kvs{};
  bool more = false;
  int64_t count = 0;
  // Further `kvs` for encode(), as append_kv() wrote them.
  std::string_view encoded_kvs{};
};

struct RangeStreamResponse {
  RangeResponse range_response{};
};

struct PutRequest {
  std::string_view key{};
  std::string_view value{};
  int64_t lease = 0;
  bool prev_kv = false;
  bool ignore_value = false;
  bool ignore_lease = false;
};

struct PutResponse {
  ResponseHeader header{};
  std::optional<KeyValue> prev_kv{};
};

struct DeleteRangeRequest {
  std::string_view key{};
  std::string_view range_end{};
  bool prev_kv = false;
};

struct DeleteRangeResponse {
  ResponseHeader header{};
  int64_t deleted = 0;
  std::vector<KeyValue> prev_kvs{};
};

enum class CompareResult : int32_t { equal = 0, greater = 1, less = 2, not_equal = 3 };
enum class CompareTarget : int32_t { version = 0, create = 1, mod = 2, value = 3, lease = 4 };

// The operands are a `oneof`. Read the one that `target` names; it is 0 or empty if the client left it out.
struct Compare {
  CompareResult result = CompareResult::equal;
  CompareTarget target = CompareTarget::version;
  std::string_view key{};
  int64_t version = 0;
  int64_t create_revision = 0;
  int64_t mod_revision = 0;
  std::string_view value{};
  int64_t lease = 0;
  std::string_view range_end{};
};

struct RequestOp;
struct TxnRequest {
  std::vector<Compare> compare{};
  std::vector<RequestOp> success;
  std::vector<RequestOp> failure;
};

struct RequestOp {
  std::variant<std::monostate, RangeRequest, PutRequest, DeleteRangeRequest, TxnRequest> request{};
};

struct ResponseOp;
struct TxnResponse {
  ResponseHeader header{};
  bool succeeded = false;
  std::vector<ResponseOp> responses;
};

struct ResponseOp {
  std::variant<std::monostate, RangeResponse, PutResponse, DeleteRangeResponse, TxnResponse> response{};
};

struct CompactionRequest {
  int64_t revision = 0;
  bool physical = false;
};
using CompactionResponse = HeaderResponse;

// ---- Service Watch

enum class WatchFilter : int32_t { no_put = 0, no_delete = 1 };

struct WatchCreateRequest {
  std::string key{};
  std::string range_end{};
  int64_t start_revision = 0;
  bool progress_notify = false;
  std::vector<WatchFilter> filters{};
  bool prev_kv = false;
  int64_t watch_id = 0;
  bool fragment = false;
};

struct WatchCancelRequest {
  int64_t watch_id = 0;
};

struct WatchProgressRequest {};

struct WatchRequest {
  std::variant<std::monostate, WatchCreateRequest, WatchCancelRequest, WatchProgressRequest> request{};
};

// To share events between watchers, leave `events` empty and send what append_event() wrote as the shared
// part of the message (see Outbox::send).
struct WatchResponse {
  ResponseHeader header{};
  int64_t watch_id = 0;
  bool created = false;
  bool canceled = false;
  int64_t compact_revision = 0;
  std::string cancel_reason{};
  bool fragment = false;
  std::vector<Event> events{};
};

// ---- Service Lease. `id`, `ttl` and `granted_ttl` are etcd's ID, TTL and grantedTTL; times are seconds.

struct LeaseGrantRequest {
  int64_t ttl = 0;
  int64_t id = 0;
};

struct LeaseGrantResponse {
  ResponseHeader header{};
  int64_t id = 0;
  int64_t ttl = 0;
  std::string error{};
};

struct LeaseStatus {
  int64_t id = 0;
};
using LeaseRevokeRequest = LeaseStatus;
using LeaseRevokeResponse = HeaderResponse;
using LeaseKeepAliveRequest = LeaseStatus;

struct LeaseKeepAliveResponse {
  ResponseHeader header{};
  int64_t id = 0;
  int64_t ttl = 0;
};

struct LeaseTimeToLiveRequest {
  int64_t id = 0;
  bool keys = false;
};

struct LeaseTimeToLiveResponse {
  ResponseHeader header{};
  int64_t id = 0;
  int64_t ttl = 0;
  int64_t granted_ttl = 0;
  std::vector<std::string_view> keys{};
};

struct LeaseLeasesResponse {
  ResponseHeader header{};
  std::vector<LeaseStatus> leases{};
};

// ---- Services Cluster and Maintenance

struct Member {
  uint64_t id = 0;
  std::string name{};
  std::vector<std::string> peer_urls{};
  std::vector<std::string> client_urls{};
  bool is_learner = false;
};

struct MemberListRequest {
  bool linearizable = false;
};

struct MemberListResponse {
  ResponseHeader header{};
  std::vector<Member> members{};
};

struct MemberAddRequest {
  std::vector<std::string> peer_urls{};
  bool is_learner = false;
};

struct MemberAddResponse {
  ResponseHeader header{};
  Member member{};
  std::vector<Member> members{};
};

// For MemberRemove and MemberPromote. They and MemberUpdate return a MemberListResponse.
struct MemberIdRequest {
  uint64_t id = 0;
};

struct MemberUpdateRequest {
  uint64_t id = 0;
  std::vector<std::string> peer_urls{};
};

struct DowngradeInfo {
  bool enabled = false;
  std::string target_version{};
};

struct StatusResponse {
  ResponseHeader header{};
  std::string version{};
  int64_t db_size = 0;
  uint64_t leader = 0;
  uint64_t raft_index = 0;
  uint64_t raft_term = 0;
  uint64_t raft_applied_index = 0;
  std::vector<std::string> errors{};
  int64_t db_size_in_use = 0;
  bool is_learner = false;
  std::string storage_version{};
  int64_t db_size_quota = 0;
  DowngradeInfo downgrade_info{};
};

enum class AlarmAction : int32_t { get = 0, activate = 1, deactivate = 2 };
enum class AlarmType : int32_t { none = 0, no_space = 1, corrupt = 2 };

struct AlarmRequest {
  AlarmAction action = AlarmAction::get;
  uint64_t member_id = 0;
  AlarmType alarm = AlarmType::none;
};

struct AlarmMember {
  uint64_t member_id = 0;
  AlarmType alarm = AlarmType::none;
};

struct AlarmResponse {
  ResponseHeader header{};
  std::vector<AlarmMember> alarms{};
};

struct HashKvRequest {
  int64_t revision = 0;
};

struct HashKvResponse {
  ResponseHeader header{};
  uint32_t hash = 0;
  int64_t compact_revision = 0;
  int64_t hash_revision = 0;
};

struct SnapshotResponse {
  ResponseHeader header{};
  uint64_t remaining_bytes = 0;
  std::string_view blob{};
  std::string version{};
};

struct MoveLeaderRequest {
  uint64_t target_id = 0;
};

// The request of Method::probe, which is not part of etcd's API.
struct ProbeRequest {
  bool serializable = false;  // do not require a leader
  bool ignore_no_space = false;
  bool ignore_corrupt = false;
  bool requires_vote = false;
};

// ---- Service Auth. A call whose response is not listed returns a HeaderResponse.

enum class PermissionType : int32_t { read = 0, write = 1, read_write = 2 };

struct Permission {
  PermissionType perm_type = PermissionType::read;
  std::string key{};
  std::string range_end{};
};

struct AuthStatusResponse {
  ResponseHeader header{};
  bool enabled = false;
  uint64_t auth_revision = 0;
};

struct AuthenticateRequest {
  std::string name{};
  std::string password{};
};

struct AuthenticateResponse {
  ResponseHeader header{};
  std::string token{};
};

struct UserAddOptions {
  bool no_password = false;
};

struct AuthUserAddRequest {
  std::string name{};
  std::string password{};
  UserAddOptions options{};
  std::string hashed_password{};
};

struct AuthUserGetRequest {
  std::string name{};
};
using AuthUserDeleteRequest = AuthUserGetRequest;

struct AuthUserGetResponse {
  ResponseHeader header{};
  std::vector<std::string> roles{};
};
using AuthRoleListResponse = AuthUserGetResponse;

struct AuthUserListResponse {
  ResponseHeader header{};
  std::vector<std::string> users{};
};

struct AuthUserChangePasswordRequest {
  std::string name{};
  std::string password{};
  std::string hashed_password{};
};

struct AuthUserGrantRoleRequest {
  std::string user{};
  std::string role{};
};

struct AuthUserRevokeRoleRequest {
  std::string name{};
  std::string role{};
};

struct AuthRoleAddRequest {
  std::string name{};
};

struct AuthRoleGetRequest {
  std::string role{};
};
using AuthRoleDeleteRequest = AuthRoleGetRequest;

struct AuthRoleGetResponse {
  ResponseHeader header{};
  std::vector<Permission> perm{};
};

struct AuthRoleGrantPermissionRequest {
  std::string name{};
  std::optional<Permission> perm{};
};

struct AuthRoleRevokePermissionRequest {
  std::string role{};
  std::string key{};
  std::string range_end{};
};

// ---- Services Lock and Election. Unlock, Proclaim and Resign return a HeaderResponse.

struct LockRequest {
  std::string name{};
  int64_t lease = 0;
};

struct LockResponse {
  ResponseHeader header{};
  std::string key{};
};

struct UnlockRequest {
  std::string key{};
};

struct LeaderKey {
  std::string name{};
  std::string key{};
  int64_t rev = 0;
  int64_t lease = 0;
};

struct CampaignRequest {
  std::string name{};
  int64_t lease = 0;
  std::string value{};
};

struct CampaignResponse {
  ResponseHeader header{};
  LeaderKey leader{};
};

struct ProclaimRequest {
  std::optional<LeaderKey> leader{};
  std::string value{};
};

// The request of Leader and of Observe.
struct LeaderRequest {
  std::string name{};
};

struct LeaderResponse {
  ResponseHeader header{};
  std::optional<KeyValue> kv{};
};

struct ResignRequest {
  std::optional<LeaderKey> leader{};
};

}  // namespace paddock::etcd
