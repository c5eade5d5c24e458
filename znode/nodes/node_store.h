// NodeStore: the tree together with what hangs on each of its nodes: the reference to its ACL list, its share
// of the ACL hash, and the note that it changed. The only way by which State changes the tree.
//
// Invariants
// 1. The ACL table holds one reference per node.
// 2. acl_hash() is the sum over all nodes with a list that is not open.
// 3. Every change of a node is in the change log, and told to the cut before it is made.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "znode/acls/acl.h"
#include "znode/checkpoint/change_log.h"
#include "znode/checkpoint/delta_cut.h"
#include "znode/tree.h"

namespace paddock::znode {

// Of a node with a list that is not open, `list` in jute form; the root's path is "".
uint64_t acl_hash_share(std::string_view path, std::string_view list);

class NodeStore {
 public:
  // Holds the root only.
  explicit NodeStore(OwnerRules rules) : tree_(rules) {}
  // As Tree's.
  void defer_index() { tree_.defer_index(); }
  void index_all() { tree_.index_all(); }

  const Tree& tree() const { return tree_; }
  const AclTable& acls() const { return acls_; }
  uint64_t acl_hash() const { return acl_hash_; }
  ChangeLog& changes() { return changes_; }
  const ChangeLog& changes() const { return changes_; }
  DeltaCut& cut() { return cut_; }
  const DeltaCut& cut() const { return cut_; }

  // Requirements as those of Tree; `path` is the node's.
  NodeIndex create(NodeIndex parent, std::string_view path, const jute::Buffer& data, const AclView& acl,
                   const client::StatPersisted& stat);
  void remove(NodeIndex node, std::string_view path);
  void set_data(NodeIndex node, std::string_view path, const jute::Buffer& data,
                const client::StatPersisted& stat);
  void set_stat(NodeIndex node, std::string_view path, const client::StatPersisted& stat);
  void set_acl(NodeIndex node, std::string_view path, const AclView& acl, int32_t aversion);

  void settle_children(Zxid since) { tree_.settle_children(since); }
  void settle_children() { tree_.settle_children(); }
  bool compact(const MoveObserver& moved) { return tree_.compact(moved); }

  // Keeps a list alive over the removal of its node.
  void hold_acl(AclId acl) { acls_.add_reference(acl); }
  void drop_acl(AclId acl) { acls_.release(acl); }

  // --- Memory corruption. A finding describes the memory and is no part of the state, so readers may add it.
  // The first finding, or empty.
  const std::string& corruption() const { return corruption_; }
  void report(std::string finding) const;
  void report_node(std::string_view part, std::string_view path) const;
  // These report what they find.
  void verify(NodeIndex node, std::string_view path) const;
  void verify_sums() const;

 private:
  void add_to_acl_hash(uint64_t difference) {
    acl_hash_ += difference;
    negated_acl_hash_ -= difference;
  }
  uint64_t hash_share(std::string_view path, AclId acl) const;
  void note(NodeIndex node, std::string_view path);

  Tree tree_;
  AclTable acls_;
  ChangeLog changes_;
  DeltaCut cut_;
  uint64_t acl_hash_ = 0;
  uint64_t negated_acl_hash_ = 0;
  mutable std::string corruption_;
};

}  // namespace paddock::znode
