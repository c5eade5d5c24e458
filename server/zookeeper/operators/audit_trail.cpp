#include "server/zookeeper/operators/audit_trail.h"

#include <algorithm>
#include <array>
#include <optional>
#include <type_traits>
#include <unordered_set>
#include <utility>
#include <variant>

#include "protocol/client/keeper.h"
#include "protocol/client/multi.h"
#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "protocol/jute/reader.h"

namespace paddock::zookeeper {
namespace {

using client::OpCode;

constexpr std::string_view kCreate = "create";
constexpr std::string_view kDelete = "delete";
constexpr std::string_view kSetData = "setData";
constexpr std::string_view kSetAcl = "setAcl";
constexpr std::string_view kMulti = "multiOperation";
constexpr std::string_view kReconfig = "reconfig";
constexpr std::string_view kDeletionWithSession = "ephemeralZNodeDeletionOnSessionCloseOrExpire";

// Empty for invalid flags, with which a create fails.
std::string_view znode_type(int32_t flags) {
  constexpr auto kTypes = std::to_array<std::string_view>(
      {"persistent", "ephemeral", "persistent_sequential", "ephemeral_sequential", "container",
       "persistent_with_ttl", "persistent_sequential_with_ttl"});
  const auto index = static_cast<size_t>(flags);
  return flags >= 0 && index < kTypes.size() ? kTypes[index] : std::string_view();
}

// As ZKUtil.aclToString has it: nothing between two entries, and a null is written out.
std::string acl_text(const znode::AclView& acl) {
  constexpr std::pair<int32_t, char> kLetters[] = {{client::kPermCreate, 'c'},
                                                   {client::kPermDelete, 'd'},
                                                   {client::kPermRead, 'r'},
                                                   {client::kPermWrite, 'w'},
                                                   {client::kPermAdmin, 'a'}};
  std::string text;
  const auto append = [&text](const jute::Text& part) {
    text += part.is_null() ? std::string_view("null") : part.view();
    text += ':';
  };
  for (const client::Acl& entry : acl) {
    append(entry.id.scheme);
    append(entry.id.id);
    for (const auto& [permission, letter] : kLetters) {
      if ((entry.perms & permission) != 0) text += letter;
    }
  }
  return text;
}

// The part of each name that AuthUtil shows, as whoAmI does, and none that is blank.
std::string users(const znode::Identities& identities) {
  std::string names;
  for (const znode::Identity& identity : identities) {
    const std::string_view name = znode::display_user(identity);
    if (std::all_of(name.begin(), name.end(), [](unsigned char c) { return c <= ' '; })) continue;
    if (!names.empty()) names += ',';
    names += name;
  }
  return names;
}

// Like ZooKeeper 3.9, it records the fields of a malformed request that precede the error.
template <class Record>
Record read(std::string_view body) {
  jute::Reader reader(body);
  Record record;
  [[maybe_unused]] const bool is_whole = jute::decode(reader, record);
  return record;
}

template <class Create>
void describe_create(std::string_view body, AuditRecord& record) {
  const auto request = read<Create>(body);
  record.operation = kCreate;
  record.znode = request.path.copy();
  record.znode_type = znode_type(request.flags);
}

template <class Change>
void describe_change(std::string_view operation, std::string_view body, AuditRecord& record) {
  const auto request = read<Change>(body);
  record.operation = operation;
  record.znode = request.path.copy();
  if constexpr (std::is_same_v<Change, client::SetAclRequest>) record.acl = acl_text(request.acl);
}

void describe(OpCode type, std::string_view body, AuditRecord& record) {
  switch (type) {
    case OpCode::create_ttl:
      return describe_create<client::CreateTtlRequest>(body, record);
    case OpCode::remove:
      return describe_change<client::DeleteRequest>(kDelete, body, record);
    case OpCode::set_data:
      return describe_change<client::SetDataRequest>(kSetData, body, record);
    case OpCode::set_acl:
      return describe_change<client::SetAclRequest>(kSetAcl, body, record);
    case OpCode::reconfig:
      record.operation = kReconfig;
      return;
    default:
      return describe_create<client::CreateRequest>(body, record);
  }
}

// `multi` holds only this operation. A failed check is recorded as a failed multi.
void describe_extension(OpCode type, std::string_view multi, AuditRecord& record) {
  const std::string_view body = multi.substr(jute::encoded_size(client::MultiHeader{}));
  if (type == client::keeper::kCreateIfNotExists) describe(OpCode::create, body, record);
  if (type == client::keeper::kTryRemove || type == client::keeper::kRemoveRecursive)
    describe(OpCode::remove, body, record);
}

// For an operation within a multi. Empty: it is not recorded.
std::string_view audited_name(OpCode type) {
  switch (type) {
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
    case OpCode::create_ttl:
      return kCreate;
    case OpCode::remove:
    case OpCode::delete_container:
      return kDelete;
    case OpCode::set_data:
      return kSetData;
    default:
      return {};
  }
}

// ZooKeeper looks the type up by the path that was asked for, so a sequential node has none.
std::string_view type_within_multi(const client::keeper::Operation& operation, const znode::OpResult& part) {
  if (operation.type == OpCode::create_ttl || audited_name(part.type) != kCreate) return {};
  const auto create = read<client::CreateRequest>(operation.record);
  return create.path == part.path ? znode_type(create.flags) : std::string_view();
}

bool has_failed(const znode::OpResult& result) {
  return result.type == OpCode::error;
}

}  // namespace

void AuditTrail::asked(const ClientConnection& connection, const Asked& asked, std::string_view body) {
  if (asked.type == OpCode::close_session) return;
  asked_[connection.session()].push_back({asked.xid, asked.type, std::string(body), connection.identities()});
}

// A closeSession may carry the xid of an earlier request, but is submitted after it.
void AuditTrail::decided(const txn::TxnHeader& header, const znode::ApplyResult& result) {
  const auto session = asked_.find(SessionId{header.session_id});
  if (session == asked_.end() || session->second.front().cxid.value != header.cxid) return;
  const Write& write = session->second.front();
  AuditRecord record;
  record.session = session->first;
  record.user = users(*write.identities);
  record.address = write.identities->front().id;
  const bool is_extension = client::keeper::is_extension(write.type);
  if (write.type != OpCode::multi && !is_extension) {
    describe(write.type, write.body, record);
    if (result.op.err != ErrorCode::ok) record.result = AuditRecord::Result::failure;
    // A created node is recorded with its final name.
    if (!has_failed(result.op)) record.znode = result.op.path.copy();
    records_.push_back(std::move(record));
  } else if (has_failed(result.op) || std::ranges::any_of(result.parts, has_failed)) {
    record.operation = kMulti;
    if (is_extension) describe_extension(write.type, write.body, record);
    record.result = AuditRecord::Result::failure;
    records_.push_back(std::move(record));
  } else {
    record_multi(write.body, result.parts, record);
  }
  session->second.pop_front();
  if (session->second.empty()) asked_.erase(session);
}

void AuditTrail::record_multi(std::string_view body, const std::vector<znode::OpResult>& parts,
                              AuditRecord& record) {
  client::keeper::Operations operations(client::keeper::Operations::Of::multi, body);
  auto operation = operations.next();
  for (auto part = parts.begin(); part != parts.end() && operation; ++part) {
    record.operation = audited_name(part->type);
    record.znode = part->path.copy();
    record.znode_type = type_within_multi(*operation, *part);
    if (!record.operation.empty()) records_.push_back(record);
    // A check follows the deletes of a recursive remove (znode/keeper.h).
    if (operation->type != client::keeper::kRemoveRecursive || part->type != OpCode::remove)
      operation = operations.next();
  }
}

// In the order in which the state removes them: those that the transaction lists, then all others.
void AuditTrail::before(const txn::Txn& txn, const znode::State& state) {
  if (txn.header.type != static_cast<int32_t>(OpCode::close_session)) return;
  const SessionId session{txn.header.session_id};
  const znode::Tree& tree = state.tree();
  std::unordered_set<std::string_view> listed;
  if (const auto* list = std::get_if<txn::CloseSessionTxn>(&txn.body)) {
    for (const jute::Text& path : list->paths) {
      record_deletion(session, path.view(), tree.find(path.view()) != znode::kNoNode);
      listed.insert(path.view());
    }
  }
  for (const znode::NodeIndex node : tree.ephemerals_of(session.value)) {
    const std::string path = tree.path(node);
    if (!listed.contains(path)) record_deletion(session, path, true);
  }
}

void AuditTrail::record_deletion(SessionId session, std::string_view path, bool was_there) {
  AuditRecord record;
  record.session = session;
  record.by_server = true;
  record.operation = kDeletionWithSession;
  record.znode = std::string(path);
  if (!was_there) record.result = AuditRecord::Result::failure;
  records_.push_back(std::move(record));
}

}  // namespace paddock::zookeeper
