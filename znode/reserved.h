// The reserved subtree: nodes that a front end stores in the tree and that ZooKeeper clients cannot read,
// watch or change, whatever their identity. Listings and counts of "/" omit it.
//
// Its nodes are marked by an ACL that grants nothing, which Apache ZooKeeper and earlier versions enforce
// too, except against super users and with skipACL. No client can set that ACL. A node that a client has
// created at the same path is therefore an ordinary node.
#pragma once

#include <cstdint>
#include <string_view>

#include "znode/acls/acl.h"
#include "znode/tree.h"

namespace paddock::znode {

inline constexpr std::string_view kReservedRoot = "/paddock-etcd";

// Whether `path` is the reserved root or lies below it.
constexpr bool is_reserved_path(std::string_view path) {
  return path.starts_with(kReservedRoot) &&
         (path.size() == kReservedRoot.size() || path[kReservedRoot.size()] == '/');
}

const AclView& reserved_acl();
inline bool is_reserved_acl(const AclView& acl) {
  return acl.size() == 1 && acl.items.front().perms == 0 && acl == reserved_acl();
}

// kNoNode if the root does not exist, or is a client's node.
NodeIndex find_reserved_root(const Tree& tree, const AclTable& acls);

// One change of a persistent node in the reserved subtree. The views need to last only while it is prepared.
struct ReservedChange {
  enum class Kind : uint8_t { create, set_data, remove };
  Kind kind = Kind::create;
  std::string_view path;
  std::string_view data = {};
};

}  // namespace paddock::znode
