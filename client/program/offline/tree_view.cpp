#include "client/program/offline/tree_view.h"

#include <algorithm>

namespace paddock::client::tools {
namespace {

using Row = std::pair<std::string, int64_t>;

// The `rows` largest that are not 0.
std::vector<Row> largest(const tree::Nodes& nodes, size_t rows, int32_t Stat::*field) {
  std::vector<Row> all;
  for (const tree::Node& node : nodes) {
    if (node.stat.*field > 0) all.emplace_back(node.path, node.stat.*field);
  }
  rows = std::min(rows, all.size());
  const auto larger = [](const Row& a, const Row& b) {
    return a.second != b.second ? a.second > b.second : a.first < b.first;
  };
  std::partial_sort(all.begin(), all.begin() + static_cast<ptrdiff_t>(rows), all.end(), larger);
  all.resize(rows);
  return all;
}

}  // namespace

tree::Nodes nodes_of(const znode::Tree& tree, const std::string& path, const tree::WalkLimits& limits) {
  tree::Nodes nodes;
  const tree::Reader read = [&](std::vector<tree::Visit>& batch) {
    for (tree::Visit& visit : batch) {
      const znode::NodeIndex node = tree.find(visit.node.path);
      visit.node.stat = tree.stat(node);
      for (auto child = tree.first_child(node); child != znode::kNoNode; child = tree.next_sibling(child))
        visit.children.emplace_back(tree.name(child));
    }
    return tree::Error();
  };
  tree::walk({path}, read, tree::append_to(nodes), limits);
  return nodes;
}

TreeSummary summary_of(const tree::Nodes& nodes, size_t rows) {
  TreeSummary summary;
  summary.nodes = nodes.size();
  for (const tree::Node& node : nodes) {
    summary.ephemerals += shell::is_ephemeral(node.stat) ? 1 : 0;
    summary.data_bytes += node.stat.data_length;
  }
  summary.most_data = largest(nodes, rows, &Stat::data_length);
  summary.most_children = largest(nodes, rows, &Stat::num_children);
  return summary;
}

}  // namespace paddock::client::tools
