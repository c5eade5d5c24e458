#include "client/program/shell/commands/undoing.h"

#include <utility>

#include "client/program/shell/backups/backup_restore.h"
#include "client/program/shell/backups/backup_subtree.h"
#include "client/program/shell/backups/flags.h"
#include "client/program/shell/ensemble/attendance.h"
#include "client/program/shell/history/deletion_point.h"
#include "client/program/shell/shell.h"
#include "client/program/shell/trees/etcd_paths.h"
#include "client/program/shell/trees/subtree_restore.h"
#include "client/program/shell/trees/zk_past.h"

namespace paddock::client::shell {
namespace {

ExitCode restore_at(Shell& shell, const Arguments& arguments) {
  const std::string& root = arguments.at(0);
  PastPoint point;
  if (const ExitCode code = shell.log_in(arguments); code != ExitCode::ok) return code;
  if (const ExitCode code = check_restorable(shell, root); code != ExitCode::ok) return code;
  const bool has_point = arguments.has(kAtFlag.name);
  const ExitCode found = has_point ? point_of(shell, arguments, point) : find_point_before_deletion(shell, root, point);
  if (found != ExitCode::ok) return found;
  if (const ExitCode code = check_history_covers(shell, root); code != ExitCode::ok) return code;
  PastQuery query;
  query.at = point;
  query.paths = {root};
  PastView then;
  if (const ExitCode code = ask_past(shell, std::move(query), then); code != ExitCode::ok) return code;
  const bool was_absent = then.nodes.empty() || then.nodes.front().presence == Presence::absent;
  if (was_absent || root == "/") note_history_lacks_etcd(shell, root);
  if (was_absent) return shell.refuse(ErrorCode::no_node, root);
  if (has_point) warn_if_within_deletion(shell, root, then.zxid);
  return restore_subtree(shell, arguments,
                         {.root = root,
                          .zxid = then.zxid,
                          .at = fmt::format("{:#x}", then.zxid),
                          .needs_persistent_root = !has_point});
}

ExitCode restore(Shell& shell, const Arguments& arguments) {
  if (arguments.has(kLockDelayFlag.name) && !arguments.has(kDataDirFlag.name))
    return shell.wrong_usage("restore: --lock-delay needs --data-dir");
  if (arguments.has(kFromFlag.name) && arguments.has(kSubtreeFlag.name))
    return restore_subtree_from_backup(shell, arguments);
  for (const FlagSpec& flag : {kIncludeHeldFlag, kRecreatedFlag}) {
    if (arguments.has(flag.name) && arguments.has(kFromFlag.name))
      return shell.wrong_usage(fmt::format(
          "restore: {} applies to a subtree, and --from restores the whole tree; add --subtree PATH", flag.name));
  }
  if (arguments.has(kFromFlag.name)) return restore_from_backup(shell, arguments);
  for (const FlagSpec& flag : {kSubtreeFlag, kZnodesOnlyFlag, kBumpRevisionFlag, kDataDirFlag, kLogDirFlag,
                               kSkipHashCheckFlag, kAllowUnsavedFlag}) {
    if (arguments.has(flag.name))
      return shell.wrong_usage(fmt::format("restore: {} needs --from", flag.name));
  }
  if (arguments.count() == 0 || (!arguments.has(kAtFlag.name) && !arguments.has("--missing"))) {
    return shell.wrong_usage(fmt::format(
        "restore: {} is missing. 'restore --at WHEN PATH' returns a subtree to a time or a zxid, "
        "'restore --missing PATH' undoes its deletion, and 'restore --from DIR' restores a backup",
        arguments.count() == 0 ? "PATH" : "--at"));
  }
  if (const ExitCode code = shell.ensure_session(); code != ExitCode::ok) return code;
  return restore_at(shell, arguments);
}

}  // namespace

Command restore_command() {
  return {
      .name = "restore",
      .parameters = "[PATH]",
      .summary =
          "undo changes to a subtree, or restore it or the whole tree from a backup; shows the plan first",
      .flags =
          {{kAtFlag.name, kAtFlag.value,
            "the point in time: \"10 min ago\", 14:30, \"2026-11-22 14:30\", a zxid, or a backup's name"},
           kFromFlag,
           kSubtreeFlag,
           kSkipHashCheckFlag,
           kZnodesOnlyFlag,
           kDataDirFlag,
           kLogDirFlag,
           kLockDelayFlag,
           kBumpRevisionFlag,
           {"--missing", "", "only create deleted nodes; without --at, undo the deletion of PATH"},
           kRecreatedFlag,
           kIncludeHeldFlag,
           kAddReadersFlag,
           kAllowUnsavedFlag,
           {"--all", "", "show every step, not only the first 20 of each kind"},
           {"--yes", "", "do not ask for confirmation"},
           kAdminFlag,
           kDigestFlag},
      .examples = {"restore --missing /app", "restore --at \"10 min ago\" /app", "restore --at 0x100004f2a --missing --yes /app",
                   "restore --from /backups/paddock", "restore --from /backups/paddock --subtree /app",
                   "restore --from /backups/paddock --data-dir /var/lib/paddock"},
      .least = 0,
      .most = 1,
      .needs_session = false,  // with --from, no server may be able to open one
      .run = restore,
      .details =
          "With --at and PATH, it returns a subtree to an earlier state. --missing without --at undoes a deletion, and\n"
          "exits with 2 if the moment of the deletion is ambiguous.\n\n"
          "With --from, it restores the whole tree, or only the znodes (--znodes-only), or one subtree (--subtree).\n"
          "With --from and --data-dir, it fills the empty data directory of a stopped server.\n\n"
          "--from also takes a file from 'etcdctl snapshot save'. The present data is then saved in FILE.pre-restore.",
      .is_offline_with = [](const Arguments& given) { return given.has(kDataDirFlag.name); },
      .destroys = [](const Arguments& given) { return !given.has("--missing") && !given.has("--dry-run"); },
  };
}

}  // namespace paddock::client::shell
