// Reads what a restore needs, and plans it, for the shell and the web console. It writes nothing:
// apply_plan() (apply.h) carries out the result. Owner: one thread.
#pragma once

#include <functional>
#include <vector>

#include "client/tree/history.h"
#include "client/tree/plan.h"

namespace paddock::client::tree {

// The plan points into both trees, so it is neither copied nor moved.
struct Restore {
  Restore() = default;
  Restore(const Restore&) = delete;
  Restore& operator=(const Restore&) = delete;

  Nodes wanted, present;  // only what the plan needs (changed_nodes.h)
  Policy policy;
  Plan plan;
};

struct RestoreRequest {
  Policy policy;     // with `is_restore`
  int64_t zxid = 0;  // of the wanted state
  // Otherwise an ephemeral root stands for an empty tree.
  bool needs_persistent_root = true;
  ReadLimits limits = {};  // for each tree that comes from the change history

  // If it is set, the wanted nodes come from here and not from the change history. It delivers them with
  // absolute paths, each parent before its children. Its first argument says whether the server has a
  // history.
  std::function<Error(bool, const std::function<void(Node&&)>&)> read_backup = nullptr;
  // With `read_backup`, and called after it: the ACL that the root's parent had, or an empty one.
  std::function<std::vector<OwnedAcl>()> backup_parent_acl = nullptr;
  // The same for the top-level node above the root.
  std::function<std::vector<OwnedAcl>()> backup_gate_acl = nullptr;
  // Whether the server has isolation. It can cost a connection, so it is asked only if the answer matters.
  std::function<bool()> is_isolated = nullptr;
};

// Plans the return of the subtree at Policy::root to the wanted state. With isolation, it fails if it would
// write open nodes below a protected top-level node that was created again with an open ACL.
Error prepare_restore(Session& session, const RestoreRequest& request, Restore& restore);

struct RevertRequest {
  enum class Part : uint8_t { data, acl };

  std::string path;
  int64_t zxid = 0;  // of the wanted state
  Part part = Part::data;
  bool may_add_readers = false;
};

// Plans the return of only the data or only the ACL of one node. It fails with no_node if the node is missing
// now: an earlier ACL says nothing about who may read it after its deletion.
Error prepare_revert(Session& session, const RevertRequest& request, Restore& restore);

}  // namespace paddock::client::tree
