#include "client/program/shell/trees/later_protection.h"

#include <algorithm>
#include <utility>

#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/zk_past.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

void take_last_acl(tree::Nodes& wanted, NodeChange& change) {
  const auto node = std::ranges::lower_bound(wanted, change.path, tree::tree_less, &tree::Node::path);
  if (node == wanted.end() || node->path != change.path || node->acl.empty() || !node->guard.empty()) return;
  if (change.before.presence == Presence::present) {
    if (tree::adds_readers(change.before.acl, node->acl)) node->guard = std::move(change.before.acl);
  } else if (!tree::is_protected(node->acl)) {
    node->guard = {world_acl(0)};
  }
}

}  // namespace

tree::Error add_last_acls(Connection& zk, const std::string& chroot, int64_t zxid, tree::Nodes& wanted) {
  std::vector<std::string> paths;
  paths.reserve(wanted.size());
  for (const tree::Node& node : wanted) paths.push_back(node.path);
  PastQuery query;
  query.task = PastTask::last_acls;
  query.at.zxid = zxid;
  query.chroot = chroot;
  // Isolation refuses a whole request for one of its top-level nodes, so then each gets its own.
  bool is_split = false;
  for (size_t first = 0; first < paths.size();) {
    const std::string_view top = tree::top_level_of(paths[first]);
    size_t most = is_split ? 1 : tree::kBatchNodes;
    while (most < tree::kBatchNodes && first + most < paths.size() &&
           tree::top_level_of(paths[first + most]) == top)
      ++most;
    query.paths = paths_at_once(paths, first, most);
    auto view = zk.call<PastView>([query](Client& client, Callback<PastView> done) {
      client::ask_past(client, query, std::move(done));
    });
    if (view.err == ErrorCode::bad_arguments) return {};  // the previous release lacks this task
    if (!view && view.err != ErrorCode::no_auth) return tree::Failure{view.err, paths[first]};
    if (!view && !std::exchange(is_split, true)) continue;
    for (NodeChange& change : view.value.changes) take_last_acl(wanted, change);
    first += query.paths.size();
  }
  return {};
}

std::vector<OwnedAcl> earlier_parent_acl(Shell& shell, int64_t zxid, const std::string& path) {
  PastQuery query;
  query.at.zxid = zxid;
  query.paths = {std::string(parent_path(path))};
  const Outcome<PastView> view = try_past(shell, std::move(query));
  return view.value.nodes.empty() ? std::vector<OwnedAcl>() : view.value.nodes.front().acl;
}

bool is_parent_protected_since(Shell& shell, const std::string& path, const std::vector<OwnedAcl>& earlier) {
  if (earlier.empty() || tree::is_protected(earlier)) return false;
  TreeSession session(shell.zk());
  tree::Node parent{std::string(parent_path(path))};
  return tree::fetch(session, OpCode::get_acl, {&parent}) || parent.state == tree::State::hidden ||
         tree::is_protected(parent.acl);
}

}  // namespace paddock::client::shell
