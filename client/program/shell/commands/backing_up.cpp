#include "client/program/shell/commands/backing_up.h"

#include <map>
#include <optional>
#include <vector>

#include "client/program/shell/backups/admin_discovery.h"
#include "client/program/shell/backups/backup_choice.h"
#include "client/program/shell/backups/backup_download.h"
#include "client/program/shell/backups/flags.h"
#include "client/program/shell/ensemble/attendance.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/progress.h"
#include "client/program/shell/trees/zk_past.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kDayMs = int64_t{24} * 3600'000;

Json backup_json(const std::string& name, const Backup& backup) {
  return {{"name", name},          {"time", backup.time_ms},  {"zxid", hex_text(backup.zxid)},
          {"nodes", backup.nodes}, {"bytes", backup.bytes()}, {"pre_restore", backup.is_pre_restore}};
}

std::string summary_of(const Backup& backup) {
  return fmt::format("{}: {} nodes, {}", backup_text(backup.time_ms, backup.zxid), backup.nodes,
                     mebibytes(backup.bytes()));
}

ExitCode tell_fault(Shell& shell, const Status& done) {
  return done.ok() ? ExitCode::ok : shell.fail(ExitCode::refused, done.fault().message);
}

// --keep. Requires: the directory is locked for writing.
class Retention {
 public:
  Retention(BackupFolder& folder, int64_t keep_ms) : folder_(folder), keep_ms_(keep_ms) {
    const int64_t now_ms = clock_ms();
    const auto catalog = folder.catalog(now_ms);
    const int64_t last_run_ms = folder.exchange_last_run(now_ms);
    plausible_now_ms_ = catalog.ok() ? plausible_now(*catalog, last_run_ms, now_ms) : 0;
    jump_ms_ = now_ms - plausible_now_ms_;
  }

  // Removes the expired backups and their blocks.
  Status apply() {
    const int64_t now_ms = clock_ms();
    const auto catalog = folder_.catalog(now_ms);
    if (!catalog.ok()) return catalog.fault();
    const auto expired = expired_backups(*catalog, plausible_now_ms_ - keep_ms_, now_ms);
    spared_ =
        expired_backups(*catalog, plausible_now_ms_ + jump_ms_ - keep_ms_, now_ms).size() - expired.size();
    for (const std::string& name : expired) {
      if (Status done = folder_.remove(name); !done.ok()) return done;
    }
    return folder_.sweep();
  }

  void report_spared(Shell& shell) const {
    if (spared_ == 0) return;
    shell.complain(
        fmt::format("The clock is more than {} days ahead of the last run. {} old backups are kept "
                    "until the next run; check the clock before then",
                    jump_ms_ / kDayMs, spared_));
  }

 private:
  BackupFolder& folder_;
  const int64_t keep_ms_;
  int64_t plausible_now_ms_ = 0;
  int64_t jump_ms_ = 0;  // how far the clock is ahead of that
  size_t spared_ = 0;
};

ExitCode list_backups(Shell& shell, const BackupFolder& folder) {
  const auto names = folder.names(clock_ms());
  if (!names.ok()) return shell.fail(ExitCode::refused, names.fault().message);
  ExitCode worst = ExitCode::ok;
  for (const std::string& name : *names) {
    const auto backup = folder.read(name);
    if (!backup.ok()) {
      worst = shell.fail(ExitCode::refused, backup.fault().message);
      continue;
    }
    shell.out().row(summary_of(*backup) + (backup->is_pre_restore ? "; saved before a restore" : ""),
                    backup_json(name, *backup));
  }
  return worst;
}

// Reports everything that is damaged, each block once.
ExitCode check_backups(Shell& shell, const BackupFolder& folder) {
  const auto names = folder.names(clock_ms());
  if (!names.ok()) return shell.fail(ExitCode::refused, names.fault().message);
  std::map<std::string, bool> known;  // whether a block is intact
  size_t damaged = 0;
  std::optional<Progress> progress(std::in_place, "blocks checked", 0);
  for (const std::string& name : *names) {
    const auto backup = folder.read(name);
    bool is_intact = backup.ok();
    if (!is_intact) shell.complain(backup.fault().message);
    for (const BackupBlock& block : is_intact ? backup->blocks : std::vector<BackupBlock>()) {
      if (interrupt::requested()) return shell.interrupted();
      const auto [found, is_unknown] = known.try_emplace(block.name, true);
      if (is_unknown) {
        const auto bytes = folder.read(block);
        found->second = bytes.ok();
        if (!bytes.ok()) shell.complain(bytes.fault().message);
        progress->add(1);
      }
      is_intact = is_intact && found->second;
    }
    if (is_intact) continue;
    ++damaged;
    shell.complain(fmt::format("The backup {} is damaged", name));
  }
  progress.reset();
  shell.out().show(fmt::format("{} backups, {} of them damaged", names->size(), damaged),
                   {{"backups", names->size()}, {"damaged", damaged}});
  return damaged == 0 && !names->empty() ? ExitCode::ok : ExitCode::refused;
}

ExitCode take_backup(Shell& shell, AdminPort& port, BackupFolder& folder, BackupDownload& taken) {
  tree::SnapshotReader tree;
  const ExitCode code = download_backup(shell, port, &folder, tree, taken);
  if (code != ExitCode::ok && port.is_out_of_service()) {
    shell.complain(
        "A server that serves no clients gives no backup; `paddock health` shows the cause. If it has no "
        "leader, use another server, or copy this one's files: "
        "docs/backup.md#copy-the-files-of-a-running-server");
  }
  if (code != ExitCode::ok || taken.write_fault) return code;
  Status added = port.is_isolated() ? folder.mark_isolated() : ok_status();
  if (added.ok()) added = folder.add(taken.backup);
  if (!added.ok()) {
    taken.write_fault = added.fault();
    folder.discard();
  }
  return ExitCode::ok;
}

ExitCode backup(Shell& shell, const Arguments& arguments) {
  const ExitCode refusal = arguments.has("--list") || arguments.has("--check") ? ExitCode::refused : ExitCode::usage;
  // An unset variable would otherwise create /blocks and /backups.
  if (arguments.at(0).empty()) return shell.fail(refusal, "backup: DIR is empty");
  if (const ExitCode code = expect_local(shell, arguments.at(0), refusal); code != ExitCode::ok) return code;
  BackupFolder folder(arguments.at(0));
  if (arguments.has("--list")) return list_backups(shell, folder);
  if (arguments.has("--check")) return check_backups(shell, folder);
  // The minimum rejects "6m", which may mean months and would remove nearly all backups.
  const auto keep_ms =
      arguments.duration_ms("--keep", {.bare_unit_ms = kDayMs, .min_ms = config::kMsPerHour});
  if (!keep_ms.ok()) return shell.wrong_usage(keep_ms.fault().message);
  AdminPort port(shell);
  if (const ExitCode code = find_admin_port(shell, arguments, AdminUse::backup, port); code != ExitCode::ok)
    return code;
  if (const Status begun = folder.begin_writing(); !begun.ok()) return tell_fault(shell, begun);
  std::optional<Retention> retention;
  if (*keep_ms) retention.emplace(folder, **keep_ms);

  BackupDownload taken;
  ExitCode code = take_backup(shell, port, folder, taken);
  // Expired backups normally go after the new one is durable. On a full disk they must go first.
  if (code == ExitCode::ok && taken.write_fault && retention) {
    if (const Status applied = retention->apply(); !applied.ok()) shell.complain(applied.fault().message);
    code = take_backup(shell, port, folder, taken);
  }
  if (code != ExitCode::ok) return code;
  if (taken.write_fault) {
    code = tell_fault(shell, *taken.write_fault);
  } else {
    port.confirm_backup();
    Json document = backup_json(taken.backup.name(), taken.backup);
    document["new_bytes"] = taken.new_bytes;
    if (port.may_be_stale()) document["may_be_stale"] = true;
    shell.out().show(fmt::format("{}, {} of it new", summary_of(taken.backup), mebibytes(taken.new_bytes)),
                     document);
    if (retention) code = tell_fault(shell, retention->apply());
  }
  if (retention) retention->report_spared(shell);
  return code;
}

}  // namespace

Command backup_command() {
  return {
      .name = "backup",
      .parameters = "DIR",
      .summary = "save the whole tree as a new backup in DIR; only changed data takes space",
      .flags = {{"--keep", "DAYS", "remove backups older than this; the newest backup always stays"},
                {"--list", "", "only list the backups, the oldest first"},
                {"--check", "", "only verify all backups and report damaged ones"},
                kAdminFlag,
                kDigestFlag},
      .examples = {"backup --keep 30 /backups/paddock", "restore --from /backups/paddock --at \"1 day ago\""},
      .least = 1,
      .most = 1,
      .paths = 0,
      .needs_session = false,
      .run = backup,
      .is_offline_with = [](const Arguments& given) { return given.has("--list") || given.has("--check"); },
  };
}

}  // namespace paddock::client::shell
