// SnapshotSource reads the tree in an uncompressed ZooKeeper snapshot file, such as one that a server has
// saved before a repair. Like a server's tree, it has no ephemeral nodes, no /zookeeper and no etcd keys.
//
// It keeps one node and the table of ACLs in memory. A truncated file fails after its intact nodes.
#pragma once

#include <string>
#include <utility>

#include "client/shell/shell.h"
#include "client/shell/trees/tree_node.h"

namespace paddock::client::shell {

class SnapshotSource : public TreeSource {
 public:
  SnapshotSource(Shell& shell, std::string file, bool with_acls)
      : shell_(shell), file_(std::move(file)), with_acls_(with_acls) {}
  ExitCode read(const TakeNode& take) override;

 private:
  Shell& shell_;
  const std::string file_;
  const bool with_acls_;
};

}  // namespace paddock::client::shell
