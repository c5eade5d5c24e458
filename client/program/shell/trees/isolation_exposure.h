// IsolationExposure finds the nodes that a copy takes out of the protection of their top-level node
// (docs/isolation.md). The planner cannot see that, because it compares only each node's own ACL.
//
// Owner: one copy, on the shell's thread. It only reads, and a failed read causes no warning.
//
// Limits: a backup does not record the setting, so it is judged by the destination's servers. A top-level
// node above a chroot cannot be read: that of a source counts as private, and that of a destination as safe.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/program/shell/trees/endpoint.h"

namespace paddock::client::shell {

class IsolationExposure {
 public:
  // Both endpoints must be open, and outlive it.
  IsolationExposure(Endpoint& source, Endpoint& destination);

  // Takes each node that is copied, a parent before its children.
  void add(const tree::Node& node);
  // Whether isolation protects any of them at the source.
  bool has_protected_nodes();
  // Call it after the copy. Returns an empty string if nothing is exposed. Requires: the destination is a
  // node.
  std::string warning();

 private:
  using Acl = std::vector<OwnedAcl>;
  struct Guard {
    Acl acl;
    std::vector<std::string> nodes = {};  // below the guard, relative to the source's root
  };

  Endpoint& destination_;
  Endpoint* origin_ = nullptr;  // its servers tell whether the source has isolation; null: it has none
  std::string root_;            // of the source, including the chroot
  std::map<std::string, Guard> guards_;  // the source's top-level nodes that not everybody may read
};

}  // namespace paddock::client::shell
