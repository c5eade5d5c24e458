// Changes of the reserved subtree, which a front end plans on the leader.
#include "protocol/base/paths.h"
#include "protocol/jute/codec.h"
#include "protocol/txn/txn.h"
#include "znode/writes/preparation.h"

namespace paddock::znode {
namespace {

using ChangeKind = ReservedChange::Kind;

ErrorCode prepare_reserved_change(Preparation& preparation, const ReservedChange& change, jute::Writer& txn) {
  if (!is_reserved_path(change.path) || !is_valid_path(change.path)) return ErrorCode::bad_arguments;
  const Overlay& overlay = preparation.overlay;
  Overlay::Place parent = overlay.find(change.path.substr(0, change.path.rfind('/')));
  if (!parent.exists()) return ErrorCode::no_node;
  Overlay::Place node = overlay.find(change.path);
  if (change.kind == ChangeKind::create) {
    if (node.exists()) return ErrorCode::node_exists;
    if (change.path != kReservedRoot && !overlay.is_reserved(parent)) return ErrorCode::no_auth;
    const int32_t cversion = next_version(overlay.stat(parent).cversion);
    note_create(preparation, parent, node, cversion, 0, change.data, reserved_acl());
    jute::encode(txn, txn::CreateTxn{change.path, change.data, reserved_acl(), false, cversion});
    return ErrorCode::ok;
  }
  if (!node.exists()) return ErrorCode::no_node;
  if (!overlay.is_reserved(node)) return ErrorCode::no_auth;
  if (change.kind == ChangeKind::set_data) {
    jute::encode(txn,
                 txn::SetDataTxn{change.path, change.data, note_set_data(preparation, node, change.data)});
    return ErrorCode::ok;
  }
  if (overlay.child_count(node) > 0) return ErrorCode::not_empty;
  note_delete(preparation, parent, node);
  jute::encode(txn, txn::DeleteTxn{change.path});
  return ErrorCode::ok;
}

}  // namespace

client::OpCode reserved_txn_type(const ReservedChange& change) {
  if (change.kind == ChangeKind::create) return client::OpCode::create;
  return change.kind == ChangeKind::set_data ? client::OpCode::set_data : client::OpCode::remove;
}

ErrorCode prepare_reserved_changes(Preparation& preparation, std::span<const ReservedChange> changes,
                                   jute::Writer& txn) {
  if (changes.size() == 1) return prepare_reserved_change(preparation, changes.front(), txn);
  txn.write_int(static_cast<int32_t>(changes.size()));
  for (const ReservedChange& change : changes) {
    txn.write_int(static_cast<int32_t>(reserved_txn_type(change)));
    const size_t record = txn.begin_frame();
    if (const ErrorCode err = prepare_reserved_change(preparation, change, txn); err != ErrorCode::ok)
      return err;
    txn.end_frame(record);
  }
  return ErrorCode::ok;
}

}  // namespace paddock::znode
