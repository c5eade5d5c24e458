#include "client/program/shell/trees/later_protection.h"

#include <unordered_map>
#include <utility>

#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/zk_past.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

// Finds the newest change of each node that existed at `zxid` and has a key in `nodes`, and erases that key.
template <class Ask, class Value, class Take>
ExitCode find_last_changes(const Ask& ask, int64_t zxid, const std::string& root,
                           std::unordered_map<std::string_view, Value>& nodes, const Take& take) {
  PastQuery query;
  query.task = PastTask::subtree;
  query.paths = {root};
  query.data_bytes = 0;
  // The newest changes come first, and the deletions are usually among them.
  for (PastView page; !nodes.empty(); query.before_zxid = page.zxid) {
    if (const ExitCode code = ask(query, page); code != ExitCode::ok) return code;
    for (NodeChange& change : page.changes) {
      const auto node = nodes.find(change.path);
      if (node == nodes.end() || change.zxid <= zxid || change.before.presence == Presence::absent ||
          change.before.stat.czxid > zxid)
        continue;
      take(node->second, change);
      nodes.erase(node);
    }
    if (!page.more || page.zxid <= zxid) break;
  }
  return ExitCode::ok;
}

}  // namespace

ExitCode add_last_acls(Shell& shell, int64_t zxid, const std::string& root,
                       tree::ChangedNodes::Trees& trees) {
  std::unordered_map<std::string_view, tree::Node*> deleted;
  for (tree::Node& node : trees.wanted) {
    if (node.later_changes > 0 && !node.is_ephemeral()) deleted.emplace(node.path, &node);
  }
  for (const tree::Node& node : trees.present) {
    if (node.stat.czxid <= zxid) deleted.erase(node.path);
  }
  const auto ask = [&](const PastQuery& query, PastView& page) {
    return interrupt::requested() ? shell.interrupted() : ask_past(shell, query, page);
  };
  return find_last_changes(ask, zxid, root, deleted, [](tree::Node* node, NodeChange& change) {
    node->guard = std::move(change.before.acl);
  });
}

std::map<std::string, NodeVersion> last_versions(Connection& zk, int64_t zxid,
                                                 const std::vector<std::string>& paths) {
  const auto ask = [&](const PastQuery& query, PastView& view) {
    auto found = zk.call<PastView>([query](Client& client, Callback<PastView> done) {
      client::ask_past(client, query, std::move(done));
    });
    view = std::move(found.value);
    return found ? ExitCode::ok : ExitCode::refused;
  };
  std::map<std::string, NodeVersion> versions;
  std::unordered_map<std::string_view, const std::string*> changed;
  std::string root;
  for (size_t first = 0, most = kMostPastPaths; first < paths.size();) {
    PastQuery query;
    query.at.zxid = zxid;
    query.paths = paths_at_once(paths, first, most);
    PastView view;
    if (ask(query, view) != ExitCode::ok) break;
    if (view.reach == PastReach::too_old && view.oldest_zxid > zxid) {
      zxid = view.oldest_zxid;
      continue;
    }
    if (view.nodes.empty() || view.nodes.size() > query.paths.size()) break;
    most = 2 * view.nodes.size();  // large values leave room for few nodes in a response
    for (NodeVersion& version : view.nodes) {
      const std::string& path = paths[first++];
      if (version.presence == Presence::absent) continue;
      version.data.reset();
      const bool is_hidden = version.presence == Presence::hidden && !version.purged;
      if (is_hidden || version.later_changes == 0) {
        versions.emplace(path, std::move(version));
        continue;
      }
      if (changed.empty()) root = path;
      while (!is_at_or_below(path, root)) root.resize(parent_path(root).size());
      changed.emplace(path, &path);
    }
  }
  find_last_changes(ask, zxid, root, changed, [&](const std::string* path, NodeChange& change) {
    if (change.after.presence == Presence::absent) versions.emplace(*path, std::move(change.before));
  });
  return versions;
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
