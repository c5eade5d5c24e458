#include "client/program/shell/commands/long_listing.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/zk_past.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

struct ListedNode {
  std::string path;
  std::optional<Stat> stat;  // none: the session may not read the node
};

struct LongListing {
  std::vector<ListedNode> nodes;
  std::optional<Stat> own_stat;  // of the listed node itself
};

std::vector<std::string> sorted_child_paths(const std::string& parent, std::vector<std::string> names) {
  std::ranges::sort(names);
  for (std::string& name : names) name = child_path(parent, name);
  return names;
}

ExitCode read_children_now(Shell& shell, const std::string& path, bool watch, LongListing& listing) {
  auto children = shell.zk().call<Children>(
      [=](Client& client, Callback<Children> done) { client.children(path, watch, std::move(done)); });
  if (!children) return shell.refuse(children.err, path);
  listing.own_stat = children.value.stat;
  const auto paths = sorted_child_paths(path, std::move(children.value.names));
  const auto stats = shell.zk().exists_each(paths);
  for (size_t i = 0; i < paths.size(); ++i) {
    if (stats[i].err == ErrorCode::no_node) continue;
    if (!stats[i] && stats[i].err != ErrorCode::no_auth) return shell.refuse(stats[i].err, paths[i]);
    listing.nodes.push_back({paths[i], stats[i] ? std::optional(stats[i].value) : std::nullopt});
  }
  return ExitCode::ok;
}

ExitCode read_listing(Shell& shell, const Arguments& arguments, const std::string& path,
                      LongListing& listing) {
  tree::Nodes nodes;
  if (arguments.has("-R")) {
    if (const ExitCode code = list_nodes(shell, arguments, path, nodes); code != ExitCode::ok) return code;
  } else {
    PastPoint point;
    if (const ExitCode code = point_of(shell, arguments, point); code != ExitCode::ok) return code;
    Children children;
    if (const ExitCode code = children_at(shell, point, path, children); code != ExitCode::ok) return code;
    listing.own_stat = children.stat;
    const auto paths = sorted_child_paths(path, std::move(children.names));
    if (const ExitCode code = nodes_at(shell, point, paths, nodes); code != ExitCode::ok) return code;
  }
  for (tree::Node& node : nodes)
    listing.nodes.push_back({std::move(node.path), node.has_stat ? std::optional(node.stat) : std::nullopt});
  return ExitCode::ok;
}

Json listing_columns(const std::optional<Stat>& stat, const char* title, const std::string& name) {
  Json row = {{"bytes", nullptr}, {"children", nullptr}, {"version", nullptr},
              {"modified", "?"},  {"owner", "?"},        {title, name}};
  if (!stat) return row;
  row["bytes"] = stat->data_length;
  row["children"] = stat->num_children;
  row["version"] = stat->version;
  row["modified"] = local_time_text(stat->mtime, "%Y-%m-%d %H:%M:%S");
  row["owner"] = is_ephemeral(*stat) ? hex_text(stat->ephemeral_owner) : "-";
  return row;
}

void show_listing(Output& out, const std::vector<ListedNode>& nodes, bool full_paths) {
  std::vector<Json> rows;
  for (const auto& [path, stat] : nodes) {
    const std::string name = path.substr(path.rfind('/') + 1);
    if (out.format() == Format::json) {
      out.row("", {{"name", name}, {"path", path}, {"stat", stat ? stat_json(*stat) : Json()}});
    } else {
      rows.push_back(full_paths ? listing_columns(stat, "path", path) : listing_columns(stat, "name", name));
    }
  }
  if (!rows.empty()) out.raw(table_text(rows) + '\n');
}

}  // namespace

ExitCode list_long(Shell& shell, const Arguments& arguments, const std::string& path) {
  LongListing listing;
  const bool recursive = arguments.has("-R");
  const ExitCode code = recursive || arguments.has(kAtFlag.name)
                            ? read_listing(shell, arguments, path, listing)
                            : read_children_now(shell, path, arguments.has("-w"), listing);
  if (code != ExitCode::ok) return code;
  show_listing(shell.out(), listing.nodes, recursive);
  if (arguments.has("-s") && listing.own_stat) {
    shell.out().show(stat_text(*listing.own_stat), {{"stat", stat_json(*listing.own_stat)}});
  }
  return ExitCode::ok;
}

}  // namespace paddock::client::shell
