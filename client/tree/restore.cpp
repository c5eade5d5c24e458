#include "client/tree/restore.h"

#include <algorithm>
#include <set>
#include <utility>

#include "client/tree/changed_nodes.h"
#include "client/tree/later_protection.h"
#include "client/tree/sequence_numbers.h"
#include "protocol/base/paths.h"

namespace paddock::client::tree {
namespace {

// A counter that is only this far behind is advanced even if the node never had sequential children.
constexpr int64_t kFewCreations = 1000;

Error ephemeral_failure(const std::string& path) {
  return failure(path + " was an ephemeral node, which only its client can create again");
}

// Some servers close the connection at a request that they do not know. So only a second loss in a row means
// that the server has no history.
std::optional<int64_t> probe_history(Session& session, const std::string& root) {
  PastQuery query;
  query.paths = {root};
  for (int attempt = 0; attempt < 2; ++attempt) {
    const auto view = session.past(query);
    if (view) return view.value.reach == PastReach::reached ? std::optional(view.value.zxid) : std::nullopt;
    sync(session);  // the closed connection may fail one more request
    if (view.err != ErrorCode::connection_loss) break;
  }
  return std::nullopt;
}

// Sets `zxid` to the present one, unless the server has no history.
Error locate_present(Session& session, const RestoreRequest& request, std::optional<int64_t>& zxid) {
  // A server that lags would make damaged nodes look intact.
  if (Error error = sync(session)) return error;
  if (request.read_backup) {
    zxid = probe_history(session, request.policy.root);
    return {};
  }
  PastQuery query;
  query.task = PastTask::locate;
  query.paths = {"/"};
  PastView now;
  if (Error error = read_past(session, std::move(query), now)) return error;
  zxid = now.zxid;
  return {};
}

// Only the history reveals the types of nodes, and reads them all at one zxid.
Error read_both_trees(Session& session, const RestoreRequest& request, std::optional<int64_t> now,
                      ChangedNodes& changed) {
  const std::string& root = request.policy.root;
  const auto add_present = [&](Node&& node) { changed.add_present(std::move(node)); };
  const auto add_wanted = [&](Node&& node) { changed.add_wanted(std::move(node)); };
  const Take add_live = [&](Node&& node) {
    node.counter = child_creations(node.stat);
    add_present(std::move(node));
    return Error();
  };
  if (Error error = now ? stream_tree_at(session, *now, root, add_present, request.limits)
                        : read_tree(session, root, {.acls = true, .allows_hidden = true}, add_live))
    return error;
  return request.read_backup ? request.read_backup(now.has_value(), add_wanted)
                             : stream_tree_at(session, request.zxid, root, add_wanted, request.limits);
}

Error read_changed_nodes(Session& session, const RestoreRequest& request, Restore& restore) {
  const std::string& root = request.policy.root;
  std::optional<int64_t> now;
  ChangedNodes changed;
  if (Error error = locate_present(session, request, now)) return error;
  if (Error error = read_both_trees(session, request, now, changed)) return error;
  const bool is_absent = changed.present_count() == 0;
  ChangedNodes::Trees trees = std::move(changed).finish();
  restore.wanted = std::move(trees.wanted);
  restore.present = std::move(trees.present);
  if (request.needs_persistent_root && !restore.wanted.empty() && restore.wanted.front().is_ephemeral())
    return ephemeral_failure(root);
  if (const std::string parent(parent_path(root)); is_absent && is_absent_now(session, parent))
    return Failure{.err = ErrorCode::no_node, .path = parent, .cause = Failure::Cause::missing_parent};
  return now ? add_last_acls(session, request.zxid, restore.wanted) : Error();
}

// Numbers matter only where there were sequential nodes, which only the history knows.
Error drop_idle_counters(Session& session, Plan& plan) {
  for (Counter& counter : std::exchange(plan.counters, {})) {
    PastQuery query;
    query.task = PastTask::names;
    query.paths = {counter.path};
    PastView view;
    bool is_used = counter.missing <= kFewCreations;
    for (view.more = true; view.more && !is_used;) {
      if (Error error = read_past(session, query, view)) return error;
      is_used = std::ranges::any_of(view.names, has_sequence_suffix);
      if (!view.names.empty()) query.after = view.names.back();
    }
    if (is_used) plan.counters.push_back(std::move(counter));
  }
  return {};
}

// The top-level nodes below which the plan writes open data, and whose own ACL it does not set.
std::set<std::string_view> kept_gates(const Plan& plan, const std::string& chroot) {
  std::set<std::string_view> gates;
  if (!chroot.empty() && top_level_of(chroot) != chroot) return gates;  // the session cannot see its gate
  std::string_view restored;
  for (const Step& step : plan.steps) {
    const std::string_view gate = chroot.empty() ? top_level_of(step.path()) : "/";
    const bool creates = step.kind == Step::Kind::create || step.kind == Step::Kind::replace;
    if (gate == step.path()) {
      if (creates || step.sets_acl) restored = gate;
    } else if (gate != restored && (creates || step.sets_data) && !is_protected(step.wanted->acl)) {
      gates.insert(gate);
    }
  }
  return gates;
}

std::vector<OwnedAcl> earlier_gate_acl(Session& session, const RestoreRequest& request, const Nodes& wanted,
                                       std::string_view gate) {
  if (!is_at_or_below(gate, request.policy.root))
    return request.read_backup ? request.backup_gate_acl() : earlier_acl(session, request.zxid, gate);
  const auto node = std::ranges::lower_bound(wanted, gate, tree_less, &Node::path);
  return node != wanted.end() && node->path == gate ? node->acl : std::vector<OwnedAcl>();
}

// An ACL that was set after the node's creation is deliberate.
Error check_gates(Session& session, const RestoreRequest& request, const Restore& restore) {
  if (request.policy.may_add_readers || !request.is_isolated) return {};
  for (const std::string_view path : kept_gates(restore.plan, request.policy.chroot)) {
    if (!is_protected(earlier_gate_acl(session, request, restore.wanted, path))) continue;
    Node gate{std::string(path)};
    if (Error error = fetch(session, OpCode::get_acl, {&gate})) return error;
    if (gate.state != State::readable || is_protected(gate.acl) || gate.stat.aversion > 0) continue;
    if (!request.is_isolated()) break;
    return failure(gate.path +
                   " was created again with an open ACL, so isolation no longer protects the nodes below it. "
                   "Nothing was changed. Set its ACL first, or let everybody read them with --add-readers");
  }
  return {};
}

Error read_both_nodes(Session& session, const RevertRequest& request, Restore& restore) {
  Node& present = restore.present.emplace_back(Node{request.path});
  Error error = sync(session);
  if (!error) error = fetch(session, OpCode::get_acl, {&present});
  if (!error) error = fetch(session, OpCode::get_data, {&present});
  if (error) return error;
  if (present.state == State::absent) return Failure{ErrorCode::no_node, request.path};
  error =
      walk({request.path}, past_reader(session, {request.zxid, 0}), append_to(restore.wanted), {.depth = 0});
  if (error) return error;
  if (restore.wanted.empty()) return failure(request.path + " did not exist before that change");
  if (restore.wanted.front().is_ephemeral()) return ephemeral_failure(request.path);
  return add_last_acls(session, request.zxid, restore.wanted);
}

}  // namespace

Error prepare_restore(Session& session, const RestoreRequest& request, Restore& restore) {
  if (Error error = read_changed_nodes(session, request, restore)) return error;
  const std::string& root = request.policy.root;
  restore.policy = request.policy;
  restore.policy.has_newly_protected_parent =
      restore.present.empty() &&
      is_parent_protected_since(session, root,
                                request.read_backup ? request.backup_parent_acl()
                                                    : earlier_acl(session, request.zxid, parent_path(root)));
  restore.plan = make_plan(restore.wanted, restore.present, restore.policy);
  if (Error error = check_gates(session, request, restore)) return error;
  return request.read_backup ? Error() : drop_idle_counters(session, restore.plan);
}

// The present node comes from a plain read, which does not reveal its type. So the plan never replaces it,
// which would need its children.
Error prepare_revert(Session& session, const RevertRequest& request, Restore& restore) {
  if (Error error = read_both_nodes(session, request, restore)) return error;
  // A copy without ACLs refuses data that would gain readers, and a restore refuses such an ACL.
  const bool is_of_acl = request.part == RevertRequest::Part::acl;
  restore.policy = {.root = request.path,
                    .is_restore = is_of_acl,
                    .acls = is_of_acl,
                    .replaces_acls = is_of_acl,
                    .may_add_readers = request.may_add_readers,
                    .deletes = false,
                    .creates = false};
  if (Node& wanted = restore.wanted.front(); is_of_acl) {
    wanted.data = restore.present.front().data;
    if (wanted.state == State::purged) wanted.state = State::readable;
  }
  restore.plan = make_plan(restore.wanted, restore.present, restore.policy);
  return {};
}

}  // namespace paddock::client::tree
