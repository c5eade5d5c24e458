// Preparation: one request on its way to a transaction. Each function below checks one operation in the order
// of docs/protocol/client.md section 14; if all holds it notes the changes in the overlay and appends the
// transaction's record to `txn`. Otherwise it returns the first check's code and has done nothing.
//
// marshalling_error means that ZooKeeper throws rather than answers: inside a multi it fails the whole
// request.
#pragma once

#include "protocol/client/multi.h"
#include "protocol/client/records.h"
#include "protocol/jute/writer.h"
#include "znode/acls/gate.h"
#include "znode/prepare.h"
#include "znode/writes/overlay.h"

namespace paddock::znode {

struct Preparation {
  const State& state;
  Overlay& overlay;
  AclView& scratch_acl;  // keeps its capacity from request to request
  const WriteRequest& request;
  const Identities& who;
  Zxid zxid;
  WallTime now;
  std::vector<QuotaExcess>& excesses;
  std::optional<ExceededLimit> exceeded = {};

  // Notes the limit for the log, and returns the code with which the operation fails.
  ErrorCode refuse(OwnLimit limit, int64_t value) {
    exceeded = ExceededLimit{limit, value};
    return rule_of(limit).code;
  }
  ErrorCode refuse_transaction_size() {
    return refuse(OwnLimit::transaction_bytes, static_cast<int64_t>(options().max_txn_bytes));
  }
  const Options& options() const { return state.options(); }
  // By the gate's ACL after all outstanding transactions, and after the earlier operations of a multi.
  bool passes_gate(std::string_view path, Access access) const {
    const auto gate_allows = [this](std::string_view gate, int32_t perms) -> std::optional<bool> {
      const Overlay::Place place = overlay.find(gate);
      if (!place.exists()) return std::nullopt;
      return overlay.allows(place, perms, who);
    };
    return znode::passes_gate(path, access, who, options(), gate_allows);
  }
  // The session's state as far as an operation cares that creates no ephemeral.
  ErrorCode session_error() const {
    const ErrorCode err = request.session_check;
    return err == ErrorCode::ephemeral_on_local_session ? ErrorCode::ok : err;
  }
};

// A create of any kind. `type`: create, create2, create_container or create_ttl, also the transaction's.
struct CreateOrder {
  client::OpCode type = client::OpCode::create;
  jute::Text path;
  jute::Buffer data;
  const AclView& acl;
  int32_t flags = 0;
  int64_t ttl_ms = -1;
};
ErrorCode prepare_create(Preparation& preparation, const CreateOrder& order, jute::Writer& txn);

ErrorCode prepare_delete(Preparation& preparation, const client::DeleteRequest& request, jute::Writer& txn);
ErrorCode prepare_delete_container(Preparation& preparation, jute::Text path, jute::Writer& txn);
ErrorCode prepare_set_data(Preparation& preparation, const client::SetDataRequest& request,
                           jute::Writer& txn);
// A reconfiguration, if who asks may write /zookeeper/config.
ErrorCode prepare_config(Preparation& preparation, std::string_view config, jute::Writer& txn);
ErrorCode prepare_set_acl(Preparation& preparation, const client::SetAclRequest& request, jute::Writer& txn);
ErrorCode prepare_check(Preparation& preparation, const client::CheckVersionRequest& request,
                        jute::Writer& txn);
// Returns false and appends nothing if the paths are omitted: they do not fit, or closeSessionTxn.enabled is
// false. Each server then finds the session's nodes in its own tree.
bool prepare_close_session(Preparation& preparation, jute::Writer& txn);

// A multi of write operations. Returns marshalling_error or bad_arguments (too large) if the whole request
// is to fail; else the transaction is complete, with the error entries of a multi that failed, whose code is
// put into `failure`. A failed multi leaves the overlay as it was.
ErrorCode prepare_multi(Preparation& preparation, const std::vector<client::MultiOp>& ops, jute::Writer& txn,
                        ErrorCode& failure);

// Appends the record of a multi that has failed as a whole: its first operation carries `err`.
void write_refused_multi(size_t operations, ErrorCode err, jute::Writer& txn);

// As prepare_multi(), for the request of `preparation`, which is a client::keeper::kExtendedMulti.
ErrorCode prepare_extended_multi(Preparation& preparation, jute::Writer& txn, ErrorCode& failure);
// One operation as an entry of a multi.
ErrorCode prepare_entry(Preparation& preparation, const client::MultiOp& op, jute::Writer& txn);

// Changes of the reserved subtree: the record of one, or a multi. A single change that fails has done
// nothing; the caller revokes a multi.
ErrorCode prepare_reserved_changes(Preparation& preparation, std::span<const ReservedChange> changes,
                                   jute::Writer& txn);
client::OpCode reserved_txn_type(const ReservedChange& change);

// What the parts above share.

// The first checks of an operation on a given node: the session, the path, and its gate.
ErrorCode target_error(const Preparation& preparation, const jute::Text& path, Access access);

// As fix_up_acl(), into Preparation::scratch_acl, and within the limits.
ErrorCode prepare_acl(Preparation& preparation, const AclView& asked);

// These note a change in the overlay. `parent_cversion`: the parent's new one.
void note_create(Preparation& preparation, Overlay::Place& parent, Overlay::Place& node,
                 int32_t parent_cversion, int64_t owner, const jute::Buffer& data, const AclView& acl);
void note_delete(Preparation& preparation, Overlay::Place& parent, Overlay::Place& node);
// Returns the node's new version.
int32_t note_set_data(Preparation& preparation, Overlay::Place& node, const jute::Buffer& data);

// The digits that a sequential node's name ends in: "%010d".
std::string sequence_suffix(int32_t parent_cversion);
// QUOTAEXCEEDED if enforced limits do not allow the difference (section 13). Notes what goes over a limit,
// also over a soft one.
ErrorCode quota_error(Preparation& preparation, std::string_view path, int64_t bytes_difference,
                      int64_t count_difference);
// Versions wrap around.
constexpr int32_t next_version(int32_t version) {
  return static_cast<int32_t>(static_cast<uint32_t>(version) + 1);
}
// For a version that requests can expect. It skips -1, which means any version.
constexpr int32_t next_expectable_version(int32_t version) {
  return version == -2 ? 0 : next_version(version);
}
constexpr bool is_expected(int32_t version, int32_t expected) {
  return expected == -1 || version == expected;
}

}  // namespace paddock::znode
