#include "client/shell/backups/stored_tree.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "client/shell/trees/subtree.h"
#include "protocol/jute/codec.h"

namespace paddock::client::shell {
namespace {

constexpr std::string_view kMagic = "ZKSN";
constexpr size_t kHeadBytes = 16;  // magic, version, database
constexpr size_t kSealBytes = 13;  // a checksum and "/"

size_t hash_of(std::string_view bytes) {
  return std::hash<std::string_view>()(bytes);
}

}  // namespace

Status StoredTree::add(std::string_view bytes) {
  if (head_.size() < kHeadBytes) {
    const size_t missing = std::min(bytes.size(), kHeadBytes - head_.size());
    head_ += bytes.substr(0, missing);
    bytes.remove_prefix(missing);
    if (!head_.starts_with(kMagic.substr(0, std::min(head_.size(), kMagic.size()))))
      return make_fault("it is not a ZooKeeper snapshot, or it is compressed");
  }
  if (bytes.empty()) return ok_status();
  if (!parser_.ended()) {
    const auto used = parser_.feed(bytes);
    if (!used.ok()) return used.fault();
    bytes.remove_prefix(*used);
  }
  tail_bytes_ += bytes.size();
  return ok_status();
}

Status StoredTree::finish() const {
  if (parser_.ended() && tail_bytes_ >= kSealBytes) return ok_status();
  return make_fault("the snapshot is truncated after {} nodes", count_);
}

Status StoredTree::acl(const quorum::SnapshotAcl& acl) {
  if (keeps_nodes_) acls_[acl.id] = hash_of(jute::encoded(acl.acl));
  // As in znode/reserved.h. No client can set an ACL with this scheme.
  if (acl.acl.size() == 1 && acl.acl.items.front().id.scheme == "paddock") reserved_acls_.insert(acl.id);
  return reader_ != nullptr ? reader_->acl(acl) : ok_status();
}

Status StoredTree::node(const quorum::SnapshotNode& node) {
  ++count_;
  if (reader_ != nullptr && !reserved_acls_.contains(node.acl_id)) return reader_->node(node);
  const std::string_view path = node.path.view();
  if (!keeps_nodes_ || path == "/zookeeper/config") return ok_status();
  if (reserved_acls_.contains(node.acl_id)) {
    etcd_hash_ += hash_of(fmt::format("{} {}", path, hash_of(node.data.view())));
    return ok_status();
  }
  Stat stat;
  stat.ephemeral_owner = node.stat.ephemeral_owner;
  if (is_ephemeral(stat)) return ok_status();
  const auto acl = acls_.find(node.acl_id);
  // The servers compute the usage of a quota themselves, and it includes ephemeral nodes.
  const bool is_usage = path.starts_with("/zookeeper/quota/") && path.ends_with("/zookeeper_stats");
  by_path_.emplace(path.empty() ? "/" : path,
                   Node{is_usage ? 0 : hash_of(node.data.view()), acl == acls_.end() ? 0 : acl->second,
                        stat.ephemeral_owner});
  return ok_status();
}

RestoreForecast forecast(const StoredTree& then, const StoredTree& now) {
  RestoreForecast told;
  told.replaces_etcd = then.etcd_hash() != now.etcd_hash();
  for (const auto& [path, node] : then.by_path()) {
    const auto present = now.by_path().find(path);
    if (present == now.by_path().end()) {
      told.created.push_back(path);
    } else if (present->second != node) {
      told.changed.push_back(path);
    }
  }
  for (const auto& [path, node] : now.by_path()) {
    if (!then.by_path().contains(path)) told.deleted.push_back(path);
  }
  for (auto* paths : {&told.created, &told.changed, &told.deleted})
    std::sort(paths->begin(), paths->end(), tree_less);
  return told;
}

}  // namespace paddock::client::shell
