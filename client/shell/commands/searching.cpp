// find, grep and du: what is where below a node, and how much of it.
#include <fnmatch.h>

#include <algorithm>

#include "client/shell/commands/pattern.h"
#include "client/shell/output/json_forms.h"
#include "client/shell/shell.h"
#include "client/shell/trees/etcd_paths.h"
#include "client/shell/trees/subtree.h"
#include "client/shell/trees/usage.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kRowsOfUsage = 20;

ExitCode find(Shell& shell, const Arguments& arguments) {
  const std::string path = arguments.count() ? arguments.at(0) : shell.here();
  const auto depth = arguments.count_of("-d", INT32_MAX);
  if (!depth) return shell.wrong_usage(depth.fault().message);
  const auto bytes = arguments.count_of("-size", 0);
  if (!bytes) return shell.wrong_usage(bytes.fault().message);
  const std::string glob = arguments.has("-name") ? arguments.text("-name") : "*";
  const int flags = arguments.has("-i") ? FNM_CASEFOLD : 0;
  tree::Nodes nodes;
  if (const ExitCode code = list_nodes(shell, arguments, path, nodes, {*depth}); code != ExitCode::ok) return code;
  bool any = false;
  for (const tree::Node& node : nodes) {
    const std::string name(last_component(node.path));
    const bool matches = ::fnmatch(glob.c_str(), name.c_str(), flags) == 0 &&
                         (!arguments.has("-e") || is_ephemeral(node.stat)) &&
                         static_cast<size_t>(node.stat.data_length) >= *bytes;
    if (!matches) continue;
    any = true;
    shell.out().row(node.path, {{"path", node.path},
                                {"bytes", node.stat.data_length},
                                {"ephemeralOwner", hex_text(node.stat.ephemeral_owner)}});
  }
  return any ? ExitCode::ok : ExitCode::refused;
}

// What `grep` says about one node; true: something.
bool search_node(Shell& shell, const Arguments& arguments, const Pattern& pattern, const tree::Node& node) {
  const bool list = arguments.has("-l");
  if (list || !is_utf8(node.bytes())) {
    if (!pattern.matches(node.bytes())) return false;
    const std::string text = list ? node.path : node.path + ": binary data matches";
    shell.out().row(text, {{"path", node.path}});
    return true;
  }
  bool any = false;
  size_t number = 0;
  for (const std::string_view line : lines_of(node.bytes())) {
    ++number;
    if (!pattern.matches(line)) continue;
    any = true;
    shell.out().row(fmt::format("{}:{}", node.path, line),
                    {{"path", node.path}, {"line", number}, {"text", line}}, {"cyan", node.path.size()});
  }
  return any;
}

ExitCode grep(Shell& shell, const Arguments& arguments) {
  const ExitCode checked =
      arguments.count() > 1 ? shell.check_path(arguments.at(1), PathUse::read) : ExitCode::ok;
  if (checked != ExitCode::ok) return checked;
  const std::string path = arguments.count() > 1 ? shell.resolve(arguments.at(1)) : shell.here();
  const auto pattern = Pattern::compile(arguments.at(0), arguments.has("-F"), arguments.has("-i"));
  if (!pattern) return shell.wrong_usage("grep: " + pattern.fault().message);
  note_walk_lacks_etcd(shell, path);
  TreeSession session(shell.zk());
  bool exists = false, any = false;
  const tree::Error error = tree::read_tree(session, path, {}, [&](tree::Node&& node) {
    exists = true;
    any = search_node(shell, arguments, pattern.value(), node) || any;
    return tree::Error();
  });
  if (error) return report_error(shell, error);
  if (!exists) return shell.refuse(ErrorCode::no_node, path);
  return any ? ExitCode::ok : ExitCode::refused;
}

ExitCode du(Shell& shell, const Arguments& arguments) {
  const std::string path = arguments.count() ? arguments.at(0) : shell.here();
  const auto depth = arguments.count_of("-d", 1);
  if (!depth) return shell.wrong_usage(depth.fault().message);
  const auto limit = arguments.count_of("-n", kRowsOfUsage);
  if (!limit) return shell.wrong_usage(limit.fault().message);
  tree::Nodes nodes;
  if (const ExitCode code = list_nodes(shell, arguments, path, nodes); code != ExitCode::ok) return code;
  std::vector<Usage> rows = usage_of(path, nodes, *depth);
  const size_t left_out = rows.size() > *limit ? rows.size() - *limit : 0;
  rows.resize(rows.size() - left_out);
  for (const Usage& row : rows) {
    shell.out().row(fmt::format("{:>12} {:>9} {}", row.bytes, row.nodes, row.path),
                    {{"bytes", row.bytes}, {"nodes", row.nodes}, {"path", row.path}});
  }
  if (left_out > 0) shell.complain(fmt::format("{} smaller ones are not shown (-n)", left_out));
  return ExitCode::ok;
}

}  // namespace

Family searching_commands() {
  return {"Search",
          {{
               .name = "find",
               .parameters = "[PATH]",
               .summary = "list the nodes of a subtree that match the given conditions",
               .flags = {{"-name", "GLOB", "the name matches this pattern, such as \"lock-*\""},
                         {"-i", "", "ignore letter case"},
                         {"-d", "DEPTH", "maximum depth (default: unlimited)"},
                         {"-e", "", "the node is ephemeral"},
                         {"-size", "BYTES", "the data has at least this size"},
                         kFreshFlag},
               .examples = {"find /app -name \"lock-*\"", "find -e /", "find / -size 100000"},
               .most = 1,
               .run = find,
               .only_reads = true,
           },
           {
               .name = "grep",
               .parameters = "PATTERN [PATH]",
               .summary = "print the lines of data in a subtree that match a pattern",
               .flags = {{"-i", "", "ignore letter case"},
                         {"-F", "", "PATTERN is a fixed string, not an extended regular expression"},
                         {"-l", "", "print only the paths of matching nodes"},
                         kFreshFlag},
               .examples = {"grep -i error /app", "grep -l -F 10.0.0.1"},
               .least = 1,
               .most = 2,
               .paths = 0,
               .run = grep,
               .only_reads = true,
           },
           {
               .name = "du",
               .parameters = "[PATH]",
               .summary = "print the data size and node count of subtrees, largest first",
               .flags = {{"-d", "DEPTH", "list subtrees down to this depth (default: 1)"},
                         {"-n", "COUNT", "maximum number of lines (default: 20)"},
                         kFreshFlag},
               .examples = {"du /", "du -d 2 -n 50 /app"},
               .most = 1,
               .run = du,
               .only_reads = true,
           }}};
}

}  // namespace paddock::client::shell
