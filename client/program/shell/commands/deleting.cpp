#include "client/program/shell/commands/deleting.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "client/program/shell/commands/create_arguments.h"
#include "client/program/shell/output/progress.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/zk_past.h"
#include "client/tree/apply.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr size_t kDeletionsPerStep = 5000;  // between two updates of the progress display

// Returns the server's current zxid, if the server keeps a change history to restore from.
std::optional<int64_t> current_restore_point(Shell& shell, const std::string& path) {
  PastQuery query;
  query.paths = {path};
  const auto view = try_past(shell, std::move(query));
  // Apache ZooKeeper closes the connection after a request that it does not know. This read takes that
  // failure, so that the first deletion does not.
  if (view.err == ErrorCode::unimplemented) shell.zk().exists(path);
  if (!view || view.value.reach != PastReach::reached) return std::nullopt;
  return view.value.zxid;
}

// `paths` has every child before its parent. `deleted` counts the deletions that the server has confirmed.
ExitCode delete_nodes(Shell& shell, const std::vector<std::string>& paths, size_t& deleted) {
  Progress progress("deleted", paths.size());
  for (size_t first = 0; first < paths.size(); first += kDeletionsPerStep) {
    const size_t end = std::min(first + kDeletionsPerStep, paths.size());
    const std::vector<std::string> step(paths.begin() + static_cast<ptrdiff_t>(first),
                                        paths.begin() + static_cast<ptrdiff_t>(end));
    const auto outcomes =
        shell.zk().call_each<Nothing>(step.size(), [step](Client& client, size_t i, Callback<Nothing> done) {
          client.remove(step[i], -1, std::move(done));
        });
    for (const auto& outcome : outcomes) deleted += outcome ? 1 : 0;
    for (size_t i = 0; i < outcomes.size(); ++i) {
      // no_node: another client deleted it first.
      if (!outcomes[i] && outcomes[i].err != ErrorCode::no_node)
        return shell.refuse(outcomes[i].err, step[i]);
    }
    progress.add(step.size());
  }
  return ExitCode::ok;
}

std::string node_count_text(size_t count) {
  return fmt::format("{} {}", count, count == 1 ? "node" : "nodes");
}

void explain_restore(Shell& shell, const std::string& path, std::optional<int64_t> point) {
  if (!point)
    return shell.complain("This server keeps no change history, so only a backup can restore them.");
  const std::string zxid = fmt::format("{:#x}", *point);
  shell.complain("To restore them: " +
                 shell.command_text({"restore", "--at", zxid, "--missing", "--yes", path}));
}

// Requires: `typed` has passed Shell::check_path().
ExitCode delete_subtree(Shell& shell, std::string_view command, const std::string& typed) {
  const std::string path = shell.resolve(typed);
  if (path == "/") {
    return shell.wrong_usage(fmt::format("{}: will not delete the whole tree; name a node below /", command));
  }
  std::vector<std::string> paths;
  if (const auto error = list_paths(shell.zk(), path, paths)) return report_error(shell, error);
  std::reverse(paths.begin(), paths.end());
  size_t deleted = 0;
  const ExitCode code = delete_nodes(shell, paths, deleted);
  // An error that names only one node would suggest that nothing has changed.
  if (code != ExitCode::ok && deleted > 0)
    shell.complain(fmt::format("Already deleted below {}: at least {}", path, node_count_text(deleted)));
  return code;
}

ExitCode run_deleteall(Shell& shell, const Arguments& arguments) {
  const std::string& typed = arguments.at(0);
  if (const ExitCode code = shell.check_path(typed, PathUse::destroy); code != ExitCode::ok) return code;
  // The value is unused, but "-backup" must not pass as "-b ackup".
  if (const auto batch = arguments.number("-b"); !batch) return shell.wrong_usage(batch.fault().message);
  return delete_subtree(shell, "deleteall", typed);
}

ExitCode run_delete(Shell& shell, const Arguments& arguments) {
  const std::string& typed = arguments.at(0);
  if (const ExitCode code = shell.check_path(typed, PathUse::destroy); code != ExitCode::ok) return code;
  if (arguments.has("-r")) {
    // The children would be gone by the time that the server rejects the version.
    if (arguments.has("-v")) return shell.wrong_usage("delete: -r and -v exclude each other");
    return delete_subtree(shell, "delete", typed);
  }
  const auto version = version_of(arguments);
  if (!version) return shell.wrong_usage(version.fault().message);
  const std::string path = shell.resolve(typed);
  const auto removed =
      shell.zk().call<Nothing>([path, expected = *version](Client& client, Callback<Nothing> done) {
        client.remove(path, expected, std::move(done));
      });
  return removed ? ExitCode::ok : shell.refuse(removed.err, path);
}

}  // namespace

ExitCode delete_selected(Shell& shell, const std::string& root, const tree::Nodes& nodes,
                         const std::function<bool(const tree::Node&)>& is_selected) {
  tree::Plan plan;
  tree::Tally parents;
  std::unordered_map<std::string_view, int32_t> deleted_children;
  for (size_t i = nodes.size(); i-- > 1;) {
    const tree::Node& node = nodes[i];
    if (!is_selected(node)) continue;
    const auto children = deleted_children.find(node.path);
    if (node.stat.num_children > (children == deleted_children.end() ? 0 : children->second)) {
      parents.add(node.path);
      continue;
    }
    ++deleted_children[parent_path(node.path)];
    plan.steps.push_back({.kind = tree::Step::Kind::remove, .present = &node});
  }
  std::ranges::reverse(plan.steps);
  const auto point = plan.steps.empty() ? std::nullopt : current_restore_point(shell, root);
  TreeSession session(shell.zk());
  const tree::Report report = tree::apply_plan(session, plan, {.root = root});
  show_skips(shell, report.skips);
  if (parents.count > 0) shell.complain("Kept because of children that are not deleted: " + parents.text());
  shell.out().show("Deleted " + node_count_text(report.deleted), {{"deleted", report.deleted}});
  shell.out().flush();
  if (report.deleted > 0) explain_restore(shell, root, point);
  if (report.error) return report_error(shell, report.error);
  return std::ranges::any_of(report.skips, &tree::Skip::lacks_permission) ? ExitCode::not_permitted
                                                                          : ExitCode::ok;
}

Command delete_command() {
  return {
      .name = "delete",
      .parameters = "PATH",
      .summary = "delete a node that has no children, or with -r a subtree",
      .flags = {{"-r", "", "also delete all descendants, as deleteall does"}, kVersionFlag},
      .examples = {"delete -v 3 /app", "rm -r /app"},
      .least = 1,
      .most = 1,
      .run = run_delete,
      .places = true,
      .also = "rm",
      .destroys = [](const Arguments& given) { return given.has("-r"); },
      .already_done = ErrorCode::no_node,
  };
}

Command deleteall_command() {
  return {
      .name = "deleteall",
      .parameters = "PATH",
      .summary = "delete a node and all its descendants",
      .flags = {{"-b", "SIZE", "accepted for compatibility with zkCli and ignored"}},
      .examples = {"deleteall /app"},
      .least = 1,
      .most = 1,
      .run = run_deleteall,
      .places = true,
      .also = "rmr",
      .destroys = [](const Arguments&) { return true; },
      .already_done = ErrorCode::no_node,
  };
}

}  // namespace paddock::client::shell
