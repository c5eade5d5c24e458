#include "client/shell/trees/zk_past.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "client/shell/input/interrupt.h"
#include "client/shell/input/when.h"
#include "client/shell/output/text_forms.h"
#include "client/shell/trees/subtree.h"

namespace paddock::client::shell {
namespace {

// One request names paths of no more bytes: servers limit its size.
constexpr size_t kPathBytes = 512 << 10;

std::string chroot_of(const Shell& shell) {
  const auto servers = parse_connect_string(shell.options().servers);
  return servers ? servers->chroot : std::string();
}

ExitCode refuse_reach(Shell& shell, const PastView& view) {
  switch (view.reach) {
    case PastReach::reached:
      return ExitCode::ok;
    case PastReach::too_old:
      return shell.fail(
          ExitCode::refused,
          fmt::format("The history of this server begins {}, behind zxid 0x{:x}; that of another one may "
                      "reach further back (-s HOST:PORT)",
                      local_time_text(view.oldest_ms, "%Y-%m-%d %H:%M:%S"), view.oldest_zxid));
    case PastReach::ahead:
      return shell.fail(ExitCode::refused, "This server has not seen that zxid yet");
    case PastReach::not_kept:
      return shell.fail(ExitCode::refused, "This server keeps no history: paddock.history.hours is 0 there");
  }
  return ExitCode::refused;
}

// Nodes of one level. One that was not there is left out.
ExitCode read_level(Shell& shell, const PastPoint& point, const std::vector<std::string>& paths,
                    std::vector<PastFound>& found) {
  for (size_t first = 0; first < paths.size();) {
    PastQuery query;
    query.at = point;
    query.paths = paths_at_once(paths, first);
    PastView view;
    if (const ExitCode code = ask_past(shell, std::move(query), view); code != ExitCode::ok) return code;
    if (view.nodes.empty()) return shell.refuse(ErrorCode::marshalling_error, paths[first]);
    for (NodeVersion& node : view.nodes) {
      if (node.presence != Presence::absent) found.push_back({paths[first], std::move(node)});
      ++first;
    }
    if (interrupt::requested()) return shell.interrupted();
  }
  return ExitCode::ok;
}

// The paths of the children that these nodes had. Each question costs the server a walk back to the point,
// so one question names many parents.
ExitCode list_level(Shell& shell, const PastPoint& point, const std::vector<std::string>& parents,
                    std::vector<std::string>& found) {
  bool knows_families = true;
  for (size_t first = 0; first < parents.size();) {
    if (interrupt::requested()) return shell.interrupted();
    if (knows_families) {
      PastQuery query;
      query.task = PastTask::families;
      query.at = point;
      query.paths = paths_at_once(parents, first);
      const Outcome<PastView> view = try_past(shell, std::move(query));
      knows_families = view.err != ErrorCode::bad_arguments;  // an earlier version does not
      found.insert(found.end(), view.value.names.begin(), view.value.names.end());
      first += view.value.nodes.size();
      if (!view.value.nodes.empty()) continue;
    }
    // This question has pages for a large family, and says why if there is no answer.
    const std::string& parent = parents[first++];
    Children children;
    if (const ExitCode code = children_at(shell, point, parent, children); code != ExitCode::ok) return code;
    for (const std::string& name : children.names) found.push_back(join_path(parent, name));
  }
  return ExitCode::ok;
}

}  // namespace

int64_t clock_ms() {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count();
}

std::vector<std::string> paths_at_once(const std::vector<std::string>& paths, size_t first) {
  std::vector<std::string> some;
  size_t bytes = 0;
  for (size_t i = first; i < paths.size() && some.size() < kMostPastPaths && bytes < kPathBytes; ++i)
    bytes += 4 + some.emplace_back(paths[i]).size();
  return some;
}

Outcome<PastView> try_past(Shell& shell, PastQuery query) {
  query.chroot = chroot_of(shell);
  return shell.zk().call<PastView>([query = std::move(query)](Client& client, Callback<PastView> done) {
    client::ask_past(client, query, std::move(done));
  });
}

ExitCode ask_past(Shell& shell, PastQuery query, PastView& view) {
  const std::string path = query.paths.front();
  auto found = try_past(shell, std::move(query));
  if (found.err == ErrorCode::unimplemented) {
    return shell.fail(ExitCode::refused,
                      "This server knows no past: it is Apache ZooKeeper, or a Paddock that is too old");
  }
  if (!found) return shell.refuse(found.err, path);
  view = std::move(found.value);
  return refuse_reach(shell, view);
}

ExitCode point_of(Shell& shell, const Arguments& arguments, PastPoint& point) {
  if (arguments.has("-w"))
    return shell.wrong_usage("--at and -w exclude each other: the past does not change");
  const auto parsed = parse_when(arguments.text(kAtFlag.name), clock_ms());
  if (!parsed) return shell.wrong_usage("--at: " + parsed.fault().message);
  point = *parsed;
  return ExitCode::ok;
}

ExitCode node_at(Shell& shell, const PastPoint& point, const std::string& path, NodeData& node) {
  PastView view;
  PastQuery query;
  query.at = point;
  query.paths = {path};
  if (const ExitCode code = ask_past(shell, std::move(query), view); code != ExitCode::ok) return code;
  if (view.nodes.empty()) return shell.refuse(ErrorCode::marshalling_error, path);
  NodeVersion& version = view.nodes.front();
  if (version.presence == Presence::absent) return shell.refuse(ErrorCode::no_node, path);
  if (version.presence == Presence::hidden) return shell.refuse(ErrorCode::no_auth, path);
  node = {version.data.value_or(""), !version.data, version.stat};
  return ExitCode::ok;
}

ExitCode children_at(Shell& shell, const PastPoint& point, const std::string& path, Children& children) {
  PastQuery query;
  query.task = PastTask::children;
  query.at = point;
  query.paths = {path};
  PastView view;
  do {
    if (const ExitCode code = ask_past(shell, query, view); code != ExitCode::ok) return code;
    if (view.nodes.empty()) return shell.refuse(ErrorCode::marshalling_error, path);
    const NodeVersion& version = view.nodes.front();
    if (version.presence == Presence::absent) return shell.refuse(ErrorCode::no_node, path);
    if (version.presence == Presence::hidden) return shell.refuse(ErrorCode::no_auth, path);
    children.stat = version.stat;
    children.names.insert(children.names.end(), view.names.begin(), view.names.end());
    if (!view.names.empty()) query.after = view.names.back();
    query.at = {view.zxid, 0};
  } while (view.more && !interrupt::requested());
  return interrupt::requested() ? shell.interrupted() : ExitCode::ok;
}

ExitCode tree_at(Shell& shell, const PastPoint& point, const std::string& root, PastTree& tree) {
  PastView view;
  PastQuery query;
  query.at = point;
  query.paths = {root};
  if (const ExitCode code = ask_past(shell, std::move(query), view); code != ExitCode::ok) return code;
  tree.zxid = view.zxid;
  const PastPoint fixed{tree.zxid, 0};
  std::vector<std::string> level = {root};
  while (!level.empty()) {
    const size_t known = tree.nodes.size();
    if (const ExitCode code = read_level(shell, fixed, level, tree.nodes); code != ExitCode::ok) return code;
    std::vector<std::string> parents;
    for (size_t i = known; i < tree.nodes.size(); ++i) {
      const auto& [path, node] = tree.nodes[i];
      if (node.presence == Presence::present && node.stat.num_children > 0) parents.push_back(path);
    }
    level.clear();
    if (const ExitCode code = list_level(shell, fixed, parents, level); code != ExitCode::ok) return code;
  }
  std::sort(tree.nodes.begin(), tree.nodes.end(),
            [](const PastFound& a, const PastFound& b) { return tree_less(a.path, b.path); });
  return ExitCode::ok;
}

}  // namespace paddock::client::shell
