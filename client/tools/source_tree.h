// SourceTree: a consistent copy of all persistent nodes of a server, read over the client protocol. It uses
// only getData, getACL, getChildren2, exists and sync, and changes no node.
//
// Each node's stat is read before anything else of it, and again after the whole tree. If no stat has
// changed, the copy is the tree as it was between the two passes.
//
// Failure: reports to the shell and returns the exit code.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "client/shell/shell.h"
#include "client/shell/trees/sequence_counter.h"
#include "protocol/base/bytes.h"

namespace paddock::client::tools {

// Copies bytes into large blocks, each of which lives as long as one of its copies. Strings that outlive
// their responses would leave a hole in the heap for each node, and every later allocation would miss the
// CPU's caches: ten times the nodes took 18 to 34 times as long.
class BytePacker {
 public:
  static constexpr size_t kBlockBytes = 1 << 20;

  Bytes copy(std::string_view bytes);

 private:
  std::shared_ptr<std::string> block_;  // never grows beyond its capacity
};

struct SourceNode {
  Bytes path;
  Bytes data = {};
  bool is_null = false;
  Stat stat = {};
  int64_t acl = kOpenAclId;

  // Keeper shows the mark of a container as its owner.
  bool is_ephemeral() const;
};

struct SourceTree {
  std::deque<SourceNode> nodes;         // a parent before its children, with the ephemeral ones
  std::map<std::string, int64_t> acls;  // the encoded lists, and their numbers
  shell::CounterRule rule = shell::CounterRule::upper_bound;
  Zxid last_zxid;  // the highest that the server has reported
};

// Requires: the shell has a session without a chroot.
shell::ExitCode read_source_tree(shell::Shell& shell, SourceTree& tree);

}  // namespace paddock::client::tools
