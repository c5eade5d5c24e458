#include "server/history/query.h"

#include <algorithm>

#include "server/history/image.h"
#include "znode/acls/acl.h"

namespace paddock::history {
namespace {

// The server serves no other client while it makes these copies.
constexpr size_t kMostPresentNames = 50'000;
constexpr size_t kMostPresentData = 4 << 20;

std::vector<std::string> present_children(const znode::State& state, std::string_view path,
                                          std::string_view after) {
  const znode::Tree& tree = state.tree();
  const znode::NodeIndex node = tree.find(path);
  std::vector<std::string> names;
  if (node == znode::kNoNode || znode::is_reserved_path(path)) return names;
  const znode::NodeIndex hidden = state.hidden_child(node);
  names.reserve(static_cast<size_t>(tree.child_count(node)));
  for (znode::NodeIndex child = tree.first_child(node); child != znode::kNoNode;
       child = tree.next_sibling(child)) {
    if (child != hidden && tree.name(child) > after) names.emplace_back(tree.name(child));
  }
  return names;
}

// It descends, so that the depth of the tree bounds its cost, however long the path is.
znode::NodeIndex nearest_ancestor(const znode::Tree& tree, std::string_view path) {
  znode::NodeIndex nearest = znode::kRoot;
  for (size_t end = path.find('/', 1); end != std::string_view::npos; end = path.find('/', end + 1)) {
    const znode::NodeIndex node = tree.find(path.substr(0, end));
    if (node == znode::kNoNode) break;
    nearest = node;
  }
  return nearest;
}

}  // namespace

NodeCopy copy_of(const Image& image, size_t data_bytes) {
  NodeCopy copy{std::nullopt,      image.data.size(),      image.stat,
                image.child_count, std::string(image.acl), image.is_purged};
  if (!image.data.is_null()) copy.data = image.data.view().substr(0, data_bytes);
  return copy;
}

size_t add_present_node(Query& query, const znode::State& state) {
  const znode::Tree& tree = state.tree();
  const std::string& path = query.paths.at(query.present.size());
  const znode::NodeIndex node = znode::is_reserved_path(path) ? znode::kNoNode : tree.find(path);
  const znode::NodeIndex nearest = node != znode::kNoNode ? node : nearest_ancestor(tree, path);
  const bool may_read =
      znode::allows(state.acls().list(tree.acl(nearest)), client::kPermRead, *query.who, state.options());
  query.nearest.push_back(may_read ? Nearest::readable : Nearest::unreadable);
  std::optional<NodeCopy>& copy = query.present.emplace_back();
  if (node != znode::kNoNode) copy = copy_of(image_of(state, node), query.data_bytes);
  return copy && copy->data ? copy->data->size() : 0;
}

void add_present_children(Query& query, const znode::State& state) {
  using client::PastTask;
  if (query.task == PastTask::children || query.task == PastTask::names)
    query.children.push_back(present_children(state, query.paths.front(), query.after));
  if (query.task != PastTask::families) return;
  size_t names = 0;
  for (size_t i = 0; i < query.paths.size(); ++i) {
    if (const auto& node = query.present[i]) names += static_cast<size_t>(node->child_count);
    if (i > 0 && names > kMostPresentNames) {
      query.paths.resize(i);
      query.present.resize(i);
      query.nearest.resize(i);
      return;
    }
    query.children.push_back(present_children(state, query.paths[i], {}));
  }
}

void add_present_nodes(Query& query, const znode::State& state) {
  size_t bytes = 0;
  for (size_t i = 0; i < query.paths.size(); ++i) {
    if (bytes > kMostPresentData && shrink_window(query, i) && i >= query.paths.size()) return;
    bytes += add_present_node(query, state);
  }
}

bool shrink_window(Query& query, size_t count) {
  if (!query.window || query.window->first.empty()) return false;
  std::vector<Zxid>& first = query.window->first;
  const bool is_forward = query.task == client::PastTask::onward;
  const auto precedes = [is_forward](Zxid a, Zxid b) { return is_forward ? a < b : a > b; };
  auto end = std::lower_bound(first.begin(), first.end(), first[count], precedes);
  if (end == first.begin()) end = std::upper_bound(first.begin(), first.end(), first.front(), precedes);
  if (end == first.end()) return false;
  if (is_forward) {
    query.window->until = Zxid{end->value - 1};
  } else {
    query.window->after = *end;
  }
  query.window->has_more = true;
  first.erase(end, first.end());
  query.paths.resize(first.size());
  if (query.present.size() > first.size()) query.present.resize(first.size());
  query.nearest.resize(query.present.size());
  return true;
}

}  // namespace paddock::history
