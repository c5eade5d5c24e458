// UndoPlan: what has to be done for a tree to be as it was. Pure: it compares two trees.
//
// Invariants
// 1. Sessions' own: a plan neither makes, changes nor deletes an ephemeral node.
// 2. Repeatable: after a restore that was broken off, the next plan holds the rest of it.
// 3. Known only: a plan leaves alone a node that either tree hides, and all below it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/shell/trees/zk_past.h"

namespace paddock::client::shell {

struct UndoStep {
  enum class Kind { create, change, remove };
  Kind kind = Kind::create;
  std::string path;
  NodeVersion then;        // create, change
  NodeVersion now;         // change, remove
  bool sets_data = false;  // change
  bool sets_acl = false;
  // So often its data or its ACL have been set since: that is taken back, too.
  int32_t later_changes = 0;
  bool is_closed = false;  // change: the node still has the closed_acl() of an earlier restore
};

// New sequential nodes below `path` are to get numbers from `next` on.
struct UndoCounter {
  std::string path;
  int64_t next = 0;
  int64_t missing = 0;  // of creations, when all steps are done
};

struct UndoPlan {
  std::vector<UndoStep> steps;  // in tree order
  std::vector<UndoCounter> counters;
  std::vector<std::string> occupied;  // paths that an ephemeral node has taken since
  size_t unreadable = 0;  // nodes that ACLs hide, or whose ACLs are not shown whole: they stay as they are

  size_t count(UndoStep::Kind kind) const;
};

// `missing_only`: what is there stays as it is.
UndoPlan plan_undo(const PastTree& then, const PastTree& now, std::string_view root, bool missing_only);

// The ACL of a node while a restore fills it: `acl`, but only `restorer` may create children. The next plan
// knows an unfinished node by it. The rights in `restorer` do not matter.
std::vector<OwnedAcl> closed_acl(std::vector<OwnedAcl> acl, const std::vector<OwnedAcl>& restorer);

// "+ /app/db", "~ /app/web (changed 2 times since)", "- /app/new (created since)"
std::string step_text(const UndoStep& step);

}  // namespace paddock::client::shell
