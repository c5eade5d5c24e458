// diff: how two trees differ.
#include <utility>

#include "client/shell/shell.h"
#include "client/shell/trees/endpoint.h"
#include "client/shell/trees/subtree.h"
#include "client/shell/trees/tree_comparison.h"
#include "client/shell/trees/zk_past.h"

namespace paddock::client::shell {
namespace {

constexpr FlagSpec kVersionsFlag{"--versions", "", "also compare the versions and sequence counters"};

Result<Place> place_of(Shell& shell, const std::string& text) {
  return Place::parse(text, shell.here());
}

ExitCode read_tree(Shell& shell, const Arguments& arguments, const Place& place, const TakeNode& take) {
  Endpoint end(shell, place);
  if (const ExitCode code = end.open(); code != ExitCode::ok) return code;
  if (arguments.has(kVersionsFlag.name) && place.kind != Place::Kind::snapshot) {
    if (place.kind == Place::Kind::json || place.kind == Place::Kind::directory)
      return shell.wrong_usage("diff: --versions needs two servers, because files have no versions");
    if (const ExitCode code = end.probe_counters(); code != ExitCode::ok) return code;
  }
  return end.source(true, arguments.has("-a"))->read(take);
}

// As the source of a present tree has it: without ephemeral nodes, and the server's own.
ExitCode read_past(Shell& shell, const Arguments& arguments, const Place& place, const TakeNode& take) {
  if (place.kind != Place::Kind::here) return shell.wrong_usage("--at: LEFT must be a node of this server");
  PastPoint point;
  PastTree tree;
  if (const ExitCode code = point_of(shell, arguments, point); code != ExitCode::ok) return code;
  if (const ExitCode code = tree_at(shell, point, place.path, tree); code != ExitCode::ok) return code;
  if (tree.nodes.empty()) return shell.refuse(ErrorCode::no_node, place.path);
  for (PastFound& found : tree.nodes) {
    if (found.node.purged) return shell.fail(ExitCode::refused, "That value was purged from the history: " + found.path);
    if (found.node.presence == Presence::hidden) return shell.refuse(ErrorCode::no_auth, found.path);
    if (!is_part_of_tree(place.path, found.path, found.node.stat)) continue;
    const std::string below = found.path.substr(place.path == "/" ? 0 : place.path.size());
    const Stat& stat = found.node.stat;
    const ExitCode code =
        take({below == "/" ? "" : below, found.node.data.value_or(""), !found.node.data,
              arguments.has("-a") ? found.node.acl : std::vector<OwnedAcl>(),
              NodeVersions{stat.version, stat.aversion, sequence_counter(stat, CounterRule::zookeeper)}});
    if (code != ExitCode::ok) return code;
  }
  return ExitCode::ok;
}

void show(Shell& shell, const Difference& difference) {
  const std::string path = difference.path.empty() ? "/" : difference.path;
  const auto [mark, colour, word] =
      difference.kind == Difference::Kind::only_left    ? std::tuple("--", "red", "left")
      : difference.kind == Difference::Kind::only_right ? std::tuple("++", "green", "right")
                                                        : std::tuple("+-", "yellow", "both");
  std::string text = fmt::format("{} {}", mark, path);
  Json row = {{"in", word}, {"path", path}};
  const auto add = [&](const char* name, int64_t left, int64_t right) {
    if (left == right) return;
    text += fmt::format(" ({}: {} and {})", name, left, right);
    row[name] = {left, right};
  };
  if (difference.versions) {
    const auto& [left, right] = *difference.versions;
    add("version", left.version, right.version);
    add("aversion", left.acl_version, right.acl_version);
    add("counter", left.counter, right.counter);
  }
  shell.out().row(text, row, {colour});
}

ExitCode diff(Shell& shell, const Arguments& arguments) {
  if (const ExitCode code = check_places(shell, arguments, PathUse::read); code != ExitCode::ok) return code;
  const auto left = place_of(shell, arguments.at(0));
  if (!left) return shell.wrong_usage(left.fault().message);
  const bool is_past = arguments.has(kAtFlag.name);
  if (arguments.count() < 2 && !is_past)
    return shell.wrong_usage("diff: RIGHT can be omitted only with --at");
  const auto right = place_of(shell, arguments.at(arguments.count() - 1));
  if (!right) return shell.wrong_usage(right.fault().message);
  const bool has_versions = arguments.has(kVersionsFlag.name);
  TreeComparison comparison;
  const auto take_left = [&](TreeNode node) {
    if (!has_versions) node.versions.reset();
    comparison.add_left(std::move(node));
    return ExitCode::ok;
  };
  const auto take_right = [&](const TreeNode& node) {
    comparison.add_right(node);
    return ExitCode::ok;
  };
  const ExitCode read =
      is_past ? read_past(shell, arguments, *left, take_left) : read_tree(shell, arguments, *left, take_left);
  if (read != ExitCode::ok) return read;
  if (const ExitCode code = read_tree(shell, arguments, *right, take_right); code != ExitCode::ok)
    return code;
  const std::vector<Difference> differences = comparison.finish();
  for (const Difference& difference : differences) show(shell, difference);
  return differences.empty() ? ExitCode::ok : ExitCode::refused;
}

}  // namespace

Family comparing_commands() {
  return {"Compare",
          {{
              .name = "diff",
              .parameters = "LEFT [RIGHT]",
              .summary = "compare two subtrees, named as for cp (-- only left, ++ only right, +- different)",
              .flags = {{"-a", "", "also compare the ACLs"},
                        kVersionsFlag,
                        {kAtFlag.name, kAtFlag.value,
                         "read LEFT at this time or zxid; RIGHT defaults to its current state"}},
              .examples = {"diff /app zk://10.0.0.1:2181/app", "diff json:app.json /app",
                           "diff snapshot:diverged-100000007.snapshot /",
                           "diff --at \"1 hour ago\" /app"},
              .least = 1,
              .most = 2,
              .paths = 2,
              .run = diff,
              .places = true,
              .only_reads = true,
          }}};
}

}  // namespace paddock::client::shell
