// The field numbers and JSON names of every message: the one table behind the protobuf codec and the JSON
// conversion. Internal to protocol/etcd, because it is expensive to instantiate.
//
// fields(visit, message) calls visit(number, name, field) for each field, in the order of the numbers.
#pragma once

#include <cstddef>

#include "protocol/etcd/messages.h"

namespace paddock::etcd::schema {

// Marks a protobuf `string`. The other string fields are `bytes`, which JSON holds as base64.
struct Text {};

// One member of a `oneof`.
template <size_t Index, class Variant>
struct Alternative {
  Variant& variant;
};

template <size_t Index, class Variant>
Alternative<Index, Variant> alternative(Variant& variant) {
  return {variant};
}

template <class Visitor>
void fields(Visitor&, Empty&) {}

template <class Visitor>
void fields(Visitor& visit, ResponseHeader& m) {
  visit(1, "cluster_id", m.cluster_id);
  visit(2, "member_id", m.member_id);
  visit(3, "revision", m.revision);
  visit(4, "raft_term", m.raft_term);
}

template <class Visitor>
void fields(Visitor& visit, HeaderResponse& m) {
  visit(1, "header", m.header);
}

template <class Visitor>
void fields(Visitor& visit, KeyValue& m) {
  visit(1, "key", m.key);
  visit(2, "create_revision", m.create_revision);
  visit(3, "mod_revision", m.mod_revision);
  visit(4, "version", m.version);
  visit(5, "value", m.value);
  visit(6, "lease", m.lease);
}

template <class Visitor>
void fields(Visitor& visit, Event& m) {
  visit(1, "type", m.type);
  visit(2, "kv", m.kv);
  visit(3, "prev_kv", m.prev_kv);
}

template <class Visitor>
void fields(Visitor& visit, RangeRequest& m) {
  visit(1, "key", m.key);
  visit(2, "range_end", m.range_end);
  visit(3, "limit", m.limit);
  visit(4, "revision", m.revision);
  visit(5, "sort_order", m.sort_order);
  visit(6, "sort_target", m.sort_target);
  visit(7, "serializable", m.serializable);
  visit(8, "keys_only", m.keys_only);
  visit(9, "count_only", m.count_only);
  visit(10, "min_mod_revision", m.min_mod_revision);
  visit(11, "max_mod_revision", m.max_mod_revision);
  visit(12, "min_create_revision", m.min_create_revision);
  visit(13, "max_create_revision", m.max_create_revision);
}

template <class Visitor>
void fields(Visitor& visit, RangeResponse& m) {
  visit(1, "header", m.header);
  visit(2, "kvs", m.kvs);
  visit(3, "more", m.more);
  visit(4, "count", m.count);
}

template <class Visitor>
void fields(Visitor& visit, RangeStreamResponse& m) {
  visit(1, "range_response", m.range_response);
}

template <class Visitor>
void fields(Visitor& visit, PutRequest& m) {
  visit(1, "key", m.key);
  visit(2, "value", m.value);
  visit(3, "lease", m.lease);
  visit(4, "prev_kv", m.prev_kv);
  visit(5, "ignore_value", m.ignore_value);
  visit(6, "ignore_lease", m.ignore_lease);
}

template <class Visitor>
void fields(Visitor& visit, PutResponse& m) {
  visit(1, "header", m.header);
  visit(2, "prev_kv", m.prev_kv);
}

template <class Visitor>
void fields(Visitor& visit, DeleteRangeRequest& m) {
  visit(1, "key", m.key);
  visit(2, "range_end", m.range_end);
  visit(3, "prev_kv", m.prev_kv);
}

template <class Visitor>
void fields(Visitor& visit, DeleteRangeResponse& m) {
  visit(1, "header", m.header);
  visit(2, "deleted", m.deleted);
  visit(3, "prev_kvs", m.prev_kvs);
}

template <class Visitor>
void fields(Visitor& visit, Compare& m) {
  visit(1, "result", m.result);
  visit(2, "target", m.target);
  visit(3, "key", m.key);
  visit(4, "version", m.version);
  visit(5, "create_revision", m.create_revision);
  visit(6, "mod_revision", m.mod_revision);
  visit(7, "value", m.value);
  visit(8, "lease", m.lease);
  visit(64, "range_end", m.range_end);
}

template <class Visitor>
void fields(Visitor& visit, TxnRequest& m) {
  visit(1, "compare", m.compare);
  visit(2, "success", m.success);
  visit(3, "failure", m.failure);
}

template <class Visitor>
void fields(Visitor& visit, RequestOp& m) {
  visit(1, "request_range", alternative<1>(m.request));
  visit(2, "request_put", alternative<2>(m.request));
  visit(3, "request_delete_range", alternative<3>(m.request));
  visit(4, "request_txn", alternative<4>(m.request));
}

template <class Visitor>
void fields(Visitor& visit, TxnResponse& m) {
  visit(1, "header", m.header);
  visit(2, "succeeded", m.succeeded);
  visit(3, "responses", m.responses);
}

template <class Visitor>
void fields(Visitor& visit, ResponseOp& m) {
  visit(1, "response_range", alternative<1>(m.response));
  visit(2, "response_put", alternative<2>(m.response));
  visit(3, "response_delete_range", alternative<3>(m.response));
  visit(4, "response_txn", alternative<4>(m.response));
}

template <class Visitor>
void fields(Visitor& visit, CompactionRequest& m) {
  visit(1, "revision", m.revision);
  visit(2, "physical", m.physical);
}

template <class Visitor>
void fields(Visitor& visit, WatchCreateRequest& m) {
  visit(1, "key", m.key);
  visit(2, "range_end", m.range_end);
  visit(3, "start_revision", m.start_revision);
  visit(4, "progress_notify", m.progress_notify);
  visit(5, "filters", m.filters);
  visit(6, "prev_kv", m.prev_kv);
  visit(7, "watch_id", m.watch_id);
  visit(8, "fragment", m.fragment);
}

template <class Visitor>
void fields(Visitor& visit, WatchCancelRequest& m) {
  visit(1, "watch_id", m.watch_id);
}

template <class Visitor>
void fields(Visitor&, WatchProgressRequest&) {}

template <class Visitor>
void fields(Visitor& visit, WatchRequest& m) {
  visit(1, "create_request", alternative<1>(m.request));
  visit(2, "cancel_request", alternative<2>(m.request));
  visit(3, "progress_request", alternative<3>(m.request));
}

template <class Visitor>
void fields(Visitor& visit, WatchResponse& m) {
  visit(1, "header", m.header);
  visit(2, "watch_id", m.watch_id);
  visit(3, "created", m.created);
  visit(4, "canceled", m.canceled);
  visit(5, "compact_revision", m.compact_revision);
  visit(6, "cancel_reason", m.cancel_reason, Text{});
  visit(7, "fragment", m.fragment);
  visit(11, "events", m.events);
}

template <class Visitor>
void fields(Visitor& visit, LeaseGrantRequest& m) {
  visit(1, "TTL", m.ttl);
  visit(2, "ID", m.id);
}

template <class Visitor>
void fields(Visitor& visit, LeaseGrantResponse& m) {
  visit(1, "header", m.header);
  visit(2, "ID", m.id);
  visit(3, "TTL", m.ttl);
  visit(4, "error", m.error, Text{});
}

template <class Visitor>
void fields(Visitor& visit, LeaseStatus& m) {
  visit(1, "ID", m.id);
}

template <class Visitor>
void fields(Visitor& visit, LeaseKeepAliveResponse& m) {
  visit(1, "header", m.header);
  visit(2, "ID", m.id);
  visit(3, "TTL", m.ttl);
}

template <class Visitor>
void fields(Visitor& visit, LeaseTimeToLiveRequest& m) {
  visit(1, "ID", m.id);
  visit(2, "keys", m.keys);
}

template <class Visitor>
void fields(Visitor& visit, LeaseTimeToLiveResponse& m) {
  visit(1, "header", m.header);
  visit(2, "ID", m.id);
  visit(3, "TTL", m.ttl);
  visit(4, "grantedTTL", m.granted_ttl);
  visit(5, "keys", m.keys);
}

template <class Visitor>
void fields(Visitor& visit, LeaseLeasesResponse& m) {
  visit(1, "header", m.header);
  visit(2, "leases", m.leases);
}

template <class Visitor>
void fields(Visitor& visit, Member& m) {
  visit(1, "ID", m.id);
  visit(2, "name", m.name, Text{});
  visit(3, "peerURLs", m.peer_urls, Text{});
  visit(4, "clientURLs", m.client_urls, Text{});
  visit(5, "isLearner", m.is_learner);
}

template <class Visitor>
void fields(Visitor& visit, MemberListRequest& m) {
  visit(1, "linearizable", m.linearizable);
}

template <class Visitor>
void fields(Visitor& visit, MemberListResponse& m) {
  visit(1, "header", m.header);
  visit(2, "members", m.members);
}

template <class Visitor>
void fields(Visitor& visit, MemberAddRequest& m) {
  visit(1, "peerURLs", m.peer_urls, Text{});
  visit(2, "isLearner", m.is_learner);
}

template <class Visitor>
void fields(Visitor& visit, MemberAddResponse& m) {
  visit(1, "header", m.header);
  visit(2, "member", m.member);
  visit(3, "members", m.members);
}

template <class Visitor>
void fields(Visitor& visit, MemberIdRequest& m) {
  visit(1, "ID", m.id);
}

template <class Visitor>
void fields(Visitor& visit, MemberUpdateRequest& m) {
  visit(1, "ID", m.id);
  visit(2, "peerURLs", m.peer_urls, Text{});
}

template <class Visitor>
void fields(Visitor& visit, DowngradeInfo& m) {
  visit(1, "enabled", m.enabled);
  visit(2, "targetVersion", m.target_version, Text{});
}

template <class Visitor>
void fields(Visitor& visit, StatusResponse& m) {
  visit(1, "header", m.header);
  visit(2, "version", m.version, Text{});
  visit(3, "dbSize", m.db_size);
  visit(4, "leader", m.leader);
  visit(5, "raftIndex", m.raft_index);
  visit(6, "raftTerm", m.raft_term);
  visit(7, "raftAppliedIndex", m.raft_applied_index);
  visit(8, "errors", m.errors, Text{});
  visit(9, "dbSizeInUse", m.db_size_in_use);
  visit(10, "isLearner", m.is_learner);
  visit(11, "storageVersion", m.storage_version, Text{});
  visit(12, "dbSizeQuota", m.db_size_quota);
  visit(13, "downgradeInfo", m.downgrade_info);
}

template <class Visitor>
void fields(Visitor& visit, AlarmRequest& m) {
  visit(1, "action", m.action);
  visit(2, "memberID", m.member_id);
  visit(3, "alarm", m.alarm);
}

template <class Visitor>
void fields(Visitor& visit, AlarmMember& m) {
  visit(1, "memberID", m.member_id);
  visit(2, "alarm", m.alarm);
}

template <class Visitor>
void fields(Visitor& visit, AlarmResponse& m) {
  visit(1, "header", m.header);
  visit(2, "alarms", m.alarms);
}

template <class Visitor>
void fields(Visitor& visit, HashKvRequest& m) {
  visit(1, "revision", m.revision);
}

template <class Visitor>
void fields(Visitor& visit, HashKvResponse& m) {
  visit(1, "header", m.header);
  visit(2, "hash", m.hash);
  visit(3, "compact_revision", m.compact_revision);
  visit(4, "hash_revision", m.hash_revision);
}

template <class Visitor>
void fields(Visitor& visit, SnapshotResponse& m) {
  visit(1, "header", m.header);
  visit(2, "remaining_bytes", m.remaining_bytes);
  visit(3, "blob", m.blob);
  visit(4, "version", m.version, Text{});
}

template <class Visitor>
void fields(Visitor& visit, MoveLeaderRequest& m) {
  visit(1, "targetID", m.target_id);
}

template <class Visitor>
void fields(Visitor& visit, ProbeRequest& m) {
  visit(1, "serializable", m.serializable);
  visit(2, "ignore_no_space", m.ignore_no_space);
  visit(3, "ignore_corrupt", m.ignore_corrupt);
  visit(4, "requires_vote", m.requires_vote);
}

template <class Visitor>
void fields(Visitor& visit, Permission& m) {
  visit(1, "permType", m.perm_type);
  visit(2, "key", m.key);
  visit(3, "range_end", m.range_end);
}

template <class Visitor>
void fields(Visitor& visit, AuthStatusResponse& m) {
  visit(1, "header", m.header);
  visit(2, "enabled", m.enabled);
  visit(3, "authRevision", m.auth_revision);
}

template <class Visitor>
void fields(Visitor& visit, AuthenticateRequest& m) {
  visit(1, "name", m.name, Text{});
  visit(2, "password", m.password, Text{});
}

template <class Visitor>
void fields(Visitor& visit, AuthenticateResponse& m) {
  visit(1, "header", m.header);
  visit(2, "token", m.token, Text{});
}

template <class Visitor>
void fields(Visitor& visit, UserAddOptions& m) {
  visit(1, "no_password", m.no_password);
}

template <class Visitor>
void fields(Visitor& visit, AuthUserAddRequest& m) {
  visit(1, "name", m.name, Text{});
  visit(2, "password", m.password, Text{});
  visit(3, "options", m.options);
  visit(4, "hashedPassword", m.hashed_password, Text{});
}

template <class Visitor>
void fields(Visitor& visit, AuthUserGetRequest& m) {
  visit(1, "name", m.name, Text{});
}

template <class Visitor>
void fields(Visitor& visit, AuthUserGetResponse& m) {
  visit(1, "header", m.header);
  visit(2, "roles", m.roles, Text{});
}

template <class Visitor>
void fields(Visitor& visit, AuthUserListResponse& m) {
  visit(1, "header", m.header);
  visit(2, "users", m.users, Text{});
}

template <class Visitor>
void fields(Visitor& visit, AuthUserChangePasswordRequest& m) {
  visit(1, "name", m.name, Text{});
  visit(2, "password", m.password, Text{});
  visit(3, "hashedPassword", m.hashed_password, Text{});
}

template <class Visitor>
void fields(Visitor& visit, AuthUserGrantRoleRequest& m) {
  visit(1, "user", m.user, Text{});
  visit(2, "role", m.role, Text{});
}

template <class Visitor>
void fields(Visitor& visit, AuthUserRevokeRoleRequest& m) {
  visit(1, "name", m.name, Text{});
  visit(2, "role", m.role, Text{});
}

template <class Visitor>
void fields(Visitor& visit, AuthRoleAddRequest& m) {
  visit(1, "name", m.name, Text{});
}

template <class Visitor>
void fields(Visitor& visit, AuthRoleGetRequest& m) {
  visit(1, "role", m.role, Text{});
}

template <class Visitor>
void fields(Visitor& visit, AuthRoleGetResponse& m) {
  visit(1, "header", m.header);
  visit(2, "perm", m.perm);
}

template <class Visitor>
void fields(Visitor& visit, AuthRoleGrantPermissionRequest& m) {
  visit(1, "name", m.name, Text{});
  visit(2, "perm", m.perm);
}

template <class Visitor>
void fields(Visitor& visit, AuthRoleRevokePermissionRequest& m) {
  visit(1, "role", m.role, Text{});
  visit(2, "key", m.key);
  visit(3, "range_end", m.range_end);
}

template <class Visitor>
void fields(Visitor& visit, LockRequest& m) {
  visit(1, "name", m.name);
  visit(2, "lease", m.lease);
}

template <class Visitor>
void fields(Visitor& visit, LockResponse& m) {
  visit(1, "header", m.header);
  visit(2, "key", m.key);
}

template <class Visitor>
void fields(Visitor& visit, UnlockRequest& m) {
  visit(1, "key", m.key);
}

template <class Visitor>
void fields(Visitor& visit, LeaderKey& m) {
  visit(1, "name", m.name);
  visit(2, "key", m.key);
  visit(3, "rev", m.rev);
  visit(4, "lease", m.lease);
}

template <class Visitor>
void fields(Visitor& visit, CampaignRequest& m) {
  visit(1, "name", m.name);
  visit(2, "lease", m.lease);
  visit(3, "value", m.value);
}

template <class Visitor>
void fields(Visitor& visit, CampaignResponse& m) {
  visit(1, "header", m.header);
  visit(2, "leader", m.leader);
}

template <class Visitor>
void fields(Visitor& visit, ProclaimRequest& m) {
  visit(1, "leader", m.leader);
  visit(2, "value", m.value);
}

template <class Visitor>
void fields(Visitor& visit, LeaderRequest& m) {
  visit(1, "name", m.name);
}

template <class Visitor>
void fields(Visitor& visit, LeaderResponse& m) {
  visit(1, "header", m.header);
  visit(2, "kv", m.kv);
}

template <class Visitor>
void fields(Visitor& visit, ResignRequest& m) {
  visit(1, "leader", m.leader);
}

}  // namespace paddock::etcd::schema
