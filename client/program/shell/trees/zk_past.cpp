#include "client/program/shell/trees/zk_past.h"

#include <algorithm>
#include <chrono>
#include <unordered_map>
#include <utility>

#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/input/when.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/progress.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/trees/etcd_paths.h"
#include "client/program/shell/trees/subtree.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

// One request names paths of no more bytes: servers limit its size.
constexpr size_t kPathBytes = 512 << 10;
// The children in one answer take no more than this.
constexpr size_t kFamilyBytes = 3 << 20;
constexpr size_t kUsualNameBytes = 24;

std::string refusal_text(const PastView& view) {
  const PastDetails& details = view.details;
  constexpr std::string_view kTryAnother = "another server's history may have it (-s HOST:PORT)";
  const auto refusal = static_cast<PastRefusal>(details.refusal);
  if (refusal == PastRefusal::ambiguous) {
    std::string zxids;
    for (const int64_t zxid : details.candidates) zxids += (zxids.empty() ? "" : " or ") + hex_text(zxid);
    return "That time is ambiguous: the server's clock was set back and passed it twice. Give a zxid "
           "instead: " +
           zxids;
  }
  if (refusal == PastRefusal::rolled_back) {
    return fmt::format(
        "No transaction has zxid {}: it is mistyped, or a restore or a forced recovery has rolled it back",
        hex_text(view.zxid));
  }
  if (refusal == PastRefusal::gap && !details.gaps.empty()) {
    return fmt::format("The state at that point is unavailable on this server. {}; {}",
                       gap_text(details.gaps.items.front()), kTryAnother);
  }
  return fmt::format("The history of this server begins {}, after zxid {}{}; {}",
                     exact_time_text(view.oldest_ms), hex_text(view.oldest_zxid),
                     limit_text(static_cast<PastLimit>(details.limit)), kTryAnother);
}

ExitCode refuse_reach(Shell& shell, const PastView& view) {
  switch (view.reach) {
    case PastReach::reached:
      return ExitCode::ok;
    case PastReach::too_old: {
      const bool is_ambiguous = view.details.refusal == static_cast<int32_t>(PastRefusal::ambiguous);
      return shell.fail(is_ambiguous ? ExitCode::usage : ExitCode::refused, refusal_text(view));
    }
    case PastReach::ahead:
      return shell.fail(ExitCode::refused, "This server has not seen that zxid yet");
    case PastReach::not_kept:
      return shell.fail(ExitCode::refused, "This server keeps no history: paddock.history.hours is 0 there");
  }
  return ExitCode::refused;
}

ExitCode refuse_absent(Shell& shell, const std::string& path) {
  note_history_lacks_etcd(shell, path);
  return shell.refuse(ErrorCode::no_node, path);
}

void take_version(tree::Node& node, NodeVersion& version) {
  if (version.presence == Presence::absent) node.state = tree::State::absent;
  if (version.presence == Presence::hidden)
    node.state = version.purged ? tree::State::purged : tree::State::hidden;
  node.has_stat = node.has_type = version.presence == Presence::present || version.purged;
  node.is_masked = !version.acl_is_whole && std::ranges::count(version.acl, "digest", &OwnedAcl::scheme) > 0;
  node.data = std::move(version.data);
  node.acl.swap(version.acl);
  node.stat = version.stat;
  node.type = version.owner;
  node.counter = version.creations;
  node.later_changes = version.later_changes;
}

ExitCode read_past_nodes(Shell& shell, const PastPoint& point, std::vector<tree::Visit>& batch,
                         Progress& progress, const std::function<void(tree::Node&)>& on_read = nullptr) {
  std::vector<std::string> paths;
  paths.reserve(batch.size());
  for (const tree::Visit& visit : batch) paths.push_back(visit.node.path);
  // The server looks up every path of a request, but large values let it answer only a few.
  size_t most = kMostPastPaths;
  for (size_t first = 0; first < paths.size();) {
    PastQuery query;
    query.at = point;
    query.paths = paths_at_once(paths, first, most);
    const size_t asked = query.paths.size();
    PastView view;
    if (const ExitCode code = ask_past(shell, std::move(query), view); code != ExitCode::ok) return code;
    if (view.nodes.empty() || view.nodes.size() > asked)
      return shell.refuse(ErrorCode::marshalling_error, paths[first]);
    most = view.nodes.size() < asked ? view.nodes.size() : most + most / 2 + 1;
    for (NodeVersion& version : view.nodes) {
      tree::Node& node = batch[first++].node;
      take_version(node, version);
      if (on_read && node.state != tree::State::absent) on_read(node);
    }
    progress.add(view.nodes.size());
    if (interrupt::requested()) return shell.interrupted();
  }
  return ExitCode::ok;
}

// Lists many parents in each request.
ExitCode list_past_children(Shell& shell, const PastPoint& point, std::vector<tree::Visit>& batch) {
  std::vector<std::string> parents;
  std::vector<size_t> bytes;  // estimated size of the children's paths
  std::unordered_map<std::string_view, std::vector<std::string>*> lists;
  for (auto& [node, children, levels] : batch) {
    if (levels == 0 || !node.has_stat || node.stat.num_children <= 0) continue;
    parents.push_back(node.path);
    bytes.push_back(static_cast<size_t>(node.stat.num_children) * (node.path.size() + kUsualNameBytes));
    lists[node.path] = &children;
  }
  for (size_t first = 0; first < parents.size();) {
    if (interrupt::requested()) return shell.interrupted();
    size_t count = 0;
    for (size_t sum = 0; first + count < parents.size() && (sum += bytes[first + count]) <= kFamilyBytes;)
      ++count;
    if (count > 0) {
      PastQuery query;
      query.task = PastTask::families;
      query.at = point;
      query.paths = paths_at_once(parents, first, count);
      const Outcome<PastView> view = try_past(shell, std::move(query));
      for (const std::string& path : view.value.names) {
        const auto list = path.starts_with('/') ? lists.find(parent_path(path)) : lists.end();
        if (list == lists.end()) return shell.refuse(ErrorCode::marshalling_error, parents[first]);
        list->second->emplace_back(last_component(path));
      }
      first += view.value.nodes.size();
      if (!view.value.nodes.empty()) continue;
    }
    // This request has pages for many children, and reports why it fails.
    Children children;
    if (const ExitCode code = children_at(shell, point, parents[first], children); code != ExitCode::ok)
      return code;
    *lists[parents[first++]] = std::move(children.names);
  }
  return ExitCode::ok;
}

}  // namespace

std::string chroot_of(const Shell& shell) {
  const auto servers = parse_connect_string(shell.options().servers);
  return servers ? servers->chroot : std::string();
}

std::string gap_text(const PastGap& gap) {
  return fmt::format("The history of this server has a gap from {} (zxid {}) to {} (zxid {})",
                     exact_time_text(gap.after_ms), hex_text(gap.after_zxid), exact_time_text(gap.until_ms),
                     hex_text(gap.until_zxid));
}

std::string_view limit_text(PastLimit limit) {
  if (limit == PastLimit::age) return " (limited by age: paddock.history.hours)";
  if (limit == PastLimit::size) return " (limited by size: paddock.history.maxBytes)";
  return limit == PastLimit::disk ? " (limited by the free disk space)" : "";
}

int64_t clock_ms() {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count();
}

std::vector<std::string> paths_at_once(const std::vector<std::string>& paths, size_t first, size_t most) {
  std::vector<std::string> some;
  size_t bytes = 0;
  for (size_t i = first;
       i < paths.size() && some.size() < std::min(most, kMostPastPaths) && bytes < kPathBytes; ++i)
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
  auto found = try_past(shell, query);
  // This server may lag behind the one that the zxid comes from.
  if (found && found.value.reach == PastReach::ahead) {
    static_cast<void>(shell.zk().call<Nothing>(
        [](Client& client, Callback<Nothing> done) { client.sync("/", std::move(done)); }));
    found = try_past(shell, std::move(query));
  }
  if (found.err == ErrorCode::unimplemented) {
    return shell.fail(
        ExitCode::refused,
        "This server has no change history: it is Apache ZooKeeper, or a Paddock that is too old");
  }
  if (found.err == ErrorCode::data_inconsistency) {
    return shell.fail(
        ExitCode::refused,
        "A file of this server's history is corrupted. The server is repairing it: try again, or "
        "ask another server (-s HOST:PORT)");
  }
  if (found.err == ErrorCode::no_auth)
    return shell.refuse(found.err, path, shell.isolation_advice().for_history(shell, path));
  if (!found) return shell.refuse(found.err, path);
  view = std::move(found.value);
  return refuse_reach(shell, view);
}

ExitCode locate(Shell& shell, const PastPoint& point, PastView& view) {
  PastQuery query;
  query.task = PastTask::locate;
  query.at = point;
  query.paths = {"/"};
  return ask_past(shell, std::move(query), view);
}

ExitCode point_of(Shell& shell, const Arguments& arguments, PastPoint& point) {
  if (arguments.has("-w")) return shell.wrong_usage("--at and -w exclude each other");
  const auto parsed = parse_when(arguments.text(kAtFlag.name), clock_ms());
  if (!parsed) return shell.wrong_usage("--at: " + parsed.fault().message);
  point = *parsed;
  return ExitCode::ok;
}

ExitCode node_at(Shell& shell, const PastPoint& point, const std::string& path, NodeData& node) {
  if (const ExitCode code = check_history_covers(shell, path); code != ExitCode::ok) return code;
  PastView view;
  PastQuery query;
  query.at = point;
  query.paths = {path};
  if (const ExitCode code = ask_past(shell, std::move(query), view); code != ExitCode::ok) return code;
  if (view.nodes.empty()) return shell.refuse(ErrorCode::marshalling_error, path);
  NodeVersion& version = view.nodes.front();
  if (version.presence == Presence::absent) return refuse_absent(shell, path);
  if (version.purged) return shell.fail(ExitCode::refused, "That value was purged from the history: " + path);
  if (version.presence == Presence::hidden) return shell.refuse(ErrorCode::no_auth, path);
  node = {version.data.value_or(""), !version.data, version.stat};
  return ExitCode::ok;
}

ExitCode children_at(Shell& shell, const PastPoint& point, const std::string& path, Children& children) {
  if (const ExitCode code = check_history_covers(shell, path); code != ExitCode::ok) return code;
  PastQuery query;
  query.task = PastTask::children;
  query.at = point;
  query.paths = {path};
  PastView view;
  do {
    if (const ExitCode code = ask_past(shell, query, view); code != ExitCode::ok) return code;
    if (view.nodes.empty()) return shell.refuse(ErrorCode::marshalling_error, path);
    const NodeVersion& version = view.nodes.front();
    if (version.presence == Presence::absent) return refuse_absent(shell, path);
    if (version.presence == Presence::hidden && !version.purged)
      return shell.refuse(ErrorCode::no_auth, path);
    children.stat = version.stat;
    children.names.insert(children.names.end(), view.names.begin(), view.names.end());
    if (!view.names.empty()) query.after = view.names.back();
    query.at = {view.zxid, 0};
  } while (view.more && !interrupt::requested());
  return interrupt::requested() ? shell.interrupted() : ExitCode::ok;
}

ExitCode nodes_at(Shell& shell, const PastPoint& point, const std::vector<std::string>& paths,
                  tree::Nodes& found) {
  Progress progress("read", paths.size());
  const tree::Reader read = [&](auto& batch) {
    return reported(read_past_nodes(shell, point, batch, progress));
  };
  return report_error(shell, tree::walk(paths, read, tree::append_to(found)));
}

ExitCode stream_tree_at(Shell& shell, int64_t zxid, const std::string& root,
                        const std::function<void(tree::Node&&)>& take) {
  Progress progress("read", 0);
  const auto deliver = [&](tree::Node& node) {
    take(std::exchange(node, {.path = node.path, .stat = node.stat, .has_stat = node.has_stat}));
  };
  const tree::Reader read = [&](std::vector<tree::Visit>& batch) {
    const ExitCode code = read_past_nodes(shell, {zxid, 0}, batch, progress, deliver);
    return reported(code == ExitCode::ok ? list_past_children(shell, {zxid, 0}, batch) : code);
  };
  return report_error(shell, tree::walk({root}, read, [](tree::Node&&) { return tree::Error(); }));
}

ExitCode tree_at(Shell& shell, const PastPoint& point, const std::string& root, PastTree& tree,
                 const tree::WalkLimits& limits) {
  if (const ExitCode code = check_history_covers(shell, root); code != ExitCode::ok) return code;
  PastView view;
  PastQuery query;
  query.at = point;
  query.paths = {root};
  if (const ExitCode code = ask_past(shell, std::move(query), view); code != ExitCode::ok) return code;
  tree.zxid = view.zxid;
  const PastPoint fixed{tree.zxid, 0};
  Progress progress("read", 0);
  const tree::Reader read = [&](std::vector<tree::Visit>& batch) {
    const ExitCode code = read_past_nodes(shell, fixed, batch, progress);
    return reported(code == ExitCode::ok ? list_past_children(shell, fixed, batch) : code);
  };
  if (const auto error = tree::walk({root}, read, tree::append_to(tree.nodes), limits))
    return report_error(shell, error);
  const bool is_past = point.zxid != 0 || point.ms != 0;
  if (is_past && (root == "/" || tree.nodes.empty())) note_history_lacks_etcd(shell, root);
  return ExitCode::ok;
}

}  // namespace paddock::client::shell
