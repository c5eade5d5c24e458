#include "client/program/agent/subtree.h"

#include <algorithm>
#include <tuple>

#include "protocol/base/paths.h"

namespace paddock::agent {
namespace {

// Requires: `path` is at or below `anchor`, which is not "/".
size_t levels_below(std::string_view anchor, std::string_view path) {
  path.remove_prefix(anchor.size());
  return static_cast<size_t>(std::count(path.begin(), path.end(), '/'));
}

}  // namespace

Scope Scope::of_key(const Layout& layout, std::string_view key) {
  return {layout.key_path(key)};
}

Scope Scope::of_prefix(const Layout& layout, std::string_view prefix, bool keeps_values) {
  const size_t slash = prefix.rfind('/');
  if (slash == std::string_view::npos) return {layout.keys(), kAnyDepth, std::string(prefix), keeps_values};
  return {layout.key_path(prefix.substr(0, slash)), kAnyDepth, std::string(prefix.substr(slash + 1)),
          keeps_values};
}

bool Scope::contains(std::string_view path) const {
  if (is_at_or_below(anchor, path)) return true;
  if (!is_at_or_below(path, anchor) || levels_below(anchor, path) > depth) return false;
  if (name_prefix.empty()) return true;
  const std::string_view below = path.substr(anchor.size() + 1);
  return unescape_name(below.substr(0, below.find('/'))).value_or("").starts_with(name_prefix);
}

bool Scope::wants_children_of(std::string_view path) const {
  return is_at_or_below(path, anchor) && levels_below(anchor, path) < depth;
}

bool Scope::operator<(const Scope& other) const {
  return std::tie(anchor, depth, name_prefix, keeps_values, summarizes) <
         std::tie(other.anchor, other.depth, other.name_prefix, other.keeps_values, other.summarizes);
}

const Node* Subtree::find(const std::string& path) const {
  const auto found = nodes.find(path);
  return found == nodes.end() ? nullptr : &found->second;
}

// The ancestors are prefixes of the anchor, so they sort before it.
std::vector<const Subtree::Nodes::value_type*> Subtree::wanted() const {
  std::vector<const Nodes::value_type*> found;
  auto next = scope.depth == 0 ? nodes.lower_bound(scope.anchor) : nodes.upper_bound(scope.anchor);
  for (; next != nodes.end(); ++next) found.push_back(&*next);
  return found;
}

int64_t Subtree::membership_index() const {
  const auto after = nodes.upper_bound(scope.anchor);
  return after == nodes.begin() ? 1 : std::max<int64_t>(std::prev(after)->second.stat.pzxid, 1);
}

int64_t Subtree::index() const {
  if (scope.depth == 0) {
    const Node* node = find(scope.anchor);
    return node != nullptr ? std::max<int64_t>(node->stat.mzxid, 1) : membership_index();
  }
  int64_t index = membership_index();
  for (const auto* entry : wanted())
    index = std::max({index, entry->second.stat.mzxid, entry->second.stat.pzxid});
  return index;
}

}  // namespace paddock::agent
