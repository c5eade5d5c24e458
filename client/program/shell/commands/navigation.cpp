// cd, pwd and tree: where one stands, and what it looks like there.
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/tree_drawing.h"
#include "client/program/shell/trees/zk_past.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kChildrenShown = 100;

ExitCode cd(Shell& shell, const Arguments& arguments) {
  std::string path = "/";
  // After an unset variable, the next relative path would name another tree.
  if (shell.is_script()) {
    if (arguments.count() == 0 || arguments.at(0).empty())
      return shell.wrong_usage("cd: a script must name the path, because a variable may be unset. Write cd /");
    if (arguments.at(0).size() > 1 && arguments.at(0).ends_with('/'))
      return shell.wrong_usage("cd: the path ends with a slash, so a variable may be unset. Remove the slash");
  }
  if (arguments.count() > 0 && arguments.at(0) == "-") {
    path = shell.before();
  } else if (arguments.count() > 0) {
    if (const ExitCode code = shell.check_path(arguments.at(0), PathUse::read); code != ExitCode::ok)
      return code;
    path = shell.resolve(arguments.at(0));
  }
  const auto stat = shell.zk().exists(path);
  if (!stat) return shell.refuse(stat.err, path);
  shell.go(path, arguments.count() > 0 ? arguments.at(0) : "/");
  return ExitCode::ok;
}

ExitCode pwd(Shell& shell, const Arguments&) {
  shell.out().show(shell.here(), shell.here());
  return ExitCode::ok;
}

ExitCode tree(Shell& shell, const Arguments& arguments) {
  const std::string path = arguments.count() ? arguments.at(0) : shell.here();
  const auto depth = arguments.count_of("-d", INT32_MAX);
  if (!depth) return shell.wrong_usage(depth.fault().message);
  const auto children = arguments.count_of("-n", kChildrenShown);
  if (!children) return shell.wrong_usage(children.fault().message);
  tree::Nodes nodes;
  if (const ExitCode code = list_nodes(shell, arguments, path, nodes, {*depth, *children}); code != ExitCode::ok)
    return code;
  if (shell.out().format() == Format::plain) {
    shell.out().show(draw_tree(path, nodes), {});
    return ExitCode::ok;
  }
  for (const tree::Node& node : nodes) {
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
