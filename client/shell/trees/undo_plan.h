// UndoPlan: the steps of a point-in-time restore. Pure: it compares two trees, in time linear in their size.
//
// Lifetime: a plan points into both trees, which must outlive it.
//
// Invariants
// 1. A plan never creates, changes or deletes an ephemeral node, or the agents' records of Consul's sessions
//    and hosts. Without UndoOptions::includes_held, the same applies to a key that a session holds in either
//    tree.
// 2. After an interrupted restore, the next plan holds the remaining steps.
// 3. A plan skips a node that either tree hides, and all its descendants.
// 4. Every difference between the trees is a step, or lies at or below a path in `skipped`.
#pragma once

#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <vector>

#include "client/shell/trees/zk_past.h"

namespace paddock::client::shell {

struct UndoStep {
  // `replace` deletes the node and creates it again. ZooKeeper has no other way to change the type of a node.
  enum class Kind { create, change, replace, remove };
  Kind kind = Kind::create;
  std::string_view path;
  const NodeVersion* then = nullptr;  // null for `remove`
  const NodeVersion* now = nullptr;   // null for `create`
  bool sets_data = false;             // for `change`
  bool sets_acl = false;
  int32_t later_changes = 0;  // how many writes to the data or the ACL this step reverts
  bool is_closed = false;     // for `change`: the node still has the closed_acl() of an earlier restore
  bool is_below_replaced = false;
};

// New sequential nodes below `path` must get numbers from `next` on.
struct UndoCounter {
  std::string path;
  int64_t next = 0;
  int64_t missing = 0;  // child creations that are still needed after all steps
};

struct UndoSkip {
  enum class Reason {
    unreadable,   // an ACL hides the node, or masks the digests of its old ACL
    purged,       // its old value was purged from the change history
    occupied,     // an ephemeral node has the path now
    undeletable,  // the node is new, but has an ephemeral or unreadable descendant
    other_type,   // the node has another type now, and such a descendant
    held,         // a Consul session holds the key, or held it
    sessions,     // a directory in which the agents record Consul's sessions and locks
    above_lock,   // as `undeletable` or `other_type`, because of one of the last two
  };
  Reason reason = Reason::unreadable;
  std::string_view path;
};

struct UndoPlan {
  std::vector<UndoStep> steps;  // in tree order
  std::vector<UndoCounter> counters;
  std::vector<UndoSkip> skipped;
  std::list<NodeVersion> stand_ins;  // steps create these in place of held keys that are needed as parents

  size_t count(UndoStep::Kind kind) const;
  size_t count(UndoSkip::Reason reason) const;
};

struct UndoOptions {
  bool missing_only = false;  // existing nodes stay as they are
  bool has_chroot = false;    // "/zookeeper" is then an ordinary node
  int64_t now_ms = 0;         // since 1970; decides whether a TTL node is about to expire
  bool includes_held = false;
};

UndoPlan plan_undo(const PastTree& then, const PastTree& now, std::string_view root,
                   const UndoOptions& options = {});

// The ACL of a node while a restore fills it: `acl`, but only `restorer` may create children. The next plan
// recognizes an unfinished node by it. The permissions in `restorer` are ignored. `awaits_data` marks a node
// that is created empty and gets its data by a second request.
std::vector<OwnedAcl> closed_acl(std::vector<OwnedAcl> acl, const std::vector<OwnedAcl>& restorer,
                                 bool awaits_data = false);

// "+ /app/db", "~ /app/web (changed 2 times since)", "- /app/new (created since)"
std::string step_text(const UndoStep& step);
// "/app/leader is left out: an ephemeral node has that path now"
std::string skip_text(const UndoSkip& skip);

}  // namespace paddock::client::shell
