#include "client/shell/trees/undo_plan.h"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "client/shell/trees/subtree.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

using Kind = UndoStep::Kind;
using ByPath = std::unordered_map<std::string_view, const NodeVersion*>;

constexpr int32_t kRestorerPerms = kPermCreate | kPermDelete | kPermAdmin;

bool is_undone(const PastFound& found, std::string_view root) {
  return is_part_of_tree(root, found.path, found.node.stat);
}

// Without the secrets of its digest ids nobody could log in to the node again.
bool is_restorable(const NodeVersion& node) {
  if (node.presence != Presence::present) return false;
  return node.acl_is_whole || std::none_of(node.acl.begin(), node.acl.end(),
                                           [](const OwnedAcl& entry) { return entry.scheme == "digest"; });
}

ByPath by_path(const PastTree& tree) {
  ByPath nodes;
  for (const PastFound& found : tree.nodes) nodes.emplace(found.path, &found.node);
  return nodes;
}

bool is_left_closed(const NodeVersion& then, const NodeVersion& now) {
  if (now.stat.aversion != 0 || now.acl == then.acl) return false;
  std::vector<OwnedAcl> restorer = now.acl;
  std::erase_if(restorer, [](const OwnedAcl& entry) { return entry.perms != kRestorerPerms; });
  return !restorer.empty() && now.acl == closed_acl(then.acl, restorer);
}

class UndoPlanner {
 public:
  UndoPlanner(const PastTree& then, const PastTree& now, bool missing_only)
      : then_(then), now_(now), past_(by_path(then)), present_(by_path(now)), missing_only_(missing_only) {}

  UndoPlan plan(std::string_view root) && {
    for (const PastFound& found : then_.nodes) {
      if (is_undone(found, root)) bring_back(found);
    }
    for (const PastFound& found : now_.nodes) {
      if (!missing_only_ && !past_.contains(found.path) && is_undone(found, root)) take_away(found);
    }
    std::stable_sort(plan_.steps.begin(), plan_.steps.end(),
                     [](const UndoStep& a, const UndoStep& b) { return tree_less(a.path, b.path); });
    add_counters(root);
    return std::move(plan_);
  }

 private:
  // Null: there is no such node now.
  const NodeVersion* present(std::string_view path) const {
    const auto found = present_.find(path);
    return found == present_.end() ? nullptr : found->second;
  }

  // Parents come before their children, so one look upwards is enough.
  bool is_left_with_parent(std::string_view path) {
    if (path == "/" || !left_alone_.contains(parent_path(path))) return false;
    left_alone_.insert(path);
    return true;
  }

  void leave_unreadable(std::string_view path) {
    ++plan_.unreadable;
    left_alone_.insert(path);
  }

  void bring_back(const PastFound& found) {
    if (is_left_with_parent(found.path)) return;
    const NodeVersion& then = found.node;
    const NodeVersion* const now = present(found.path);
    if (now == nullptr) {
      if (!is_restorable(then)) return leave_unreadable(found.path);
      plan_.steps.push_back({Kind::create, found.path, then, {}, true, true, then.later_changes});
    } else if (then.presence != Presence::present || now->presence != Presence::present) {
      leave_unreadable(found.path);
    } else if (is_ephemeral(now->stat)) {
      plan_.occupied.push_back(found.path);
      left_alone_.insert(found.path);
    } else if (!is_restorable(then)) {
      ++plan_.unreadable;  // its children are known, and have a parent
    } else {
      change_back(found, *now);
    }
  }

  void change_back(const PastFound& found, const NodeVersion& now) {
    const NodeVersion& then = found.node;
    const bool is_closed = is_left_closed(then, now);
    const bool sets_data = !missing_only_ && now.data != then.data;
    const bool sets_acl = !missing_only_ && !is_closed && now.acl != then.acl;
    if (!sets_data && !sets_acl && !is_closed) return;
    // A node that was deleted and made again has changed without being told of it.
    const int32_t later_changes = sets_data || sets_acl ? std::max(1, then.later_changes) : 0;
    plan_.steps.push_back(
        {Kind::change, found.path, then, now, sets_data, sets_acl, later_changes, is_closed});
  }

  void take_away(const PastFound& found) {
    if (is_left_with_parent(found.path)) return;
    if (found.node.presence != Presence::present) return leave_unreadable(found.path);
    plan_.steps.push_back({Kind::remove, found.path, {}, found.node, false, false, 1});
  }

  void add_counters(std::string_view root) {
    std::unordered_map<std::string_view, int64_t> created;
    for (const UndoStep& step : plan_.steps) {
      if (step.kind == Kind::create && step.path != "/") ++created[parent_path(step.path)];
    }
    for (const PastFound& found : then_.nodes) {
      if (!is_undone(found, root) || left_alone_.contains(found.path)) continue;
      const NodeVersion* const now = present(found.path);
      const int64_t missing =
          found.node.creations - (now == nullptr ? 0 : now->creations) - created[found.path];
      if (missing > 0) plan_.counters.push_back({found.path, found.node.creations, missing});
    }
  }

  const PastTree& then_;
  const PastTree& now_;
  const ByPath past_;
  const ByPath present_;
  const bool missing_only_;
  std::unordered_set<std::string_view> left_alone_;  // with all below them
  UndoPlan plan_;
};

}  // namespace

size_t UndoPlan::count(UndoStep::Kind kind) const {
  return static_cast<size_t>(
      std::count_if(steps.begin(), steps.end(), [kind](const UndoStep& step) { return step.kind == kind; }));
}

UndoPlan plan_undo(const PastTree& then, const PastTree& now, std::string_view root, bool missing_only) {
  return UndoPlanner(then, now, missing_only).plan(root);
}

std::vector<OwnedAcl> closed_acl(std::vector<OwnedAcl> acl, const std::vector<OwnedAcl>& restorer) {
  std::vector<OwnedAcl> closed;
  for (OwnedAcl& entry : acl) {
    entry.perms &= ~kPermCreate;
    // A server drops an entry that stands twice.
    if (entry.perms != 0 && std::ranges::find(closed, entry) == closed.end())
      closed.push_back(std::move(entry));
  }
  for (const OwnedAcl& entry : restorer) closed.push_back({kRestorerPerms, entry.scheme, entry.id});
  return closed;
}

std::string step_text(const UndoStep& step) {
  if (step.kind == Kind::remove) return fmt::format("- {} (created since)", step.path);
  const std::string text = fmt::format("{} {}", step.kind == Kind::create ? '+' : '~', step.path);
  if (step.later_changes == 0)
    return step.is_closed ? text + " (an earlier restore has left it closed)" : text;
  const std::string times = step.later_changes == 1 ? "once" : fmt::format("{} times", step.later_changes);
  return fmt::format("{} (changed {} since)", text, times);
}

}  // namespace paddock::client::shell
