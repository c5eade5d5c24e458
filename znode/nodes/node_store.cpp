#include "znode/nodes/node_store.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <utility>

#include "znode/digests/digest.h"

namespace paddock::znode {
namespace {

constexpr size_t kEntryOverhead = 70;  // of a node's key and value in a delta

}  // namespace

uint64_t acl_hash_share(std::string_view path, std::string_view list) {
  return XXH3_64bits_withSeed(list.data(), list.size(), XXH3_64bits(path.data(), path.size()));
}

uint64_t NodeStore::hash_share(std::string_view path, AclId acl) const {
  if (acl == kOpenAcl) return 0;
  if (!acls_.is_intact(acl)) {
    report_node("ACL", path);
    return 0;
  }
  return acl_hash_share(path == "/" ? std::string_view() : path, acls_.encoded(acl));
}

// Behind the creation of a node, and before every other change.
void NodeStore::note(NodeIndex node, std::string_view path) {
  // A change gives a corrupt stat a valid checksum. For other nodes, the transaction's digest reveals that.
  if (!is_digested(path)) verify(node, path);
  cut_.before_change(*this, node, path);
  if (changes_.is_recording()) {
    changes_.node_changed(node, kEntryOverhead + path.size() + tree_.data(node).size());
  }
}

NodeIndex NodeStore::create(NodeIndex parent, std::string_view path, const jute::Buffer& data,
                            const AclView& acl, const client::StatPersisted& stat) {
  const AclId list = acls_.intern(acl);
  const NodeIndex created = tree_.create(parent, path, data, list, stat);
  add_to_acl_hash(hash_share(path, list));
  note(created, path);
  return created;
}

void NodeStore::remove(NodeIndex node, std::string_view path) {
  const AclId list = tree_.acl(node);
  add_to_acl_hash(0 - hash_share(path, list));
  cut_.before_change(*this, node, path);
  changes_.node_removed(node, path, kEntryOverhead + path.size() + tree_.data(node).size());
  tree_.remove(node);
  acls_.release(list);
}

void NodeStore::set_data(NodeIndex node, std::string_view path, const jute::Buffer& data,
                         const client::StatPersisted& stat) {
  const size_t before = tree_.data(node).size();
  note(node, path);
  tree_.set_data(node, path, data, stat);
  if (data.size() > before) changes_.node_grew(data.size() - before);
  if (data.size() < before) changes_.node_shrank(before - data.size());
}

void NodeStore::set_stat(NodeIndex node, std::string_view path, const client::StatPersisted& stat) {
  note(node, path);
  tree_.set_stat(node, stat);
}

void NodeStore::set_acl(NodeIndex node, std::string_view path, const AclView& acl, int32_t aversion) {
  const AclId old = tree_.acl(node);
  const AclId list = acls_.intern(acl);
  add_to_acl_hash(hash_share(path, list) - hash_share(path, old));
  note(node, path);
  tree_.set_acl(node, list, aversion);
  acls_.release(old);
}

void NodeStore::report(std::string finding) const {
  if (corruption_.empty()) corruption_ = std::move(finding);
}

void NodeStore::report_node(std::string_view part, std::string_view path) const {
  constexpr size_t kShownPathBytes = 256;
  report(fmt::format("the {} of node '{}' has changed in memory", part,
                     path.empty() ? "/" : path.substr(0, kShownPathBytes)));
}

void NodeStore::verify(NodeIndex node, std::string_view path) const {
  if (!tree_.is_intact(node, path)) return report_node("path, data or stat", path);
  const AclId acl = tree_.acl(node);
  if (acl != kOpenAcl && !acls_.is_intact(acl)) report_node("ACL", path);
}

void NodeStore::verify_sums() const {
  if (!tree_.has_intact_sums() || acl_hash_ + negated_acl_hash_ != 0)
    report("a checksum of the tree has changed in memory");
  if (!acls_.is_intact(kOpenAcl)) report("the open ACL has changed in memory");
}

}  // namespace paddock::znode
