#include "client/shell/backups/backup_subtree.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "client/shell/backups/backup_choice.h"
#include "client/shell/backups/flags.h"
#include "client/shell/input/interrupt.h"
#include "client/shell/trees/subtree.h"
#include "client/shell/trees/subtree_restore.h"
#include "client/shell/trees/zk_past.h"
#include "client/tree/snapshot.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

struct BackupSubtree {
  std::string name;  // of the backup
  int64_t zxid = 0;
  tree::PackedNodes nodes;  // in tree order, with the paths that they have in the backup
};

// `arguments` select the backup with --from and --at.
ExitCode read_backup_subtree(Shell& shell, const Arguments& arguments, const std::string& root,
                             BackupSubtree& subtree) {
  const std::string directory = arguments.text(kFromFlag.name);
  if (is_from_file(arguments))
    return shell.wrong_usage(directory + " is a file; name the directory that 'paddock backup' wrote to");
  const BackupFolder folder(directory);
  BackupChoice choice(shell, folder);
  tree::SnapshotReader reader([&](tree::Node&& node) {
    if (is_at_or_below(node.path, root)) subtree.nodes.add(node);
  });
  ExitCode code = choice.choose(arguments);
  if (code == ExitCode::ok) code = choice.read([&](std::string_view block) { return reader.add(block); });
  if (code != ExitCode::ok) return code;
  if (const Status complete = reader.finish(); !complete) return choice.refuse_damaged(complete.fault());
  const bool is_absent = subtree.nodes.size() == 0;
  if (reader.etcd_hash() != 0 && (is_absent || root == "/"))
    shell.complain("etcd's keys are not znodes; 'etcd restore --from DIR --prefix PREFIX' restores those");
  if (is_absent) {
    return shell.fail(
        ExitCode::refused,
        fmt::format("The backup has no node {}. Check the path, or choose another of the backups "
                    "that 'backup --list' shows",
                    root));
  }
  subtree.nodes.sort();
  subtree.name = choice.name();
  subtree.zxid = choice.backup().zxid;
  return ExitCode::ok;
}

// A node may have given out sequence numbers between the backup and its deletion. Only the change history
// knows those, so without it the counters stay as in the backup.
void raise_counters_from_history(Shell& shell, int64_t zxid, tree::Nodes& nodes) {
  std::vector<std::string> paths;
  for (const tree::Node& node : nodes) paths.push_back(node.path);
  PastQuery query;
  query.at.zxid = zxid;
  for (size_t first = 0, most = kMostPastPaths; first < paths.size() && !interrupt::requested();) {
    query.paths = paths_at_once(paths, first, most);
    const Outcome<PastView> view = try_past(shell, query);
    // Apache ZooKeeper closes the connection, which may fail one more request.
    if (view.err == ErrorCode::unimplemented) shell.zk().exists("/");
    if (view.value.reach == PastReach::too_old && view.value.oldest_zxid > query.at.zxid) {
      query.at.zxid = view.value.oldest_zxid;
      continue;
    }
    if (view.value.nodes.empty() || view.value.nodes.size() > query.paths.size()) return;
    for (const NodeVersion& version : view.value.nodes) {
      int64_t& counter = nodes[first++].counter;
      counter = std::max<int64_t>(counter, version.creations);
    }
    most = 2 * view.value.nodes.size();  // large values leave room for few nodes in a response
  }
}

ExitCode check_subtree_arguments(Shell& shell, const Arguments& arguments) {
  if (arguments.text(kSubtreeFlag.name).empty())
    return shell.wrong_usage("restore: --subtree is empty; name the path to restore");
  if (arguments.count() > 0) return shell.wrong_usage("restore: --subtree takes no further PATH");
  for (const FlagSpec& flag : {kBumpRevisionFlag, kDataDirFlag, kLogDirFlag, kSkipHashCheckFlag}) {
    if (arguments.has(flag.name))
      return shell.wrong_usage(fmt::format("restore: --subtree and {} exclude each other", flag.name));
  }
  // It would be ignored, and the nodes might go to another ensemble than the user has named.
  if (arguments.has(kAdminFlag.name) && !shell.options().servers_given)
    return shell.wrong_usage(
        "restore: --subtree writes through the client port; name that with -s, not with --admin");
  return shell.check_path(arguments.text(kSubtreeFlag.name), PathUse::change);
}

}  // namespace

tree::Source backup_source(Shell& shell, const Place& place) {
  return [&shell, place](const tree::Take& take) {
    if (std::error_code error; !std::filesystem::exists(place.backups, error) && !error)
      return tree::failure(place.backups + " does not exist. Write backup:DIR:/PATH with a local directory");
    Arguments choice;
    choice.add(kFromFlag.name, place.backups);
    if (!place.when.empty()) choice.add(kAtFlag.name, place.when);
    BackupSubtree subtree;
    if (tree::Error error = reported(read_backup_subtree(shell, choice, place.path, subtree))) return error;
    size_t omitted = 0;
    tree::Error error = subtree.nodes.drain([&](tree::Node&& node) {
      if (interrupt::requested()) return reported(shell.interrupted());
      if (!tree::is_part_of_tree("", place.path, node) && node.path != place.path) {
        node.state = tree::State::omitted;
        ++omitted;
      }
      node.path = tree::path_below(place.path, node.path);
      return take(std::move(node));
    });
    if (omitted > 0) shell.complain(fmt::format("{} ephemeral or system nodes are left out", omitted));
    return error;
  };
}

ExitCode restore_subtree_from_backup(Shell& shell, const Arguments& arguments) {
  if (const ExitCode code = check_subtree_arguments(shell, arguments); code != ExitCode::ok) return code;
  SubtreeRestore restore{.root = shell.resolve(arguments.text(kSubtreeFlag.name)), .is_from_history = false};
  const std::string chroot = chroot_of(shell);
  const std::string stored_root = restore.root == "/" && !chroot.empty() ? chroot : chroot + restore.root;
  BackupSubtree subtree;
  ExitCode code = check_restorable(shell, restore.root);
  if (code == ExitCode::ok) code = read_backup_subtree(shell, arguments, stored_root, subtree);
  if (code == ExitCode::ok) code = shell.ensure_session();
  if (code == ExitCode::ok) code = shell.log_in(arguments);
  if (code != ExitCode::ok) return code;
  // The plan also needs the ephemeral nodes, by which it recognizes Consul's records.
  subtree.nodes.drain([&](tree::Node&& node) {
    node.path = tree::path_in(restore.root, tree::path_below(stored_root, node.path));
    restore.wanted.push_back(std::move(node));
    return tree::Error();
  });
  raise_counters_from_history(shell, subtree.zxid, restore.wanted);
  if (interrupt::requested()) return shell.interrupted();
  restore.at = subtree.name;
  return restore_subtree(shell, arguments, restore);
}

}  // namespace paddock::client::shell
