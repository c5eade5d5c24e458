#include "protocol/etcd/message_types.h"

#include <cctype>
#include <type_traits>
#include <utility>

#include "protocol/etcd/schema.h"

namespace paddock::etcd {
namespace {

using EnumNames = std::span<const std::string_view>;

EnumNames names_of(EventType) {
  static constexpr std::string_view kNames[] = {"PUT", "DELETE"};
  return kNames;
}

EnumNames names_of(SortOrder) {
  static constexpr std::string_view kNames[] = {"NONE", "ASCEND", "DESCEND"};
  return kNames;
}

EnumNames names_of(SortTarget) {
  static constexpr std::string_view kNames[] = {"KEY", "VERSION", "CREATE", "MOD", "VALUE"};
  return kNames;
}

EnumNames names_of(CompareResult) {
  static constexpr std::string_view kNames[] = {"EQUAL", "GREATER", "LESS", "NOT_EQUAL"};
  return kNames;
}

EnumNames names_of(CompareTarget) {
  static constexpr std::string_view kNames[] = {"VERSION", "CREATE", "MOD", "VALUE", "LEASE"};
  return kNames;
}

EnumNames names_of(WatchFilter) {
  static constexpr std::string_view kNames[] = {"NOPUT", "NODELETE"};
  return kNames;
}

EnumNames names_of(AlarmAction) {
  static constexpr std::string_view kNames[] = {"GET", "ACTIVATE", "DEACTIVATE"};
  return kNames;
}

EnumNames names_of(AlarmType) {
  static constexpr std::string_view kNames[] = {"NONE", "NOSPACE", "CORRUPT"};
  return kNames;
}

EnumNames names_of(PermissionType) {
  static constexpr std::string_view kNames[] = {"READ", "WRITE", "READWRITE"};
  return kNames;
}

std::string camel_case(std::string_view name) {
  std::string camel;
  for (size_t i = 0; i < name.size(); ++i) {
    if (name[i] != '_')
      camel += i > 0 && name[i - 1] == '_' ? static_cast<char>(std::toupper(name[i])) : name[i];
  }
  return camel;
}

template <class Message>
const MessageType& type_of();

class TypeBuilder {
 public:
  template <class T>
  void operator()(uint32_t number, const char* name, const T& value) {
    add(number, name);
    describe(&value);
  }

  template <class T>
  void operator()(uint32_t number, const char* name, const T& value, schema::Text) {
    (*this)(number, name, value);
    type.fields.back().kind = FieldKind::text;
  }

  MessageType type;

 private:
  void add(uint32_t number, const char* name) { type.fields.push_back({number, name, camel_case(name)}); }

  template <class T>
  void describe(const T*) {
    FieldType& field = type.fields.back();
    if constexpr (std::is_same_v<T, int64_t>) {
      field.kind = FieldKind::int64;
    } else if constexpr (std::is_same_v<T, uint64_t>) {
      field.kind = FieldKind::uint64;
    } else if constexpr (std::is_same_v<T, uint32_t>) {
      field.kind = FieldKind::uint32;
    } else if constexpr (std::is_same_v<T, bool>) {
      field.kind = FieldKind::boolean;
    } else if constexpr (std::is_enum_v<T>) {
      field.kind = FieldKind::enumeration;
      field.enum_names = names_of(T{});
    } else if constexpr (std::is_convertible_v<T, std::string_view>) {
      field.kind = FieldKind::bytes;
    } else {
      field.kind = FieldKind::message;
      field.message = &type_of<T>;
    }
  }

  template <class T>
  void describe(const std::optional<T>*) {
    describe(static_cast<const T*>(nullptr));
  }

  template <class T>
  void describe(const std::vector<T>*) {
    type.fields.back().repeated = true;
    describe(static_cast<const T*>(nullptr));
  }

  template <size_t Index, class Variant>
  void describe(const schema::Alternative<Index, Variant>*) {
    describe(static_cast<const std::variant_alternative_t<Index, Variant>*>(nullptr));
  }
};

template <class Message>
const MessageType& type_of() {
  // Never destroyed, because an I/O thread may still use it while the process exits.
  static const MessageType* const type = [] {
    TypeBuilder builder;
    Message message;
    schema::fields(builder, message);
    return new MessageType(std::move(builder.type));
  }();
  return *type;
}

using MethodTypes = std::pair<const MessageType*, const MessageType*>;

template <class Request, class Response>
MethodTypes types() {
  return {&type_of<Request>(), &type_of<Response>()};
}

MethodTypes types_of(Method method) {
  switch (method) {
    case Method::range:
      return types<RangeRequest, RangeResponse>();
    case Method::range_stream:
      return types<RangeRequest, RangeStreamResponse>();
    case Method::put:
      return types<PutRequest, PutResponse>();
    case Method::delete_range:
      return types<DeleteRangeRequest, DeleteRangeResponse>();
    case Method::txn:
      return types<TxnRequest, TxnResponse>();
    case Method::compact:
      return types<CompactionRequest, HeaderResponse>();
    case Method::watch:
      return types<WatchRequest, WatchResponse>();
    case Method::lease_grant:
      return types<LeaseGrantRequest, LeaseGrantResponse>();
    case Method::lease_revoke:
      return types<LeaseRevokeRequest, HeaderResponse>();
    case Method::lease_keep_alive:
      return types<LeaseKeepAliveRequest, LeaseKeepAliveResponse>();
    case Method::lease_time_to_live:
      return types<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>();
    case Method::lease_leases:
      return types<Empty, LeaseLeasesResponse>();
    case Method::member_list:
      return types<MemberListRequest, MemberListResponse>();
    case Method::member_add:
      return types<MemberAddRequest, MemberAddResponse>();
    case Method::member_remove:
    case Method::member_promote:
      return types<MemberIdRequest, MemberListResponse>();
    case Method::member_update:
      return types<MemberUpdateRequest, MemberListResponse>();
    case Method::defragment:
    case Method::downgrade:
    case Method::auth_enable:
    case Method::auth_disable:
      return types<Empty, HeaderResponse>();
    case Method::status:
      return types<Empty, StatusResponse>();
    case Method::alarm:
      return types<AlarmRequest, AlarmResponse>();
    case Method::hash:
      return types<Empty, HashKvResponse>();
    case Method::hash_kv:
      return types<HashKvRequest, HashKvResponse>();
    case Method::snapshot:
      return types<Empty, SnapshotResponse>();
    case Method::move_leader:
      return types<MoveLeaderRequest, HeaderResponse>();
    case Method::auth_status:
      return types<Empty, AuthStatusResponse>();
    case Method::authenticate:
      return types<AuthenticateRequest, AuthenticateResponse>();
    case Method::user_add:
      return types<AuthUserAddRequest, HeaderResponse>();
    case Method::user_get:
      return types<AuthUserGetRequest, AuthUserGetResponse>();
    case Method::user_delete:
      return types<AuthUserDeleteRequest, HeaderResponse>();
    case Method::user_list:
      return types<Empty, AuthUserListResponse>();
    case Method::user_change_password:
      return types<AuthUserChangePasswordRequest, HeaderResponse>();
    case Method::user_grant_role:
      return types<AuthUserGrantRoleRequest, HeaderResponse>();
    case Method::user_revoke_role:
      return types<AuthUserRevokeRoleRequest, HeaderResponse>();
    case Method::role_add:
      return types<AuthRoleAddRequest, HeaderResponse>();
    case Method::role_get:
      return types<AuthRoleGetRequest, AuthRoleGetResponse>();
    case Method::role_delete:
      return types<AuthRoleDeleteRequest, HeaderResponse>();
    case Method::role_list:
      return types<Empty, AuthUserGetResponse>();
    case Method::role_grant_permission:
      return types<AuthRoleGrantPermissionRequest, HeaderResponse>();
    case Method::role_revoke_permission:
      return types<AuthRoleRevokePermissionRequest, HeaderResponse>();
    case Method::lock:
      return types<LockRequest, LockResponse>();
    case Method::unlock:
      return types<UnlockRequest, HeaderResponse>();
    case Method::campaign:
      return types<CampaignRequest, CampaignResponse>();
    case Method::proclaim:
      return types<ProclaimRequest, HeaderResponse>();
    case Method::leader:
    case Method::observe:
      return types<LeaderRequest, LeaderResponse>();
    case Method::resign:
      return types<ResignRequest, HeaderResponse>();
    case Method::metrics:
    case Method::probe:
      break;
  }
  return types<ProbeRequest, HeaderResponse>();
}

}  // namespace

const MessageType& request_type(Method method) {
  return *types_of(method).first;
}

const MessageType& response_type(Method method) {
  return *types_of(method).second;
}

}  // namespace paddock::etcd
