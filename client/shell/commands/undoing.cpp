#include "client/shell/commands/undoing.h"

#include <algorithm>
#include <utility>

#include "client/shell/backups/backup_restore.h"
#include "client/shell/backups/flags.h"
#include "client/shell/commands/consent.h"
#include "client/shell/ensemble/attendance.h"
#include "client/shell/shell.h"
#include "client/shell/trees/sequence_counter.h"
#include "client/shell/trees/undo_plan.h"
#include "client/shell/trees/undo_run.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr size_t kStepsShown = 20;  // of each kind
// So few are made up for without asking whether the node ever had sequential children.
constexpr int64_t kFewCreations = 1000;

class Restore {
 public:
  Restore(Shell& shell, const Arguments& arguments)
      : shell_(shell), arguments_(arguments), root_(arguments.at(0)) {}

  ExitCode run() {
    if (const ExitCode code = shell_.log_in(arguments_); code != ExitCode::ok) return code;
    if (const ExitCode code = look(); code != ExitCode::ok) return code;
    show_plan();
    if (plan_.steps.empty() && plan_.counters.empty()) {
      Json result = {{"created", 0}, {"changed", 0}, {"deleted", 0}};
      if (const size_t held = plan_.count(UndoSkip::Reason::held); held > 0) result["held"] = held;
      shell_.out().show("Nothing has to be done", result);
      return ExitCode::ok;
    }
    if (!is_agreed(shell_, arguments_)) return shell_.fail(ExitCode::refused, "Nothing was changed");
    return run_undo(shell_, plan_, then_.zxid);
  }

 private:
  ExitCode look() {
    const auto servers = parse_connect_string(shell_.options().servers);
    const std::string chroot = servers ? servers->chroot : "";
    if (is_at_or_below(chroot.empty() ? root_ : chroot, "/zookeeper"))
      return shell_.wrong_usage("restore: /zookeeper belongs to the servers and cannot be restored");
    PastPoint point;
    if (const ExitCode code = point_of(shell_, arguments_, point); code != ExitCode::ok) return code;
    if (const ExitCode code = tree_at(shell_, point, root_, then_); code != ExitCode::ok) return code;
    if (then_.nodes.empty()) return shell_.refuse(ErrorCode::no_node, root_);
    if (const ExitCode code = tree_at(shell_, {}, root_, now_); code != ExitCode::ok) return code;
    if (now_.nodes.empty()) {
      if (const ExitCode code = require_parent(); code != ExitCode::ok) return code;
    }
    plan_ = plan_undo(
        then_, now_, root_,
        {arguments_.has("--missing"), !chroot.empty(), clock_ms(), arguments_.has(kIncludeHeldFlag.name)});
    return drop_idle_counters();
  }

  ExitCode require_parent() {
    PastQuery query;
    query.paths = {std::string(parent_path(root_))};
    PastView view;
    if (const ExitCode code = ask_past(shell_, query, view); code != ExitCode::ok) return code;
    if (view.nodes.empty() || view.nodes.front().presence != Presence::absent) return ExitCode::ok;
    shell_.complain(fmt::format("The parent of {} is also missing: restore it, or create it first", root_));
    return shell_.refuse(ErrorCode::no_node, query.paths.front());
  }

  // Numbers matter only where there were sequential nodes.
  ExitCode drop_idle_counters() {
    std::vector<UndoCounter> used;
    for (UndoCounter& counter : plan_.counters) {
      bool is_used = counter.missing <= kFewCreations;
      if (!is_used) {
        if (const ExitCode code = had_sequence(counter.path, is_used); code != ExitCode::ok) return code;
      }
      if (is_used) used.push_back(std::move(counter));
    }
    plan_.counters = std::move(used);
    return ExitCode::ok;
  }

  ExitCode had_sequence(const std::string& path, bool& found) {
    PastQuery query;
    query.task = PastTask::names;
    query.paths = {path};
    PastView view;
    do {
      if (const ExitCode code = ask_past(shell_, query, view); code != ExitCode::ok) return code;
      found = std::any_of(view.names.begin(), view.names.end(), has_sequence_suffix);
      if (!view.names.empty()) query.after = view.names.back();
    } while (view.more && !found);
    return ExitCode::ok;
  }

  void show_plan() {
    using Kind = UndoStep::Kind;
    for (const Kind kind : {Kind::create, Kind::change, Kind::replace, Kind::remove}) {
      size_t shown = 0;
      for (const UndoStep& step : plan_.steps) {
        if (step.kind != kind || (++shown > kStepsShown && !arguments_.has("--all"))) continue;
        shell_.complain(step_text(step));
      }
      if (shown > kStepsShown && !arguments_.has("--all"))
        shell_.complain(fmt::format("  and {} more like these (--all shows them)", shown - kStepsShown));
    }
    const auto conflicts = std::count_if(plan_.steps.begin(), plan_.steps.end(),
                                         [](const UndoStep& step) { return step.later_changes > 0; });
    shell_.complain(
        fmt::format("{} to create, {} to change, {} to delete; {} of them overwrite later changes",
                    plan_.count(Kind::create), plan_.count(Kind::change) + plan_.count(Kind::replace),
                    plan_.count(Kind::remove), conflicts));
    if (const size_t unreadable = plan_.count(UndoSkip::Reason::unreadable); unreadable > 0) {
      shell_.complain(
          fmt::format("{} nodes are left out: you may not read them, or not their whole ACLs", unreadable));
    }
    size_t held = 0;
    for (const UndoSkip& skip : plan_.skipped) {
      if (skip.reason != UndoSkip::Reason::held || ++held <= kStepsShown || arguments_.has("--all"))
        shell_.complain(skip_text(skip));
    }
    if (held > 0) {
      shell_.complain(
          fmt::format("Held keys that are left alone: {}. {} restores them too, and can break locks", held,
                      kIncludeHeldFlag.name));
    }
    // An age means another point a minute later.
    if (!arguments_.text(kAtFlag.name).starts_with("0x"))
      shell_.complain(fmt::format("That point is --at {:#x}", then_.zxid));
  }

  Shell& shell_;
  const Arguments& arguments_;
  const std::string root_;
  PastTree then_;
  PastTree now_;
  UndoPlan plan_;  // points into both trees
};

ExitCode restore(Shell& shell, const Arguments& arguments) {
  if (arguments.has(kLockDelayFlag.name) && !arguments.has(kDataDirFlag.name))
    return shell.wrong_usage("restore: --lock-delay needs --data-dir");
  if (arguments.has(kIncludeHeldFlag.name) && arguments.has(kFromFlag.name))
    return shell.wrong_usage(
        "restore: --include-held applies to a subtree, and --from restores the whole tree");
  if (arguments.has(kFromFlag.name)) return restore_from_backup(shell, arguments);
  for (const FlagSpec& flag :
       {kZnodesOnlyFlag, kBumpRevisionFlag, kDataDirFlag, kLogDirFlag, kSkipHashCheckFlag}) {
    if (arguments.has(flag.name))
      return shell.wrong_usage(fmt::format("restore: {} needs --from", flag.name));
  }
  if (arguments.count() == 0 || !arguments.has(kAtFlag.name)) {
    return shell.wrong_usage(fmt::format(
        "restore: {} is missing. 'restore --at WHEN PATH' returns a subtree to a time or a zxid, and "
        "'restore --from DIR' restores a backup",
        arguments.count() == 0 ? "PATH" : "--at"));
  }
  if (const ExitCode code = shell.ensure_session(); code != ExitCode::ok) return code;
  return Restore(shell, arguments).run();
}

}  // namespace

Command restore_command() {
  return {
      .name = "restore",
      .parameters = "[PATH]",
      .summary =
          "restore a subtree to a point in time, or the whole tree from a backup; shows the plan first",
      .flags =
          {{kAtFlag.name, kAtFlag.value,
            "the point in time: \"10 min ago\", 14:30, \"2026-11-22 14:30\", a zxid, or a backup's name"},
           kFromFlag,
           kSkipHashCheckFlag,
           kZnodesOnlyFlag,
           kDataDirFlag,
           kLogDirFlag,
           kLockDelayFlag,
           kBumpRevisionFlag,
           {"--missing", "", "only create deleted nodes; do not change existing ones"},
           kIncludeHeldFlag,
           {"--all", "", "show every step, not only the first 20 of each kind"},
           {"--yes", "", "do not ask for confirmation"},
           kAdminFlag,
           kDigestFlag},
      .examples = {"restore --at \"10 min ago\" /app", "restore --at 0x100004f2a --missing --yes /app",
                   "restore --from /backups/paddock",
                   "restore --from /backups/paddock --data-dir /var/lib/paddock"},
      .least = 0,
      .most = 1,
      .needs_session = false,  // with --from, no server may be able to open one
      .run = restore,
      .is_offline_with = [](const Arguments& given) { return given.has(kDataDirFlag.name); },
  };
}

}  // namespace paddock::client::shell
