#include "client/shell/trees/undo_plan.h"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "client/shell/trees/subtree.h"
#include "protocol/base/paths.h"
#include "protocol/client/owner.h"
#include "protocol/services/agent_details.h"
#include "protocol/services/consul_locks.h"

namespace paddock::client::shell {
namespace {

using Kind = UndoStep::Kind;
using ByPath = std::unordered_map<std::string_view, const NodeVersion*>;
using PathSet = std::unordered_set<std::string_view>;

constexpr int32_t kRestorerPerms = kPermCreate | kPermDelete | kPermAdmin;
// A TTL node with less time left might expire before anybody sees the restored tree.
constexpr int64_t kLeastTtlLeftMs = 60'000;

int32_t restorer_perms(bool awaits_data) {
  return awaits_data ? kRestorerPerms | kPermWrite : kRestorerPerms;
}

// The stat has an owner only for ephemeral nodes. The stored owner of a session on server 255 looks like a
// TTL.
bool belongs_to_session(const NodeVersion& node) {
  return node.stat.ephemeral_owner != 0;
}

// With masked digests in its ACL, nobody could authenticate to the node again.
bool is_restorable(const NodeVersion& node) {
  if (node.presence != Presence::present) return false;
  return node.acl_is_whole || std::none_of(node.acl.begin(), node.acl.end(),
                                           [](const OwnedAcl& entry) { return entry.scheme == "digest"; });
}

bool is_held_key(const NodeVersion* node) {
  return node != nullptr && node->data && consul_locks::is_held(*node->data);
}

bool has_same_content(const NodeVersion* a, const NodeVersion* b) {
  return a != nullptr && b != nullptr && a->data == b->data && a->acl == b->acl && a->owner == b->owner;
}

ByPath by_path(const PastTree& tree) {
  ByPath nodes(tree.nodes.size());
  for (const PastFound& found : tree.nodes) nodes.emplace(found.path, &found.node);
  return nodes;
}

const NodeVersion* node_in(const ByPath& nodes, std::string_view path) {
  const auto found = nodes.find(path);
  return found == nodes.end() ? nullptr : found->second;
}

bool is_left_closed(const NodeVersion& then, const NodeVersion& now, bool awaits_data) {
  if (now.stat.aversion != 0 || now.acl == then.acl) return false;
  std::vector<OwnedAcl> restorer = now.acl;
  std::erase_if(restorer, [&](const OwnedAcl& entry) { return entry.perms != restorer_perms(awaits_data); });
  return !restorer.empty() && now.acl == closed_acl(then.acl, restorer, awaits_data);
}

std::string type_text(const NodeVersion& node) {
  const NodeKind kind = kind_of_owner(node.owner);
  if (kind == NodeKind::ttl) return fmt::format("a node with a TTL of {} ms", ttl_ms_of_owner(node.owner));
  return kind == NodeKind::container ? "a container" : "a persistent node";
}

class UndoPlanner {
 public:
  UndoPlanner(const PastTree& then, const PastTree& now, std::string_view root, const UndoOptions& options)
      : then_(then),
        now_(now),
        root_(root),
        options_(options),
        past_(by_path(then)),
        present_(by_path(now)) {}

  UndoPlan plan() && {
    find_session_records();
    survey();
    for (const PastFound& found : then_.nodes) {
      if (is_covered(found)) bring_back(found);
    }
    const auto removals = static_cast<ptrdiff_t>(plan_.steps.size());
    for (const PastFound& found : now_.nodes) {
      if (!options_.missing_only && is_covered(found) && lasting_past(found.path) == nullptr)
        take_away(found);
    }
    std::inplace_merge(plan_.steps.begin(), plan_.steps.begin() + removals, plan_.steps.end(),
                       [](const UndoStep& a, const UndoStep& b) { return tree_less(a.path, b.path); });
    add_counters();
    return std::move(plan_);
  }

 private:
  bool is_covered(const PastFound& found) const {
    if (belongs_to_session(found.node) || session_records_.contains(found.path)) return false;
    return options_.has_chroot || is_part_of_tree(root_, found.path, found.node.stat);
  }

  // Null if the path was free or held an ephemeral node.
  const NodeVersion* lasting_past(std::string_view path) const {
    const NodeVersion* const node = node_in(past_, path);
    return node == nullptr || belongs_to_session(*node) ? nullptr : node;
  }

  // Names alone do not prove that a node belongs to the agents: an application may have "sessions" too.
  bool reveals_agents(const PastFound& found) const {
    const std::string_view directory = parent_path(found.path);
    if (last_component(directory) == "sessions")
      return found.node.data && consul_locks::is_session(*found.node.data);
    return last_component(directory) == "receipts" && belongs_to_session(found.node) &&
           past_.contains(join_path(std::string(parent_path(directory)), "kv"));
  }

  // Restored copies would list hosts as dead that have left, and removed ones would hide dead hosts.
  static bool is_copy_of_node(const PastFound& found) {
    const std::string_view directory = parent_path(found.path);
    return last_component(directory) == "nodes" && parent_path(directory).ends_with(services::kKnownSuffix) &&
           found.node.data && found.node.data->find(R"("NodeID":)") != std::string::npos;
  }

  void find_session_records() {
    PathSet bases;
    PathSet known;
    for (const PastTree* tree : {&then_, &now_}) {
      for (const PastFound& found : tree->nodes) {
        if (reveals_agents(found)) bases.insert(parent_path(parent_path(found.path)));
        if (is_copy_of_node(found)) known.insert(parent_path(parent_path(found.path)));
      }
    }
    for (const std::string_view directory : known) leave_out_records(std::string(directory));
    for (const std::string_view base : bases) {
      for (const std::string_view name : consul_locks::kStateDirectories)
        leave_out_records(join_path(std::string(base), std::string(name)));
    }
  }

  void leave_out_records(const std::string& directory) {
    bool is_reported = false;
    for (const PastTree* tree : {&then_, &now_}) {
      auto at = std::ranges::upper_bound(tree->nodes, directory, tree_less, &PastFound::path);
      for (; at != tree->nodes.end() && is_at_or_below(at->path, directory); ++at) {
        const std::string_view top = std::string_view(at->path).substr(0, directory.size());
        session_records_.insert(at->path);
        const bool differs = !has_same_content(node_in(past_, at->path), node_in(present_, at->path));
        if (differs && !belongs_to_session(at->node) && !std::exchange(is_reported, true))
          plan_.skipped.push_back({UndoSkip::Reason::sessions, top});
      }
    }
    record_directories_.insert(directory);
  }

  bool is_held(std::string_view path) const {
    return !options_.includes_held &&
           (is_held_key(node_in(past_, path)) || is_held_key(node_in(present_, path)));
  }

  static void mark_with_ancestors(PathSet& marked, std::string_view path) {
    while (marked.insert(path).second && path != "/") path = parent_path(path);
  }

  void survey() {
    for (const PastFound& found : then_.nodes) {
      if (found.path != "/" && !belongs_to_session(found.node)) past_parents_.insert(parent_path(found.path));
    }
    for (const PastFound& found : now_.nodes) {
      const NodeVersion* const then = lasting_past(found.path);
      const bool is_fixed = found.node.presence != Presence::present || belongs_to_session(found.node) ||
                            (then != nullptr && !is_restorable(*then));
      const bool is_lock = is_held(found.path) || session_records_.contains(found.path);
      if (is_fixed || is_lock) mark_with_ancestors(undeletable_, found.path);
      if (is_lock) mark_with_ancestors(above_locks_, found.path);
    }
    undeletable_.insert("/");
  }

  // Parents come before their children, so one look upwards is enough.
  static bool inherits(PathSet& marked, std::string_view path) {
    if (path == "/" || !marked.contains(parent_path(path))) return false;
    marked.insert(path);
    return true;
  }

  void skip_subtree(UndoSkip::Reason reason, std::string_view path) {
    plan_.skipped.push_back({reason, path});
    left_alone_.insert(path);
  }

  void skip_undeletable(UndoSkip::Reason reason, std::string_view path) {
    plan_.skipped.push_back({above_locks_.contains(path) ? UndoSkip::Reason::above_lock : reason, path});
  }

  // The keys below a held key are restored, so they need a parent.
  void leave_held(const PastFound& found, const NodeVersion* now) {
    // An interrupted restore may have left its stand-in closed.
    if (now != nullptr && is_left_closed(found.node, *now, false))
      add(Kind::change, found.path, &found.node, now).is_closed = true;
    if (has_same_content(&found.node, now) || (now != nullptr && options_.missing_only)) return;
    if (now == nullptr && !past_parents_.contains(found.path))
      return skip_subtree(UndoSkip::Reason::held, found.path);
    plan_.skipped.push_back({UndoSkip::Reason::held, found.path});
    if (now != nullptr) return;
    NodeVersion& directory = plan_.stand_ins.emplace_back(found.node);
    directory.data = consul_locks::kDirectoryData;
    add(Kind::create, found.path, &directory, nullptr);
  }

  void bring_back(const PastFound& found) {
    if (inherits(left_alone_, found.path)) return;
    const NodeVersion& then = found.node;
    const NodeVersion* const now = node_in(present_, found.path);
    if (then.purged) {
      plan_.skipped.push_back({UndoSkip::Reason::purged, found.path});
      // Its children are restored if they have a parent.
      if (now == nullptr || now->presence != Presence::present || belongs_to_session(*now))
        left_alone_.insert(found.path);
    } else if (now == nullptr) {
      if (!is_restorable(then)) return skip_subtree(UndoSkip::Reason::unreadable, found.path);
      if (is_held(found.path)) return leave_held(found, nullptr);
      add(Kind::create, found.path, &then, nullptr).later_changes = then.later_changes;
    } else if (then.presence != Presence::present || now->presence != Presence::present) {
      skip_subtree(UndoSkip::Reason::unreadable, found.path);
    } else if (belongs_to_session(*now)) {
      skip_subtree(UndoSkip::Reason::occupied, found.path);
    } else if (!is_restorable(then)) {
      // Its children are known and have a parent, so they are restored.
      plan_.skipped.push_back({UndoSkip::Reason::unreadable, found.path});
    } else if (is_held(found.path)) {
      leave_held(found, now);
    } else if (!replace(found, *now)) {
      change_back(found, *now);
    }
  }

  UndoStep& add(Kind kind, std::string_view path, const NodeVersion* then, const NodeVersion* now) {
    UndoStep& step = plan_.steps.emplace_back(UndoStep{kind, path, then, now});
    step.is_below_replaced = inherits(replaced_, path);
    return step;
  }

  // The server would delete this node as soon as the restore has deleted its children.
  bool would_expire(std::string_view path, const NodeVersion& now) const {
    if (now.stat.num_children == 0 || past_parents_.contains(path)) return false;
    const NodeKind kind = kind_of_owner(now.owner);
    if (kind != NodeKind::ttl) return kind == NodeKind::container;
    return now.stat.mtime + ttl_ms_of_owner(now.owner) < options_.now_ms + kLeastTtlLeftMs;
  }

  bool replace(const PastFound& found, const NodeVersion& now) {
    if (options_.missing_only) return false;
    const NodeVersion& then = found.node;
    const bool has_other_type = then.owner != now.owner;
    if (undeletable_.contains(found.path)) {
      if (has_other_type) skip_undeletable(UndoSkip::Reason::other_type, found.path);
      return false;
    }
    if (!has_other_type && !would_expire(found.path, now) && !replaced_.contains(parent_path(found.path)))
      return false;
    const bool differs = has_other_type || now.data != then.data || now.acl != then.acl;
    add(Kind::replace, found.path, &then, &now).later_changes = differs ? std::max(1, then.later_changes) : 0;
    replaced_.insert(found.path);
    return true;
  }

  void change_back(const PastFound& found, const NodeVersion& now) {
    const NodeVersion& then = found.node;
    const bool awaits_data = is_left_closed(then, now, true);
    const bool is_closed = awaits_data || is_left_closed(then, now, false);
    const bool is_unfilled = awaits_data && now.stat.version == 0;
    const bool sets_data = (!options_.missing_only || is_unfilled) && now.data != then.data;
    const bool sets_acl = !options_.missing_only && !is_closed && now.acl != then.acl;
    if (!sets_data && !sets_acl && !is_closed) return;
    UndoStep& step = add(Kind::change, found.path, &then, &now);
    step.sets_data = sets_data;
    step.sets_acl = sets_acl;
    step.is_closed = is_closed;
    // A node that was deleted and created again has changed, although no write to it is counted.
    if ((sets_data && !is_unfilled) || sets_acl) step.later_changes = std::max(1, then.later_changes);
  }

  void take_away(const PastFound& found) {
    if (inherits(left_alone_, found.path)) return;
    if (found.node.presence != Presence::present)
      return skip_subtree(UndoSkip::Reason::unreadable, found.path);
    if (is_held(found.path)) return plan_.skipped.push_back({UndoSkip::Reason::held, found.path});
    if (undeletable_.contains(found.path)) return skip_undeletable(UndoSkip::Reason::undeletable, found.path);
    add(Kind::remove, found.path, nullptr, &found.node).later_changes = 1;
  }

  void add_counters() {
    std::unordered_map<std::string_view, int64_t> created;
    for (const UndoStep& step : plan_.steps) {
      const bool creates = step.kind == Kind::create || step.kind == Kind::replace;
      if (creates && step.path != "/") ++created[parent_path(step.path)];
    }
    for (const PastFound& found : then_.nodes) {
      const NodeVersion& then = found.node;
      if (then.creations == 0 || !is_covered(found) || left_alone_.contains(found.path)) continue;
      if (record_directories_.contains(found.path)) continue;
      // The server deletes an empty container once it has had a child.
      if (then.owner == kContainerOwner && !past_parents_.contains(found.path)) continue;
      const NodeVersion* const now = replaced_.contains(found.path) ? nullptr : node_in(present_, found.path);
      const int64_t missing = then.creations - (now == nullptr ? 0 : now->creations) - created[found.path];
      if (missing > 0) plan_.counters.push_back({found.path, then.creations, missing});
    }
  }

  const PastTree& then_;
  const PastTree& now_;
  const std::string_view root_;
  const UndoOptions options_;
  const ByPath past_;
  const ByPath present_;
  PathSet past_parents_;  // had a child that was not ephemeral
  PathSet undeletable_;   // nodes that must stay, and their ancestors
  PathSet left_alone_;    // with their descendants
  PathSet replaced_;      // with their descendants
  PathSet above_locks_;   // the part of `undeletable_` that is due to Consul's locks
  PathSet session_records_;
  std::unordered_set<std::string> record_directories_;
  UndoPlan plan_;
};

}  // namespace

size_t UndoPlan::count(UndoStep::Kind kind) const {
  return static_cast<size_t>(std::ranges::count(steps, kind, &UndoStep::kind));
}

size_t UndoPlan::count(UndoSkip::Reason reason) const {
  return static_cast<size_t>(std::ranges::count(skipped, reason, &UndoSkip::reason));
}

UndoPlan plan_undo(const PastTree& then, const PastTree& now, std::string_view root,
                   const UndoOptions& options) {
  return UndoPlanner(then, now, root, options).plan();
}

std::vector<OwnedAcl> closed_acl(std::vector<OwnedAcl> acl, const std::vector<OwnedAcl>& restorer,
                                 bool awaits_data) {
  std::vector<OwnedAcl> closed;
  for (OwnedAcl& entry : acl) {
    entry.perms &= ~kPermCreate;
    // A server drops duplicate entries.
    if (entry.perms != 0 && std::ranges::find(closed, entry) == closed.end())
      closed.push_back(std::move(entry));
  }
  for (const OwnedAcl& entry : restorer)
    closed.push_back({restorer_perms(awaits_data), entry.scheme, entry.id});
  return closed;
}

std::string step_text(const UndoStep& step) {
  if (step.kind == Kind::remove) return fmt::format("- {} (created since)", step.path);
  if (step.kind == Kind::replace) {
    const bool is_own_type = !step.is_below_replaced || step.then->owner != step.now->owner;
    return fmt::format("~ {} (deleted and created again {})", step.path,
                       is_own_type ? "as " + type_text(*step.then) : "with its parent");
  }
  std::string text = fmt::format("{} {}", step.kind == Kind::create ? '+' : '~', step.path);
  if (step.later_changes == 0)
    return step.is_closed ? text + " (an earlier restore has left it closed)" : text;
  const std::string times = step.later_changes == 1 ? "once" : fmt::format("{} times", step.later_changes);
  return fmt::format("{} (changed {} since)", text, times);
}

std::string skip_text(const UndoSkip& skip) {
  switch (skip.reason) {
    case UndoSkip::Reason::unreadable:
      return fmt::format("{} is left out: you may not read it, or not its whole ACL", skip.path);
    case UndoSkip::Reason::purged:
      return fmt::format("{} is left out: its value was purged", skip.path);
    case UndoSkip::Reason::occupied:
      return fmt::format("{} is left out: an ephemeral node has that path now", skip.path);
    case UndoSkip::Reason::undeletable:
      return fmt::format("{} is not deleted: it contains an ephemeral or unreadable node", skip.path);
    case UndoSkip::Reason::held:
      return fmt::format("{} is left alone: a session holds or held its lock", skip.path);
    case UndoSkip::Reason::sessions:
      if (skip.path.ends_with(services::kKnownSuffix))
        return fmt::format("{} is left alone: it records the agents' hosts", skip.path);
      return fmt::format("{} is left alone: it records Consul's sessions and locks", skip.path);
    case UndoSkip::Reason::above_lock:
      return fmt::format("{} is not deleted: it contains a Consul lock or session", skip.path);
    case UndoSkip::Reason::other_type:
      return fmt::format("{} keeps its present type: it contains an ephemeral or unreadable node", skip.path);
  }
  return std::string(skip.path);
}

}  // namespace paddock::client::shell
