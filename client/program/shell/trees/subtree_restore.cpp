#include "client/program/shell/trees/subtree_restore.h"

#include <algorithm>

#include "client/program/shell/backups/flags.h"
#include "client/program/shell/commands/consent.h"
#include "client/program/shell/trees/endpoint.h"
#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/zk_past.h"
#include "client/tree/apply.h"
#include "client/tree/restore.h"

namespace paddock::client::shell {
namespace {

constexpr size_t kStepsShown = 20;  // of each kind

tree::RestoreRequest restore_request(Shell& shell, const Arguments& arguments,
                                     const SubtreeRestore& restore) {
  tree::Policy policy{
      .root = restore.root, .chroot = chroot_of(shell), .is_restore = true, .now_ms = clock_ms()};
  policy.repairs = arguments.has(kRecreatedFlag.name);
  policy.creates = !policy.repairs || arguments.has("--missing");
  policy.overwrites = policy.deletes = !policy.repairs && !arguments.has("--missing");
  policy.includes_held = arguments.has(kIncludeHeldFlag.name);
  policy.may_add_readers = arguments.has(kAddReadersFlag.name);
  tree::RestoreRequest request{std::move(policy), restore.zxid, restore.needs_persistent_root};
  request.is_isolated = [&shell] {
    return Endpoint(shell, {Place::Kind::here, "", "/"}).is_isolated().value_or(false);
  };
  if (restore.is_from_history) return request;
  request.read_backup = [&restore](bool has_history, const std::function<void(tree::Node &&)>& take) {
    return reported(restore.read_wanted(has_history, take));
  };
  request.backup_parent_acl = restore.parent_acl;
  request.backup_gate_acl = restore.gate_acl;
  return request;
}

void show_subtree_plan(Shell& shell, const tree::Plan& plan, size_t most) {
  using StepKind = tree::Step::Kind;
  for (const StepKind kind : {StepKind::create, StepKind::change, StepKind::replace, StepKind::remove}) {
    size_t count = 0;
    for (const tree::Step& step : plan.steps) {
      if (step.kind == kind && (step.changes_acl() || step.exposes || ++count <= most))
        shell.complain(tree::step_text(step));
    }
    if (count > most)
      shell.complain(fmt::format("  and {} more like these (--all shows them)", count - most));
  }
  const auto reverts = [](const tree::Step& step) { return step.later_changes > 0; };
  shell.complain(fmt::format("{} to create, {} to change, {} to delete; {} of them overwrite later changes",
                             plan.count(StepKind::create),
                             plan.count(StepKind::change) + plan.count(StepKind::replace),
                             plan.count(StepKind::remove), std::ranges::count_if(plan.steps, reverts)));
  if (const size_t count = plan.count(tree::Skip::Reason::unreadable); count > 0)
    shell.complain(
        fmt::format("{} nodes are left out: you may not read them, or not their whole ACLs", count));
  size_t held = 0;
  for (const tree::Skip& skip : plan.skips) {
    if (skip.reason != tree::Skip::Reason::held || ++held <= most) shell.complain(tree::skip_text(skip));
  }
  if (std::ranges::any_of(plan.skips, &tree::Skip::protects_data))
    shell.complain(
        fmt::format("{} restores the earlier ACLs too, and lets more clients read", kAddReadersFlag.name));
  if (held == 0) return;
  shell.complain(fmt::format("Held keys that are left alone: {}. {} restores them too, and can break locks",
                             held, kIncludeHeldFlag.name));
}

ExitCode show_subtree_problems(Shell& shell, const tree::Report& report, const std::string& at) {
  show_skips(shell, report.skips);
  for (const tree::Counter& counter : report.short_counters) {
    shell.complain(fmt::format(
        "{}: new sequential nodes there may get numbers below {:010}, because its counter is {} short",
        counter.path, counter.next, counter.missing));
  }
  if (report.exposed.count > 0) {
    shell.complain("Warning: protected data may now be readable by others in " + report.exposed.text() +
                   ", because only the data or only the ACL was restored. Finish the restore, or use setAcl");
  }
  if (!report.error) return ExitCode::ok;
  const ExitCode code = report_error(shell, report.error);
  if (report.error->err == ErrorCode::quota_exceeded)
    shell.complain("Besides the restored nodes, a sequence counter can need room for one more");
  shell.complain("The restore is incomplete. To finish it, run the same command again with --at " + at);
  if (report.closed.count > 0) {
    shell.complain(fmt::format("Until then clients cannot create children of up to {} nodes, such as {}",
                               report.closed.count, report.closed.first));
  }
  return code;
}

void show_recreated_parents(Shell& shell, const Arguments& arguments, const SubtreeRestore& restore,
                            const std::vector<std::string>& paths) {
  if (paths.empty()) return;
  const size_t shown = arguments.has("--all") ? paths.size() : std::min(paths.size(), kStepsShown);
  for (size_t i = 0; i < shown; ++i)
    shell.complain("Warning: " + paths[i] + " was created again, and lacks its earlier data or ACL");
  if (shown < paths.size())
    shell.complain(fmt::format("  and {} more like these (--all shows them)", paths.size() - shown));
  std::vector<std::string> words = {"restore", "--at", restore.at, std::string(kRecreatedFlag.name)};
  // command_text() adds only the logins that were given before the command.
  if (const std::string login = arguments.text(kDigestFlag.name);
      !login.empty() && !shell.options().interactive)
    words.insert(words.end(), {std::string(kDigestFlag.name), login.substr(0, login.find(':'))});
  for (const std::string_view flag : {kAddReadersFlag.name, std::string_view("--yes")}) {
    if (arguments.has(flag)) words.emplace_back(flag);
  }
  if (!restore.is_from_history)
    words.insert(words.end(), {"--from", arguments.text(kFromFlag.name), "--subtree"});
  words.push_back(restore.root);
  shell.complain("To restore only these nodes: " + shell.command_text(words));
}

ExitCode show_restore_shortfall(Shell& shell, const tree::Shortfall& shortfall,
                                const std::vector<tree::Skip>& skips, bool has_short_counters) {
  if (shortfall.nodes == 0) return ExitCode::ok;
  const auto has = [&](tree::Skip::Reason reason) {
    return std::ranges::count(skips, reason, &tree::Skip::reason) > 0;
  };
  std::string message = fmt::format("The restore is incomplete: {} skipped", shortfall.nodes);
  if (shortfall.lacks_permission)
    message += ". Repeat it with a login that has all permissions there (--digest or --profile)";
  if (std::ranges::any_of(skips, &tree::Skip::protects_data))
    message += fmt::format(". To give up the later protection, repeat it with {}", kAddReadersFlag.name);
  if (has(tree::Skip::Reason::changed))
    message += ". Stop the clients that change these nodes, and repeat it";
  if (has(tree::Skip::Reason::purged))
    message += ". Write purged values with create or set, or restore them from a backup";
  if (has_short_counters)
    message += ". Only a restore of the whole tree can set a counter that is so far behind";
  return shell.fail(exit_code_after(shortfall), message);
}

}  // namespace

ExitCode check_restorable(Shell& shell, const std::string& root) {
  if (!tree::is_system_path(chroot_of(shell), root)) return ExitCode::ok;
  return shell.wrong_usage("restore: /zookeeper belongs to the servers and cannot be restored");
}

ExitCode restore_subtree(Shell& shell, const Arguments& arguments, const SubtreeRestore& restore) {
  TreeSession session(shell.zk());
  tree::Restore prepared;
  if (const auto error =
          tree::prepare_restore(session, restore_request(shell, arguments, restore), prepared)) {
    if (error->cause == tree::Failure::Cause::missing_parent)
      shell.complain(
          fmt::format("The parent of {} is also missing: restore it, or create it first", restore.root));
    return report_error(shell, error);
  }
  const tree::Policy& policy = prepared.policy;
  const tree::Plan& plan = prepared.plan;
  show_subtree_plan(shell, plan, arguments.has("--all") ? SIZE_MAX : kStepsShown);
  // An age means another point a minute later.
  if (const std::string given = arguments.text(kAtFlag.name); !given.starts_with("0x") && given != restore.at)
    shell.complain("That point is --at " + restore.at);
  const bool has_work = !plan.steps.empty() || !plan.counters.empty();
  if (has_work && !is_agreed(shell, arguments)) return shell.fail(ExitCode::refused, "Nothing was changed");
  const tree::Report report = tree::apply_plan(session, plan, policy);
  if (const ExitCode code = show_subtree_problems(shell, report, restore.at); report.error) return code;
  std::vector<tree::Skip> skips = plan.skips;
  skips.insert(skips.end(), report.skips.begin(), report.skips.end());
  const tree::Shortfall shortfall = tree::shortfall_of(skips, policy, report.short_counters);
  if (!policy.repairs) show_recreated_parents(shell, arguments, restore, plan.recreated);
  const ExitCode code = show_restore_shortfall(shell, shortfall, skips, !report.short_counters.empty());
  if (code != ExitCode::ok && !has_work) return code;
  Json result = {{"created", report.created}, {"changed", report.changed}, {"deleted", report.deleted}};
  if (has_work) result["acls"] = report.acls;
  if (!policy.repairs && !plan.recreated.empty()) result["recreated"] = plan.recreated.size();
  if (shortfall.nodes > 0) result["skipped"] = shortfall.nodes;
  if (const size_t held = plan.count(tree::Skip::Reason::held); held > 0) result["held"] = held;
  const std::string summary = fmt::format("{} created, {} changed, {} deleted; {} ACLs changed",
                                          report.created, report.changed, report.deleted, report.acls);
  shell.out().show(has_work ? summary : "Nothing has to be done", result);
  return code;
}

}  // namespace paddock::client::shell
