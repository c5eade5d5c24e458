#include "client/agent/catalog_diff.h"

#include <algorithm>
#include <utility>

#include "protocol/base/paths.h"
#include "server/discovery/service.h"

namespace paddock::agent {
namespace {

// With the newest copy of each znode, and a readable placeholder for each ancestor that was not read.
std::map<std::string_view, const Node*> merge_subtrees(const std::vector<const Subtree*>& snapshot) {
  static const Node placeholder{};
  std::map<std::string_view, const Node*> nodes;
  for (const Subtree* subtree : snapshot) {
    for (const auto& [path, node] : subtree->nodes) {
      const Node*& kept = nodes.emplace_hint(nodes.end(), path, &node)->second;
      if (kept == &placeholder || kept->stat.pzxid < node.stat.pzxid) kept = &node;
    }
    if (subtree->find(subtree->scope.anchor) == nullptr) continue;
    for (std::string_view path = subtree->scope.anchor; path != "/"; path = parent_path(path))
      nodes.emplace(path, &placeholder);
  }
  return nodes;
}

}  // namespace

CatalogDiff::CatalogDiff(std::string base)
    : base_(std::move(base)), nodes_path_(services::nodes_path(base_)) {}

bool CatalogDiff::is_in_catalog(std::string_view path) const {
  return is_at_or_below(path, base_) || is_at_or_below(path, nodes_path_);
}

bool CatalogDiff::is_instance(std::string_view path) const {
  return path != base_ && path != nodes_path_ && parent_path(path) != base_;
}

catalog::NodeUpdate CatalogDiff::update_of(std::string_view path, const Merged& nodes) const {
  catalog::NodeUpdate update;
  if (is_instance(path)) update.id = last_component(path);
  const std::string_view directory = update.id.empty() ? path : parent_path(path);
  if (directory != base_)
    update.service = directory == nodes_path_ ? catalog::kNodesService : last_component(directory);
  if (const auto found = nodes.find(path); found != nodes.end()) {
    const Node& node = *found->second;
    update.zxid = update.id.empty() ? node.stat.pzxid : node.stat.mzxid;
    update.exists = true;
    update.is_readable = !node.is_denied;
    update.created_zxid = node.stat.czxid;
    update.data = node.data;
    return update;
  }
  // A removal has changed the nearest ancestor that still exists.
  while (path != "/" && update.zxid == 0) {
    path = parent_path(path);
    if (const auto ancestor = nodes.find(path); ancestor != nodes.end())
      update.zxid = ancestor->second->stat.pzxid;
  }
  return update;
}

catalog::UpdateBatch CatalogDiff::next(const std::vector<const Subtree*>& snapshot, bool may_be_restored) {
  const Merged nodes = merge_subtrees(snapshot);
  bool replaces = !std::exchange(is_loaded_, true);
  catalog::UpdateBatch batch;
  // As in the tree, parents come before their children and go after them.
  for (const auto& [path, node] : nodes) {
    if (!is_in_catalog(path)) continue;
    const Version version{is_instance(path) ? node->stat.mzxid : 0, node->is_denied};
    const auto known = known_.find(path);
    if (known != known_.end() && known->second == version) continue;
    // A change of an ACL has no zxid that could raise an index.
    replaces |= known != known_.end() ? known->second.is_denied != version.is_denied
                                      : version.is_denied && path == base_;
    known_[std::string(path)] = version;
    if (!replaces) batch.nodes.push_back(update_of(path, nodes));
  }
  for (auto known = known_.end(); known != known_.begin();) {
    if (nodes.contains((--known)->first)) continue;
    batch.nodes.push_back(update_of(known->first, nodes));
    replaces |= batch.nodes.back().zxid < known->second.zxid;
    known = known_.erase(known);
  }
  if (!replaces && (!may_be_restored || batch.nodes.empty())) return batch;
  batch.nodes = {update_of(base_, nodes)};
  for (const auto& known : known_) {
    if (known.first != base_) batch.nodes.push_back(update_of(known.first, nodes));
  }
  batch.snapshot_zxid = 0;  // the indexes follow from the stats, and so agree between agents
  batch.snapshot_nodes = batch.nodes.size();
  return batch;
}

}  // namespace paddock::agent
