#include "client/tree/later_protection.h"

#include <algorithm>
#include <utility>

#include "client/tree/history.h"
#include "protocol/base/paths.h"

namespace paddock::client::tree {
namespace {

void take_last_acl(Nodes& wanted, NodeChange& change) {
  const auto node = std::ranges::lower_bound(wanted, change.path, tree_less, &Node::path);
  if (node == wanted.end() || node->path != change.path || node->acl.empty() || !node->guard.empty()) return;
  if (change.before.presence == Presence::present) {
    if (adds_readers(change.before.acl, node->acl)) node->guard = std::move(change.before.acl);
  } else if (!is_protected(node->acl)) {
    node->guard = {world_acl(0)};
  }
}

}  // namespace

Error add_last_acls(Session& session, int64_t zxid, Nodes& wanted) {
  std::vector<std::string> paths;
  paths.reserve(wanted.size());
  for (const Node& node : wanted) paths.push_back(node.path);
  PastQuery query;
  query.task = PastTask::last_acls;
  query.at.zxid = zxid;
  // Isolation refuses a whole request for one of its top-level nodes, so then each gets its own.
  bool is_split = false;
  for (size_t first = 0; first < paths.size();) {
    const std::string_view top = top_level_of(paths[first]);
    size_t most = is_split ? 1 : kBatchNodes;
    while (most < kBatchNodes && first + most < paths.size() && top_level_of(paths[first + most]) == top)
      ++most;
    query.paths = paths_at_once(paths, first, most);
    auto view = session.past(query);
    if (view.err == ErrorCode::bad_arguments) return {};  // the previous release lacks this task
    if (!view && view.err != ErrorCode::no_auth) return Failure{view.err, paths[first]};
    if (!view && !std::exchange(is_split, true)) continue;
    for (NodeChange& change : view.value.changes) take_last_acl(wanted, change);
    first += query.paths.size();
  }
  return {};
}

std::vector<OwnedAcl> earlier_acl(Session& session, int64_t zxid, std::string_view path) {
  PastQuery query;
  query.at.zxid = zxid;
  query.paths = {std::string(path)};
  const Outcome<PastView> view = session.past(std::move(query));
  return view.value.nodes.empty() ? std::vector<OwnedAcl>() : view.value.nodes.front().acl;
}

bool is_parent_protected_since(Session& session, const std::string& path,
                               const std::vector<OwnedAcl>& earlier) {
  if (earlier.empty() || is_protected(earlier)) return false;
  Node parent{std::string(parent_path(path))};
  return fetch(session, OpCode::get_acl, {&parent}) || parent.state == State::hidden ||
         is_protected(parent.acl);
}

}  // namespace paddock::client::tree
