// Guards: the isolation at both ends of a copy (docs/isolation.md). There, the ACL of a top-level node limits
// the readers of all nodes below it. An export records that ACL as Node::guard, so a load knows it too.
//
// Owner: one copy, on the shell's thread. It only reads. What it cannot find out counts as protection at the
// source, and as none at the destination.
//
// Limit: a backup directory that does not record isolation is judged by the servers that the command uses.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/program/shell/trees/endpoint.h"

namespace paddock::client::shell {

class Guards {
 public:
  using Acl = std::vector<OwnedAcl>;

  // Both endpoints must be open, and outlive it.
  Guards(Shell& shell, Endpoint& source, Endpoint& destination);

  // Takes each node of the source, a parent before its children. It sets Node::guard where a guard begins,
  // and returns the guard that applies to the node, or an empty one.
  const Acl& add(tree::Node& node);
  // For Policy::gate. Requires: the destination is a node.
  std::optional<Acl> destination_gate(const std::string& top);

 private:
  Acl guard_beginning_at(const tree::Node& node);
  bool is_source_isolated();

  Endpoint& source_;
  Endpoint& destination_;
  Endpoint own_server_;
  std::string root_;  // of the source, including the chroot; empty for a file
  bool shares_connection_ = false;
  bool shares_gate_ = false;
  std::map<std::string, Acl, std::less<>> source_guards_;  // by relative path
  std::map<std::string, Acl> destination_gates_;
};

}  // namespace paddock::client::shell
