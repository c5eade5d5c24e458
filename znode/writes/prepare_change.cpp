// delete, deleteContainer, setData, setACL, check.
#include <utility>

#include "protocol/base/paths.h"
#include "protocol/jute/codec.h"
#include "protocol/txn/txn.h"
#include "znode/quotas/quota.h"
#include "znode/writes/preparation.h"
#include "znode/writes/txn_size.h"

namespace paddock::znode {
namespace {

// All that a delete's path must be: anything else wrong with it is found by not finding the node.
bool is_deletable_path(std::string_view path) {
  return path.find('/') != std::string_view::npos && path.find('\0') == std::string_view::npos &&
         !is_special_path(path);
}

std::string_view parent_key(std::string_view path) {
  return path.substr(0, path.rfind('/'));
}

}  // namespace

ErrorCode target_error(const Preparation& preparation, const jute::Text& path, Access access) {
  if (const ErrorCode err = preparation.session_error(); err != ErrorCode::ok) return err;
  if (path.is_null() || !is_valid_path(path.view())) return ErrorCode::bad_arguments;
  return preparation.passes_gate(path.view(), access) ? ErrorCode::ok : ErrorCode::no_auth;
}

void note_delete(Preparation& preparation, Overlay::Place& parent, Overlay::Place& node) {
  Overlay& overlay = preparation.overlay;
  client::StatPersisted above = overlay.stat(parent);
  above.pzxid = preparation.zxid.value;
  overlay.set_stat(parent, above);
  overlay.add_child_count(parent, -1);
  overlay.remove(node);
}

int32_t note_set_data(Preparation& preparation, Overlay::Place& node, const jute::Buffer& data) {
  client::StatPersisted stat = preparation.overlay.stat(node);
  stat.version = next_expectable_version(stat.version);
  stat.mtime = preparation.now.ms;
  stat.mzxid = preparation.zxid.value;
  preparation.overlay.set_data(node, stat, data);
  return stat.version;
}

ErrorCode prepare_delete(Preparation& preparation, const client::DeleteRequest& request, jute::Writer& txn) {
  if (const ErrorCode err = preparation.session_error(); err != ErrorCode::ok) return err;
  if (request.path.is_null()) return ErrorCode::marshalling_error;
  const std::string_view path = request.path.view();
  if (!is_deletable_path(path)) return ErrorCode::bad_arguments;
  if (!preparation.passes_gate(path, Access::write)) return ErrorCode::no_auth;
  const Overlay& overlay = preparation.overlay;
  Overlay::Place parent = overlay.find(parent_key(path));
  if (!parent.exists()) return ErrorCode::no_node;
  if (!overlay.allows(parent, client::kPermDelete, preparation.who)) return ErrorCode::no_auth;
  Overlay::Place node = overlay.find(path);
  if (!node.exists()) return ErrorCode::no_node;
  if (path == kReservedRoot && overlay.is_reserved(node)) return ErrorCode::no_auth;
  if (!is_expected(overlay.stat(node).version, request.version)) return ErrorCode::bad_version;
  if (overlay.child_count(node) > 0) return ErrorCode::not_empty;
  note_delete(preparation, parent, node);
  jute::encode(txn, txn::DeleteTxn{request.path});
  return ErrorCode::ok;
}

ErrorCode prepare_delete_container(Preparation& preparation, jute::Text path, jute::Writer& txn) {
  if (path.is_null()) return ErrorCode::marshalling_error;
  if (!is_deletable_path(path.view())) return ErrorCode::bad_arguments;
  const Overlay& overlay = preparation.overlay;
  Overlay::Place node = overlay.find(path.view());
  if (!node.exists()) return ErrorCode::no_node;
  if (overlay.child_count(node) > 0) return ErrorCode::not_empty;
  if (overlay.kind(node) == NodeKind::ephemeral) return ErrorCode::bad_version;
  Overlay::Place parent = overlay.find(parent_key(path.view()));
  if (!parent.exists()) return ErrorCode::no_node;
  note_delete(preparation, parent, node);
  jute::encode(txn, txn::DeleteTxn{path});
  return ErrorCode::ok;
}

ErrorCode prepare_set_data(Preparation& preparation, const client::SetDataRequest& request,
                           jute::Writer& txn) {
  if (const ErrorCode err = target_error(preparation, request.path, Access::write); err != ErrorCode::ok)
    return err;
  Overlay& overlay = preparation.overlay;
  Overlay::Place node = overlay.find(request.path.view());
  if (!node.exists()) return ErrorCode::no_node;
  if (!overlay.allows(node, client::kPermWrite, preparation.who)) return ErrorCode::no_auth;
  if (!is_valid_quota_write(request.path.view(), request.data)) return ErrorCode::bad_arguments;
  const int64_t growth = static_cast<int64_t>(request.data.size()) - overlay.data_length(node);
  const ErrorCode quota = quota_error(preparation, request.path.view(), growth, 0);
  if (quota != ErrorCode::ok) return quota;
  if (!is_expected(overlay.stat(node).version, request.version)) return ErrorCode::bad_version;
  jute::encode(txn,
               txn::SetDataTxn{request.path, request.data, note_set_data(preparation, node, request.data)});
  return ErrorCode::ok;
}

ErrorCode prepare_config(Preparation& preparation, std::string_view config, jute::Writer& txn) {
  constexpr int32_t kVersion = -1;
  Overlay& overlay = preparation.overlay;
  Overlay::Place node = overlay.find(kConfigNode);
  if (!node.exists()) return ErrorCode::no_node;
  if (!overlay.allows(node, client::kPermWrite, preparation.who)) return ErrorCode::no_auth;
  client::StatPersisted stat = overlay.stat(node);
  stat.version = kVersion;
  stat.mtime = preparation.now.ms;
  stat.mzxid = preparation.zxid.value;
  overlay.set_data(node, stat, config);
  jute::encode(txn, txn::SetDataTxn{kConfigNode, config, kVersion});
  return ErrorCode::ok;
}

ErrorCode prepare_set_acl(Preparation& preparation, const client::SetAclRequest& request, jute::Writer& txn) {
  if (const ErrorCode err = target_error(preparation, request.path, Access::write); err != ErrorCode::ok)
    return err;
  AclView& acl = preparation.scratch_acl;
  if (const ErrorCode err = prepare_acl(preparation, request.acl); err != ErrorCode::ok) return err;
  Overlay& overlay = preparation.overlay;
  Overlay::Place node = overlay.find(request.path.view());
  if (!node.exists()) return ErrorCode::no_node;
  if (!overlay.allows(node, client::kPermAdmin, preparation.who)) return ErrorCode::no_auth;
  client::StatPersisted stat = overlay.stat(node);
  if (!is_expected(stat.aversion, request.version)) return ErrorCode::bad_version;
  stat.aversion = next_expectable_version(stat.aversion);
  overlay.set_acl(node, stat, acl);
  jute::encode(txn, txn::SetAclTxn{request.path, acl, stat.aversion});
  return ErrorCode::ok;
}

ErrorCode prepare_check(Preparation& preparation, const client::CheckVersionRequest& request,
                        jute::Writer& txn) {
  if (const ErrorCode err = target_error(preparation, request.path, Access::read); err != ErrorCode::ok)
    return err;
  const Overlay& overlay = preparation.overlay;
  const Overlay::Place node = overlay.find(request.path.view());
  if (!node.exists()) return ErrorCode::no_node;
  if (!overlay.allows(node, client::kPermRead, preparation.who)) return ErrorCode::no_auth;
  const int32_t version = overlay.stat(node).version;
  if (!is_expected(version, request.version)) return ErrorCode::bad_version;
  jute::encode(txn, txn::CheckVersionTxn{request.path, next_expectable_version(version)});
  return ErrorCode::ok;
}

// The parents' child counts stay: ZooKeeper lowers them only when the transaction is applied, so until then a
// delete of the parent is answered NOTEMPTY (docs/protocol/quorum.md 10.3).
bool prepare_close_session(Preparation& preparation, jute::Writer& txn) {
  constexpr size_t kLengthBytes = 4;
  Overlay& overlay = preparation.overlay;
  const int64_t session = preparation.request.session.value;
  const auto can_list = [&](size_t nodes, size_t path_bytes) {
    const size_t bytes = txn.out().size() + kLengthBytes * (1 + nodes) + path_bytes + txn::kDigestBytes;
    return preparation.options().close_session_lists_paths && txn_fits(bytes, preparation.options());
  };
  const EphemeralsHeld held = preparation.state.tree().ephemerals_held(session);
  const bool may_list = can_list(held.nodes, held.path_bytes);
  const std::vector<std::string> paths =
      may_list ? overlay.ephemerals_of(session) : overlay.remove_unchanged_ephemerals(session);
  txn::CloseSessionTxn record;
  size_t path_bytes = 0;
  for (const std::string& path : paths) {
    Overlay::Place parent = overlay.find(parent_key(path));
    client::StatPersisted above = overlay.stat(parent);
    above.pzxid = preparation.zxid.value;
    overlay.set_stat(parent, above);
    Overlay::Place node = overlay.find(path);
    overlay.remove(node);
    record.paths.items.emplace_back(path);
    path_bytes += path.size();
  }
  // Outstanding transactions may have added nodes.
  if (!may_list || !can_list(paths.size(), path_bytes)) return false;
  jute::encode(txn, record);
  return true;
}

}  // namespace paddock::znode
