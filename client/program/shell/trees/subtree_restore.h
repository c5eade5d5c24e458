// Returns a subtree of the shell's server to a wanted state: shows the plan, asks, and applies it.
//
// Failure: the error is printed. After an interruption, the same command takes the remaining steps.
#pragma once

#include <functional>
#include <string>

#include "client/program/shell/shell.h"
#include "client/tree/node.h"

namespace paddock::client::shell {

inline constexpr FlagSpec kRecreatedFlag{
    "--recreated", "", "only restore the data and ACLs of parents that were deleted and created again"};

struct SubtreeRestore {
  std::string root;
  // For a backup: delivers the wanted nodes with absolute paths, each parent before its children, or prints
  // its error. Its first argument says whether the server has a change history.
  std::function<ExitCode(bool, const std::function<void(tree::Node&&)>&)> read_wanted = {};
  // For a backup: the ACL that the root's parent had, or an empty one. It is called after `read_wanted`.
  std::function<std::vector<OwnedAcl>()> parent_acl = {};
  // The same for the top-level node above the root.
  std::function<std::vector<OwnedAcl>()> gate_acl = {};
  int64_t zxid = 0;     // of the wanted state
  std::string at = {};  // the value of --at that selects the same state again
  bool is_from_history = true;
  bool needs_persistent_root = true;  // otherwise an ephemeral root stands for an empty tree
};

// Reports a root that belongs to the servers.
ExitCode check_restorable(Shell& shell, const std::string& root);
// Reads --from, --at, --missing, --recreated, --include-held, --add-readers, --all and --yes.
// Requires: the session has logged in.
ExitCode restore_subtree(Shell& shell, const Arguments& arguments, const SubtreeRestore& restore);

}  // namespace paddock::client::shell
