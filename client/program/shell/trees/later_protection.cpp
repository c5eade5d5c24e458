#include "client/program/shell/trees/later_protection.h"

#include <unordered_map>
#include <utility>

#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/zk_past.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {

ExitCode add_last_acls(Shell& shell, int64_t zxid, const std::string& root,
                       tree::ChangedNodes::Trees& trees) {
  std::unordered_map<std::string_view, tree::Node*> deleted;
  for (tree::Node& node : trees.wanted) {
    if (node.later_changes > 0 && !node.is_ephemeral()) deleted.emplace(node.path, &node);
  }
  for (const tree::Node& node : trees.present) {
    if (node.stat.czxid <= zxid) deleted.erase(node.path);
  }
  PastQuery query;
  query.task = PastTask::subtree;
  query.paths = {root};
  query.data_bytes = 0;
  // The newest changes come first, and the deletions are usually among them.
  for (PastView page; !deleted.empty(); query.before_zxid = page.zxid) {
    if (interrupt::requested()) return shell.interrupted();
    if (const ExitCode code = ask_past(shell, query, page); code != ExitCode::ok) return code;
    for (NodeChange& change : page.changes) {
      const auto node = deleted.find(change.path);
      if (node == deleted.end() || change.zxid <= zxid || change.before.presence == Presence::absent ||
          change.before.stat.czxid > zxid)
        continue;
      node->second->guard = std::move(change.before.acl);
      deleted.erase(node);
    }
    if (!page.more || page.zxid <= zxid) break;
  }
  return ExitCode::ok;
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
