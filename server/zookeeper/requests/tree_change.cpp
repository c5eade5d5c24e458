#include "server/zookeeper/requests/tree_change.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "protocol/jute/codec.h"

namespace paddock::zookeeper {
namespace {

constexpr int64_t kBytesPerTreeNode = 128;  // beside its path, value and ACL
constexpr int64_t kSequenceDigits = 10;

int64_t acl_bytes_of(const znode::AclView& acl) {
  return znode::is_open_acl(acl) ? 0 : static_cast<int64_t>(jute::encoded_size(acl));
}

}  // namespace

TreeChange::Node& TreeChange::node_at(std::string_view path) {
  const auto [entry, is_new] = indexes_.try_emplace(path, nodes_.size());
  if (!is_new) return nodes_[entry->second];
  Node& node = nodes_.emplace_back(Node{path});
  const znode::Tree& tree = state_.tree();
  const znode::NodeIndex index = tree.find(path);
  if (index == znode::kNoNode || (is_ignored_ && is_ignored_(path))) return node;
  node.value_bytes = std::ssize(tree.data(index).view());
  const znode::AclId acl = tree.acl(index);
  node.acl_bytes = acl == znode::kOpenAcl ? 0 : std::ssize(state_.acls().encoded(acl));
  node.old_size = node.size = kBytesPerTreeNode + std::ssize(path) + node.value_bytes + node.acl_bytes;
  const znode::NodeKind kind = tree.kind(index);
  node.is_transient = kind == znode::NodeKind::ephemeral || kind == znode::NodeKind::container;
  return node;
}

// Clients create their directories at every start, and expect NodeExists. Such a create succeeds only after a
// delete that is in flight, so it adds at most the difference.
void TreeChange::create(std::string_view path, int64_t value_bytes, const znode::AclView& acl,
                        bool is_transient, bool is_sequential) {
  Node& node = is_sequential ? nodes_.emplace_back(Node{path}) : node_at(path);
  node.is_rewritten |= node.old_size > 0 && node.size == 0;
  node.value_bytes = value_bytes;
  node.acl_bytes = acl_bytes_of(acl);
  const int64_t path_bytes = std::ssize(path) + (is_sequential ? kSequenceDigits : 0);
  node.size = std::max(node.size, kBytesPerTreeNode + path_bytes + value_bytes + node.acl_bytes);
  node.is_transient = is_transient;
}

bool TreeChange::set_data(std::string_view path, int64_t value_bytes) {
  Node& node = node_at(path);
  const int64_t growth = value_bytes - std::exchange(node.value_bytes, value_bytes);
  node.size += growth;
  node.is_rewritten = true;
  return growth < 0;
}

// Nodes share equal ACLs, so replacing one frees its bytes only at its last node.
void TreeChange::set_acl(std::string_view path, const znode::AclView& acl) {
  Node& node = node_at(path);
  node.is_rewritten = true;
  if (node.old_size > 0) {
    const znode::AclId old = state_.tree().acl(state_.tree().find(path));
    if (state_.acls().encoded(old) == jute::encoded(acl)) return;
    if (old != znode::kOpenAcl && state_.acls().references(old) == 1) node.size -= node.acl_bytes;
  }
  node.acl_bytes = acl_bytes_of(acl);
  node.size += node.acl_bytes;
}

void TreeChange::remove(std::string_view path) {
  Node& node = node_at(path);
  node.size = node.value_bytes = node.acl_bytes = 0;
}

}  // namespace paddock::zookeeper
