#include "client/shell/trees/subtree.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "protocol/base/paths.h"
#include "protocol/client/owner.h"

namespace paddock::client::shell {
namespace {

// Bytes of data that may be on their way at once.
constexpr int64_t kBytesAtOnce = 16 << 20;
constexpr size_t kNodesAtOnce = 1000;

using Answers = std::vector<Outcome<Children>>;

Answers children_of_each(Connection& zk, const std::vector<std::string>& paths) {
  return zk.call_each<Children>(paths.size(), [paths](Client& client, size_t i, Callback<Children> done) {
    client.children(paths[i], false, std::move(done));
  });
}

// As above without the names, which may be many.
Answers stats_of_each(Connection& zk, const std::vector<std::string>& paths) {
  return zk.call_each<Children>(paths.size(), [paths](Client& client, size_t i, Callback<Children> done) {
    client.exists(paths[i], false, [done = std::move(done)](const Outcome<Stat>& stat) {
      done({stat.err, Children{{}, stat.value}});
    });
  });
}

// How many of the nodes from `first` on are read together.
size_t piece_size(const std::vector<Found>& nodes, size_t first) {
  int64_t bytes = 0;
  size_t size = 0;
  while (first + size < nodes.size() && size < kNodesAtOnce && (size == 0 || bytes < kBytesAtOnce)) {
    bytes += nodes[first + size].stat.data_length;
    ++size;
  }
  return size;
}

// A node of a walk by levels, in which the children of a node are neighbours.
struct Visited {
  Found found;
  size_t depth = 0;
  size_t first_child = 0;
  size_t children = 0;
  bool exists = false;
};

std::vector<Found> in_tree_order(std::deque<Visited>& nodes) {
  std::vector<Found> ordered;
  ordered.reserve(nodes.size());
  std::vector<std::pair<size_t, size_t>> unvisited = {{0, 1}};  // ranges of siblings
  while (!unvisited.empty()) {
    Visited& node = nodes[unvisited.back().first++];
    if (unvisited.back().first == unvisited.back().second) unvisited.pop_back();
    if (node.exists) ordered.push_back(std::move(node.found));
    if (node.children > 0) unvisited.emplace_back(node.first_child, node.first_child + node.children);
  }
  return ordered;
}

// The first `count` of the names, in order.
std::vector<std::string_view> first_by_name(const std::vector<std::string>& names, size_t count) {
  std::vector<std::string_view> first(names.begin(), names.end());
  if (count < first.size()) {
    std::nth_element(first.begin(), first.begin() + static_cast<ptrdiff_t>(count), first.end());
    first.resize(count);
  }
  if (!std::is_sorted(first.begin(), first.end())) std::sort(first.begin(), first.end());
  return first;
}

}  // namespace

std::string join_path(const std::string& parent, const std::string& name) {
  return parent == "/" ? "/" + name : parent + "/" + name;
}

bool tree_less(std::string_view a, std::string_view b) {
  return std::lexicographical_compare(a.begin(), a.end(), b.begin(), b.end(), [](char x, char y) {
    const auto rank = [](char c) { return c == '/' ? 0 : static_cast<unsigned char>(c) + 1; };
    return rank(x) < rank(y);
  });
}

size_t depth_below(std::string_view root, std::string_view path) {
  const auto slashes = [](std::string_view text) {
    return text == "/" ? 0 : static_cast<size_t>(std::count(text.begin(), text.end(), '/'));
  };
  return slashes(path) - slashes(root);
}

bool is_ephemeral(const Stat& stat) {
  return kind_of_owner(stat.ephemeral_owner) == NodeKind::ephemeral;
}

bool is_part_of_tree(std::string_view root, std::string_view path, const Stat& stat) {
  constexpr std::string_view kServersOwn = "/zookeeper";
  if (is_ephemeral(stat)) return false;
  return is_at_or_below(root, kServersOwn) || !is_at_or_below(path, kServersOwn);
}

Outcome<std::vector<Found>> walk(Connection& zk, const std::string& root, const WalkLimits& limits) {
  std::deque<Visited> nodes;
  nodes.push_back({{root, {}, 0}});
  for (size_t next = 0; next < nodes.size();) {
    const size_t depth = nodes[next].depth;
    std::vector<std::string> paths;
    for (size_t i = next; i < nodes.size() && nodes[i].depth == depth && paths.size() < kNodesAtOnce; ++i)
      paths.push_back(nodes[i].found.path);
    const Answers answers = depth < limits.depth ? children_of_each(zk, paths) : stats_of_each(zk, paths);
    for (const Outcome<Children>& answer : answers) {
      Visited& node = nodes[next++];
      if (answer.err == ErrorCode::no_node && depth > 0) continue;
      if (!answer) return {answer.err, {node.found}};
      const std::vector<std::string_view> names = first_by_name(answer.value.names, limits.children);
      node.exists = true;
      node.found.stat = answer.value.stat;
      node.found.left_out = answer.value.names.size() - names.size();
      node.first_child = nodes.size();
      node.children = names.size();
      for (const std::string_view name : names)
        nodes.push_back({{join_path(node.found.path, std::string(name)), {}, 0}, depth + 1});
    }
  }
  return {ErrorCode::ok, in_tree_order(nodes)};
}

Outcome<std::vector<std::string>> list_subtree(Connection& zk, const std::string& root) {
  auto found = walk(zk, root);
  std::vector<std::string> paths;
  paths.reserve(found.value.size());
  for (Found& node : found.value) paths.push_back(std::move(node.path));
  return {found.err, std::move(paths)};
}

std::string failed_path(const Outcome<std::vector<Found>>& found, const std::string& root) {
  return found.value.empty() ? root : found.value.front().path;
}

std::string failed_path(const Outcome<std::vector<std::string>>& found, const std::string& root) {
  return found.value.empty() ? root : found.value.front();
}

ErrorCode read_each(Connection& zk, const std::vector<Found>& nodes, const VisitData& visit) {
  for (size_t first = 0; first < nodes.size();) {
    const size_t size = piece_size(nodes, first);
    std::vector<std::string> paths;
    for (size_t i = first; i < first + size; ++i) paths.push_back(nodes[i].path);
    const auto answers =
        zk.call_each<NodeData>(size, [paths](Client& client, size_t i, Callback<NodeData> done) {
          client.get(paths[i], false, std::move(done));
        });
    for (size_t i = 0; i < size; ++i) {
      if (answers[i].err == ErrorCode::no_node) continue;
      if (!answers[i]) return answers[i].err;
      if (!visit(nodes[first + i], answers[i].value)) return ErrorCode::ok;
    }
    first += size;
  }
  return ErrorCode::ok;
}

}  // namespace paddock::client::shell
