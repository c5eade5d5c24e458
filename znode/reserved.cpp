#include "znode/reserved.h"

namespace paddock::znode {

const AclView& reserved_acl() {
  static const AclView acl{{0, {"paddock", "reserved"}}};
  return acl;
}

NodeIndex find_reserved_root(const Tree& tree, const AclTable& acls) {
  const NodeIndex root = tree.find(kReservedRoot);
  return root != kNoNode && is_reserved_acl(acls.list(tree.acl(root))) ? root : kNoNode;
}

}  // namespace paddock::znode
