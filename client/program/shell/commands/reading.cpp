// ls, get, stat and the counts: what looks at the tree.
#include <algorithm>

#include "client/program/shell/commands/long_listing.h"
#include "client/program/shell/output/hexdump.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/etcd_paths.h"
#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/zk_past.h"
#include "protocol/base/base64.h"

namespace paddock::client::shell {
namespace {

ExitCode list_recursively(Shell& shell, const Arguments& arguments, const std::string& path) {
  tree::Nodes nodes;
  if (const ExitCode code = list_nodes(shell, arguments, path, nodes); code != ExitCode::ok) return code;
  for (const tree::Node& node : nodes) shell.out().row(node.path, {{"path", node.path}});
  return ExitCode::ok;
}

ExitCode show_children(Shell& shell, const Arguments& arguments, Children children) {
  std::vector<std::string>& names = children.names;
  std::sort(names.begin(), names.end());
  if (arguments.has("-s")) {
    const Stat& stat = children.stat;
    shell.out().show(list_text(names) + '\n' + stat_text(stat),
                     {{"children", names}, {"stat", stat_json(stat)}});
  } else {
    shell.out().show(list_text(names), names);
  }
  return ExitCode::ok;
}

ExitCode list_past(Shell& shell, const Arguments& arguments, const std::string& path) {
  PastPoint point;
  if (const ExitCode code = point_of(shell, arguments, point); code != ExitCode::ok) return code;
  Children children;
  const ExitCode code = children_at(shell, point, path, children);
  return code == ExitCode::ok ? show_children(shell, arguments, std::move(children)) : code;
}

ExitCode ls(Shell& shell, const Arguments& arguments) {
  const std::string path = arguments.count() ? arguments.at(0) : shell.here();
  if (arguments.has("-l")) return list_long(shell, arguments, path);
  if (arguments.has("-R")) return list_recursively(shell, arguments, path);
  if (arguments.has(kAtFlag.name)) return list_past(shell, arguments, path);
  const bool watch = arguments.has("-w");
  auto children = shell.zk().call<Children>(
      [=](Client& client, Callback<Children> done) { client.children(path, watch, std::move(done)); });
  if (!children) return shell.refuse(children.err, path);
  return show_children(shell, arguments, std::move(children.value));
}

// Plain: the data in the form that the flags ask for.
std::string data_text(const Arguments& arguments, const NodeData& node) {
  if (node.null && !arguments.has("-n")) return "null";
  if (arguments.has("-b")) return base64(node.data);
  return arguments.has("-x") ? hex_dump(node.data) : node.data;
}

ExitCode show_node(Shell& shell, const Arguments& arguments, const NodeData& node) {
  std::string text = data_text(arguments, node);
  if (arguments.has("-n")) {
    shell.out().raw(text);
    return ExitCode::ok;
  }
  Json document = {{"path", arguments.at(0)}};
  put_data(document, node.data, node.null);
  if (arguments.has("-s")) {
    text += '\n' + stat_text(node.stat);
    document["stat"] = stat_json(node.stat);
  }
  shell.out().show(text, document);
  return ExitCode::ok;
}

ExitCode get(Shell& shell, const Arguments& arguments) {
  const std::string& path = arguments.at(0);
  if (arguments.has(kAtFlag.name)) {
    PastPoint point;
    NodeData past;
    if (const ExitCode code = point_of(shell, arguments, point); code != ExitCode::ok) return code;
    const ExitCode code = node_at(shell, point, path, past);
    return code == ExitCode::ok ? show_node(shell, arguments, past) : code;
  }
  const auto node = shell.zk().get(path, arguments.has("-w"));
  return node ? show_node(shell, arguments, node.value) : shell.refuse(node.err, path);
}

ExitCode stat(Shell& shell, const Arguments& arguments) {
  const std::string& path = arguments.at(0);
  const auto found = shell.zk().exists(path, arguments.has("-w"));
  if (!found) return shell.refuse(found.err, path);
  shell.out().show(stat_text(found.value), stat_json(found.value));
  return ExitCode::ok;
}

ExitCode count(Shell& shell, const Arguments& arguments) {
  const std::string& path = arguments.at(0);
  const auto total = shell.zk().call<int32_t>(
      [=](Client& client, Callback<int32_t> done) { client.count_descendants(path, std::move(done)); });
  if (!total) return shell.refuse(total.err, path);
  shell.out().show(std::to_string(total.value), total.value);
  return ExitCode::ok;
}

ExitCode ephemerals(Shell& shell, const Arguments& arguments) {
  const std::string prefix = arguments.count() ? arguments.at(0) : "/";
  auto paths =
      shell.zk().call<std::vector<std::string>>([=](Client& client, Callback<std::vector<std::string>> done) {
        client.ephemerals(prefix, std::move(done));
      });
  if (!paths) return shell.refuse(paths.err, prefix);
  std::sort(paths.value.begin(), paths.value.end());
  shell.out().show(list_text(paths.value), paths.value);
  return ExitCode::ok;
}

constexpr FlagSpec kWatchFlag{"-w", "", "set a one-time watch; its event goes to standard error"};

}  // namespace

Family reading_commands() {
  return {"Read",
          {{
               .name = "ls",
               .parameters = "[PATH]",
               .summary = "list the children of a node",
               .flags = {{"-l", "", "one row per node: size, children, version, last change and owner"},
                         kStatFlag,
                         kWatchFlag,
                         {"-R", "", "list the whole subtree, one full path per line"},
                         kAtFlag,
                         kFreshFlag},
               .examples = {"ls /", "ls -l /app", "ls -s /app", "ls -R /app", "ls --at \"10 min ago\" /app"},
               .most = 1,
               .run = ls,
               .only_reads = true,
           },
           {
               .name = "get",
               .parameters = "PATH",
               .summary = "print the data of a node",
               .flags = {kStatFlag,
                         kWatchFlag,
                         {"-b", "", "print the data as base64"},
                         {"-x", "", "print the data as a hex dump"},
                         {"-n", "", "print only the bytes, without a newline"},
                         kAtFlag,
                         kFreshFlag},
               .examples = {"get /app", "get -s /app", "get --fresh /app", "get --at 14:30 /app",
                            "get -n /app/key   (binary, into a file: paddock get -n /app/key > key)"},
               .least = 1,
               .most = 1,
               .run = get,
               .only_reads = true,
           },
           {
               .name = "stat",
               .parameters = "PATH",
               .summary = "print the stat (metadata) of a node",
               .flags = {kWatchFlag, kFreshFlag},
               .examples = {"stat /app"},
               .least = 1,
               .most = 1,
               .run = stat,
               .also = "exists",
               .only_reads = true,
           },
           {
               .name = "getAllChildrenNumber",
               .parameters = "PATH",
               .summary = "count the descendants of a node",
               .flags = {kFreshFlag},
               .least = 1,
               .most = 1,
               .run = count,
               .only_reads = true,
           },
           {
               .name = "getEphemerals",
               .parameters = "[PREFIX]",
               .summary = "list the ephemeral nodes of this session",
               .flags = {kFreshFlag},
               .most = 1,
               .run = ephemerals,
               .only_reads = true,
           }}};
}

}  // namespace paddock::client::shell
