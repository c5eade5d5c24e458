// cd, pwd and tree: where one stands, and what it looks like there.
#include <map>

#include "client/shell/output/json_forms.h"
#include "client/shell/shell.h"
#include "client/shell/trees/etcd_paths.h"
#include "client/shell/trees/subtree.h"
#include "client/shell/trees/tree_drawing.h"
#include "client/shell/trees/zk_past.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kChildrenShown = 100;

ExitCode cd(Shell& shell, const Arguments& arguments) {
  std::string path = "/";
  if (arguments.count() > 0 && arguments.at(0) == "-") {
    path = shell.before();
  } else if (arguments.count() > 0) {
    if (const ExitCode code = shell.check_path(arguments.at(0), PathUse::read); code != ExitCode::ok)
      return code;
    path = shell.resolve(arguments.at(0));
  }
  const auto stat = shell.zk().exists(path);
  if (!stat) return shell.refuse(stat.err, path);
  shell.go(path);
  return ExitCode::ok;
}

ExitCode pwd(Shell& shell, const Arguments&) {
  shell.out().show(shell.here(), shell.here());
  return ExitCode::ok;
}

// The same as walk() finds in a present tree. Nodes are in tree order, so what is below one comes right
// behind it.
std::vector<Found> within_limits(const PastTree& tree, const std::string& root, const WalkLimits& limits) {
  std::vector<Found> all;
  std::map<std::string, size_t, std::less<>> places;
  std::map<std::string, size_t, std::less<>> children;
  for (const auto& [path, node] : tree.nodes) {
    if (depth_below(root, path) > limits.depth) continue;
    if (path != root) {
      const auto parent = places.find(parent_path(path));
      if (parent == places.end()) continue;  // it was left out
      if (++children[parent->first] > limits.children) {
        ++all[parent->second].left_out;
        continue;
      }
    }
    places.emplace(path, all.size());
    all.push_back({path, node.stat, 0});
  }
  return all;
}

Outcome<std::vector<Found>> walk_past(Shell& shell, const Arguments& arguments, const std::string& path,
                                      const WalkLimits& limits, ExitCode& told) {
  PastPoint point;
  PastTree tree;
  told = point_of(shell, arguments, point);
  if (told == ExitCode::ok) told = tree_at(shell, point, path, tree);
  if (told == ExitCode::ok && tree.nodes.empty()) return {ErrorCode::no_node, {}};
  return {ErrorCode::ok, within_limits(tree, path, limits)};
}

ExitCode tree(Shell& shell, const Arguments& arguments) {
  const std::string path = arguments.count() ? arguments.at(0) : shell.here();
  const auto depth = arguments.count_of("-d", INT32_MAX);
  if (!depth) return shell.wrong_usage(depth.fault().message);
  const auto children = arguments.count_of("-n", kChildrenShown);
  if (!children) return shell.wrong_usage(children.fault().message);
  const WalkLimits limits{*depth, *children};
  if (!arguments.has(kAtFlag.name)) note_walk_lacks_etcd(shell, path);
  ExitCode told = ExitCode::ok;
  const auto found = arguments.has(kAtFlag.name) ? walk_past(shell, arguments, path, limits, told)
                                                 : walk(shell.zk(), path, limits);
  if (told != ExitCode::ok) return told;
  if (!found) return shell.refuse(found.err, failed_path(found, path));
  if (shell.out().format() == Format::plain) {
    shell.out().show(draw_tree(path, found.value), {});
    return ExitCode::ok;
  }
  for (const Found& node : found.value) {
    shell.out().row("", {{"path", node.path},
                         {"depth", depth_below(path, node.path)},
                         {"children", node.stat.num_children},
                         {"bytes", node.stat.data_length},
                         {"ephemeral", is_ephemeral(node.stat)}});
  }
  return ExitCode::ok;
}

}  // namespace

Family navigation_commands() {
  return {
      "Navigate",
      {{
           .name = "cd",
           .parameters = "[PATH|-]",
           .summary = "change the working node, where relative paths start; - returns to the previous one",
           .examples = {"cd /app", "cd ..", "cd -"},
           .most = 1,
           .run = cd,
           .places = true,
           .only_reads = true,
       },
       {
           .name = "pwd",
           .summary = "print the working node",
           .paths = 0,
           .needs_session = false,
           .run = pwd,
       },
       {
           .name = "tree",
           .parameters = "[PATH]",
           .summary = "draw a subtree",
           .flags = {{"-d", "DEPTH", "maximum depth (default: unlimited)"},
                     {"-n", "COUNT", "maximum number of children shown per node (default: 100)"},
                     kAtFlag,
                     kFreshFlag},
           .examples = {"tree -d 2 /", "tree --at \"1 hour ago\" /app"},
           .most = 1,
           .run = tree,
           .only_reads = true,
       }}};
}

}  // namespace paddock::client::shell
