#include "server/history/node_cursor.h"

#include <algorithm>
#include <utility>

#include "protocol/jute/codec.h"
#include "znode/tree.h"

namespace paddock::history {
namespace {

// The same as Tree::stat().
client::Stat stat_of(const NodeCopy& node, const znode::Options& options) {
  const client::StatPersisted& stat = node.stat;
  const bool is_ephemeral =
      znode::kind_of_owner(stat.ephemeral_owner, znode::owner_rules(options)) == znode::NodeKind::ephemeral;
  const uint32_t cversion =
      2u * static_cast<uint32_t>(stat.cversion) - static_cast<uint32_t>(node.child_count);
  return {stat.czxid,
          stat.mzxid,
          stat.ctime,
          stat.mtime,
          stat.version,
          static_cast<int32_t>(cversion),
          stat.aversion,
          is_ephemeral ? stat.ephemeral_owner : 0,
          node.is_purged ? client::kPurgedLength : static_cast<int32_t>(node.data_size),
          node.child_count,
          stat.pzxid};
}

}  // namespace

Permissions Viewer::evaluate(const znode::AclView& acl) const {
  return {znode::allows(acl, client::kPermRead, who_, options_),
          znode::allows(acl, client::kPermAdmin, who_, options_)};
}

Permissions Viewer::permissions(std::string_view acl) const {
  if (acl.empty()) return evaluate({});
  const auto list = jute::decoded<znode::AclView>(acl);
  return list ? evaluate(*list) : without_acl();
}

Permissions Viewer::without_acl() const {
  return evaluate({client::Acl{0, {"world", "anyone"}}});
}

bool Viewer::may_read_deleted(std::string_view acl, Nearest nearest) const {
  if (nearest == Nearest::readable) return true;
  auto list = jute::decoded<znode::AclView>(acl);
  if (!list || list->items.empty()) return without_acl().may_read;
  for (client::Acl& entry : list->items) {
    if (entry.id.scheme == "world") entry.perms = 0;
  }
  return evaluate(*list).may_read;
}

const znode::AclView& AnswerStorage::acl(const std::string& encoded, bool is_whole) {
  const auto [place, is_new] = acls_.try_emplace(encoded);
  Acl& acl = place->second;
  if (is_new) {
    acl.whole = encoded.empty() ? znode::AclView{client::Acl{client::kPermAll, {"world", "anyone"}}}
                                : jute::decoded<znode::AclView>(place->first).value_or(znode::AclView());
    acl.masked = acl.whole;
    znode::mask_digests(acl.masked, acl.masked_ids);
  }
  return is_whole ? acl.whole : acl.masked;
}

void NodeCursor::step_back(const Record& record, const Viewer& viewer, size_t data_bytes) {
  const std::optional<Image>& before = record.before;
  const bool was_known = std::exchange(is_known, true);
  if (!before) {
    node.reset();
    permissions = {};
    later_changes = 0;
    return;
  }
  const bool is_same_node = node && node->stat.czxid == before->stat.czxid;
  const bool saw_all_acls = was_known || record.parent ||
                            (is_same_node && int64_t{node->stat.aversion} - before->stat.aversion <= 1);
  later_changes = is_same_node ? later_changes + 1 : 0;
  creations = std::max(creations, before->stat.cversion);
  if (!is_same_node) permissions = {.may_read = viewer.may_read_deleted(before->acl, nearest)};
  if (!is_same_node || node->acl != before->acl) permissions.restrict_to(viewer.permissions(before->acl));
  if (!saw_all_acls) permissions.restrict_to(viewer.without_acl());
  node = copy_of(*before, data_bytes);
}

void NodeCursor::step_back(const ParentCounts& counts) {
  if (!node) return;
  node->stat.cversion = counts.cversion;
  node->stat.pzxid = counts.pzxid;
  node->child_count = counts.child_count;
}

client::PastNode NodeCursor::show(const Viewer& viewer, AnswerStorage& storage) const {
  client::PastNode shown;
  if (!node) return shown;
  const bool is_shown = permissions.may_read && !node->is_purged;
  shown.presence = static_cast<int32_t>(is_shown ? client::Presence::present : client::Presence::hidden);
  if (!permissions.may_read) return shown;
  if (is_shown && node->data) shown.data = jute::Buffer(storage.keep(*node->data));
  shown.stat = stat_of(*node, viewer.options());
  shown.owner = node->stat.ephemeral_owner;
  shown.acl = storage.acl(node->acl, permissions.may_administer);
  shown.acl_is_whole = permissions.may_administer;
  shown.later_changes = later_changes;
  shown.creations = creations;
  return shown;
}

}  // namespace paddock::history
