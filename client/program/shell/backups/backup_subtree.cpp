#include "client/program/shell/backups/backup_subtree.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "client/program/shell/backups/backup_choice.h"
#include "client/program/shell/backups/flags.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/trees/endpoint.h"
#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/subtree_restore.h"
#include "client/program/shell/trees/zk_past.h"
#include "client/tree/snapshot.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr size_t kCounterBatchBytes = 4 << 20;

// One subtree of the backup that --from and --at select.
class BackupSubtree {
 public:
  BackupSubtree(Shell& shell, const Arguments& arguments)
      : shell_(shell), arguments_(arguments), folder_(arguments.text(kFromFlag.name)) {}

  ExitCode choose() {
    if (!is_from_file(arguments_)) return choice_.choose(arguments_);
    return shell_.wrong_usage(arguments_.text(kFromFlag.name) +
                              " is a file; name the directory that 'paddock backup' wrote to");
  }
  const BackupChoice& choice() const { return choice_; }
  bool is_isolated() const { return folder_.is_isolated(); }

  // After read(), for a path at or above its root.
  const std::vector<OwnedAcl>& acl_of(std::string_view path) { return ancestor_acls_[std::string(path)]; }

  // Delivers each parent before its children, with the paths that they have in the backup. Only success
  // shows that the whole backup is intact.
  ExitCode read(const std::string& root, const std::function<void(tree::Node&&)>& take) {
    bool is_absent = true;
    tree::SnapshotReader reader([&](tree::Node&& node) {
      if (is_at_or_below(root, node.path)) ancestor_acls_[node.path] = node.acl;
      if (!is_at_or_below(node.path, root)) return;
      is_absent = false;
      take(std::move(node));
    });
    const ExitCode code = choice_.read([&](std::string_view block) { return reader.add(block); });
    if (code != ExitCode::ok) return code;
    if (const Status complete = reader.finish(); !complete) return choice_.refuse_damaged(complete.fault());
    if (reader.etcd_hash() != 0 && (is_absent || root == "/"))
      shell_.complain("etcd's keys are not znodes; 'etcd restore --from DIR --prefix PREFIX' restores those");
    if (!is_absent) return ExitCode::ok;
    return shell_.fail(
        ExitCode::refused,
        fmt::format("The backup has no node {}. Check the path, or choose another of the backups "
                    "that 'backup --list' shows",
                    root));
  }

 private:
  Shell& shell_;
  const Arguments& arguments_;
  const BackupFolder folder_;
  BackupChoice choice_{shell_, folder_};
  std::map<std::string, std::vector<OwnedAcl>> ancestor_acls_;
};

// A node may have given out sequence numbers between the backup and its deletion. Only the change history
// knows those, so without it the counters stay as in the backup.
class CounterRaiser {
 public:
  // `zxid` is the backup's. `take` gets the nodes in their order, and must outlive it.
  CounterRaiser(Shell& shell, bool has_history, int64_t zxid, const std::function<void(tree::Node&&)>& take)
      : shell_(shell), take_(take), zxid_(zxid), has_history_(has_history) {}

  void add(tree::Node&& node) {
    bytes_ += node.bytes().size();
    nodes_.push_back(std::move(node));
    if (nodes_.size() >= tree::kBatchNodes || bytes_ >= kCounterBatchBytes) flush();
  }

  // Returns the first error so far.
  tree::Error flush() {
    if (has_history_ && !error_) raise();
    for (tree::Node& node : nodes_) take_(std::move(node));
    nodes_.clear();
    bytes_ = 0;
    return error_;
  }

 private:
  void raise() {
    std::vector<std::string> paths;
    paths.reserve(nodes_.size());
    for (const tree::Node& node : nodes_) paths.push_back(node.path);
    for (size_t first = 0, most = kMostPastPaths; first < paths.size();) {
      PastQuery query;
      query.at.zxid = zxid_;
      query.paths = paths_at_once(paths, first, most);
      const Outcome<PastView> view = try_past(shell_, query);
      if (!view) {
        error_ = tree::Failure{view.err, paths[first]};
        return;
      }
      if (view.value.reach == PastReach::too_old && view.value.oldest_zxid > zxid_) {
        zxid_ = view.value.oldest_zxid;
        continue;
      }
      has_history_ = !view.value.nodes.empty() && view.value.nodes.size() <= query.paths.size();
      if (!has_history_) return;
      for (const NodeVersion& version : view.value.nodes) {
        tree::Node& node = nodes_[first++];
        node.counter = std::max<int64_t>(node.counter, version.creations);
        node.later_changes = version.later_changes;
      }
      most = 2 * view.value.nodes.size();  // large values leave room for few nodes in a response
    }
  }

  Shell& shell_;
  const std::function<void(tree::Node&&)>& take_;
  int64_t zxid_;
  bool has_history_;
  std::vector<tree::Node> nodes_;
  size_t bytes_ = 0;
  tree::Error error_;
};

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
    BackupSubtree subtree(shell, choice);
    tree::PackedNodes nodes;
    ExitCode code = subtree.choose();
    if (code == ExitCode::ok) code = subtree.read(place.path, [&](tree::Node&& node) { nodes.add(node); });
    if (code != ExitCode::ok) return reported(code);
    nodes.sort();
    size_t omitted = 0;
    tree::Error error = nodes.drain([&](tree::Node&& node) {
      if (interrupt::requested()) return reported(shell.interrupted());
      if (!tree::is_part_of_tree("", place.path, node) && node.path != place.path) {
        node.state = tree::State::omitted;
        ++omitted;
      }
      if (const std::string_view top = tree::top_level_of(place.path);
          node.path == place.path && top != node.path)
        node.guard = subtree.acl_of(top);
      node.path = tree::path_below(place.path, node.path);
      return take(std::move(node));
    });
    if (omitted > 0) shell.complain(fmt::format("{} ephemeral or system nodes are left out", omitted));
    return error;
  };
}

ExitCode refuse_without_isolation(Shell& shell) {
  return shell.fail(
      ExitCode::refused,
      fmt::format(
          "These backups come from servers with isolation, and this server reports none, so more clients "
          "could read the nodes. Nothing was changed. Set paddock.isolation=true, or add {}",
          kAddReadersFlag.name));
}

ExitCode restore_subtree_from_backup(Shell& shell, const Arguments& arguments) {
  if (const ExitCode code = check_subtree_arguments(shell, arguments); code != ExitCode::ok) return code;
  SubtreeRestore restore{.root = shell.resolve(arguments.text(kSubtreeFlag.name)), .is_from_history = false};
  const std::string chroot = chroot_of(shell);
  const std::string stored_root = restore.root == "/" && !chroot.empty() ? chroot : chroot + restore.root;
  BackupSubtree subtree(shell, arguments);
  ExitCode code = check_restorable(shell, restore.root);
  if (code == ExitCode::ok) code = subtree.choose();
  if (code == ExitCode::ok) code = shell.ensure_session();
  if (code == ExitCode::ok) code = shell.log_in(arguments);
  if (code != ExitCode::ok) return code;
  restore.at = subtree.choice().name();
  restore.zxid = subtree.choice().backup().zxid;
  restore.parent_acl = [&] { return subtree.acl_of(parent_path(stored_root)); };
  restore.gate_acl = [&] { return subtree.acl_of(tree::top_level_of(stored_root)); };
  restore.read_wanted = [&](bool has_history, const std::function<void(tree::Node &&)>& take) {
    CounterRaiser raiser(shell, has_history, subtree.choice().backup().zxid, take);
    // The plan also needs the ephemeral nodes, by which it recognizes Consul's records.
    const ExitCode read = subtree.read(stored_root, [&](tree::Node&& node) {
      node.path = tree::path_in(restore.root, tree::path_below(stored_root, node.path));
      raiser.add(std::move(node));
    });
    if (read != ExitCode::ok) return read;
    // A restore of "/" covers all top-level nodes.
    const bool has_gate =
        stored_root == "/" || tree::is_protected(subtree.acl_of(tree::top_level_of(stored_root)));
    if (has_gate && subtree.is_isolated() && !arguments.has(kAddReadersFlag.name) &&
        !Endpoint(shell, {Place::Kind::here, "", "/"}).is_isolated().value_or(false))
      return refuse_without_isolation(shell);
    return report_error(shell, raiser.flush());
  };
  return restore_subtree(shell, arguments, restore);
}

}  // namespace paddock::client::shell
