#include "client/shell/commands/backing_up.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "client/shell/backups/admin_port.h"
#include "client/shell/backups/backup_folder.h"
#include "client/shell/backups/block_cutter.h"
#include "client/shell/backups/flags.h"
#include "client/shell/backups/stored_tree.h"
#include "client/shell/commands/consent.h"
#include "client/shell/ensemble/attendance.h"
#include "client/shell/input/interrupt.h"
#include "client/shell/input/when.h"
#include "client/shell/output/json_forms.h"
#include "client/shell/output/progress.h"
#include "client/shell/output/text_forms.h"
#include "client/shell/trees/zk_past.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kDayMs = int64_t{24} * 3600'000;
constexpr size_t kPathsShown = 20;  // of each kind
constexpr const char* kBackupTime = "%Y-%m-%d %H:%M:%S";

std::string mebibytes(uint64_t bytes) {
  return fmt::format("{:.1f} MiB", static_cast<double>(bytes) / (1 << 20));
}

std::string named(const Backup& backup) {
  return fmt::format("{} (zxid 0x{:x})", local_time_text(backup.time_ms, kBackupTime), backup.zxid);
}

Json backup_json(const Backup& backup) {
  return {{"name", backup.name()},
          {"time", backup.time_ms},
          {"zxid", hex_text(backup.zxid)},
          {"nodes", backup.nodes},
          {"bytes", backup.bytes()}};
}

ExitCode tell_fault(Shell& shell, const Status& done) {
  return done.ok() ? ExitCode::ok : shell.fail(ExitCode::refused, done.fault().message);
}

struct Taken {
  Backup backup;
  uint64_t new_bytes = 0;
};

// `folder`: null if nothing is to be kept. It gets the blocks; they count once the caller adds the backup.
ExitCode take_backup(Shell& shell, AdminPort& port, const BackupFolder* folder, StoredTree& tree,
                     Taken& taken) {
  taken.backup.time_ms = clock_ms();
  BlockCutter cutter([&](std::string_view block) -> Status {
    if (folder == nullptr) return ok_status();
    const auto is_new = folder->put(block, taken.backup);
    if (!is_new.ok()) return is_new.fault();
    if (*is_new) taken.new_bytes += block.size();
    return ok_status();
  });
  uint64_t bytes = 0;
  PassingLine line;
  const ExitCode fetched = port.fetch_snapshot(taken.backup.zxid, [&](std::string_view piece) {
    bytes += piece.size();
    if (line.is_due()) line.show(mebibytes(bytes));
    if (const Status read = tree.add(piece); !read.ok()) return tell_fault(shell, read);
    return tell_fault(shell, cutter.add(piece));
  });
  if (fetched != ExitCode::ok) return fetched;
  for (const Status& done : {tree.finish(), cutter.finish()}) {
    if (!done.ok()) return tell_fault(shell, done);
  }
  taken.backup.nodes = tree.nodes();
  return ExitCode::ok;
}

// --- backup

ExitCode forget_old(const BackupFolder& folder, Shell& shell, int64_t days) {
  const auto names = folder.names();
  if (!names.ok()) return shell.fail(ExitCode::refused, names.fault().message);
  const std::string last = backup_at(*names, {0, clock_ms() - days * kDayMs});
  for (const std::string& name : *names) {
    // The newest one stays, however old it is.
    if (last.empty() || name > last || name == names->back()) break;
    if (const Status done = folder.remove(name); !done.ok()) return tell_fault(shell, done);
  }
  return tell_fault(shell, folder.sweep());
}

ExitCode list_backups(Shell& shell, const BackupFolder& folder) {
  const auto names = folder.names();
  if (!names.ok()) return shell.fail(ExitCode::refused, names.fault().message);
  ExitCode worst = ExitCode::ok;
  for (const std::string& name : *names) {
    const auto backup = folder.read(name);
    if (!backup.ok()) {
      worst = shell.fail(ExitCode::refused, backup.fault().message);
      continue;
    }
    shell.out().row(
        fmt::format("{}: {} nodes, {}", named(*backup), backup->nodes, mebibytes(backup->bytes())),
        backup_json(*backup));
  }
  return worst;
}

// Names all that is damaged, each block once.
ExitCode check_backups(Shell& shell, const BackupFolder& folder) {
  const auto names = folder.names();
  if (!names.ok()) return shell.fail(ExitCode::refused, names.fault().message);
  std::map<std::string, bool> known;  // whether a block is well
  size_t damaged = 0;
  for (const std::string& name : *names) {
    const auto backup = folder.read(name);
    bool is_well = backup.ok();
    if (!is_well) shell.complain(backup.fault().message);
    for (const BackupBlock& block : is_well ? backup->blocks : std::vector<BackupBlock>()) {
      if (interrupt::requested()) return shell.interrupted();
      const auto [found, is_unknown] = known.try_emplace(block.name, true);
      if (is_unknown) {
        const auto bytes = folder.read(block);
        found->second = bytes.ok();
        if (!bytes.ok()) shell.complain(bytes.fault().message);
      }
      is_well = is_well && found->second;
    }
    if (is_well) continue;
    ++damaged;
    shell.complain(fmt::format("The backup {} is damaged", name));
  }
  shell.out().show(fmt::format("{} backups, {} of them damaged", names->size(), damaged),
                   {{"backups", names->size()}, {"damaged", damaged}});
  return damaged == 0 && !names->empty() ? ExitCode::ok : ExitCode::refused;
}

ExitCode backup(Shell& shell, const Arguments& arguments) {
  BackupFolder folder(arguments.at(0));
  if (arguments.has("--list")) return list_backups(shell, folder);
  if (arguments.has("--check")) return check_backups(shell, folder);
  const auto days = arguments.number("--keep");
  if (!days.ok()) return shell.wrong_usage(days.fault().message);
  if (*days && (**days < 1 || **days > 100'000))
    return shell.wrong_usage("--keep: a number of days is wanted");
  AdminPort port(shell);
  if (const ExitCode code = port.begin(arguments); code != ExitCode::ok) return code;
  if (const Status begun = folder.begin_writing(); !begun.ok()) return tell_fault(shell, begun);
  StoredTree tree(false);
  Taken taken;
  if (const ExitCode code = take_backup(shell, port, &folder, tree, taken); code != ExitCode::ok) return code;
  if (const Status added = folder.add(taken.backup); !added.ok()) return tell_fault(shell, added);
  Json document = backup_json(taken.backup);
  document["new_bytes"] = taken.new_bytes;
  shell.out().show(fmt::format("{}: {} nodes, {}, {} of it new", named(taken.backup), taken.backup.nodes,
                               mebibytes(taken.backup.bytes()), mebibytes(taken.new_bytes)),
                   document);
  return *days ? forget_old(folder, shell, **days) : ExitCode::ok;
}

// --- restore --from

class RestoreFromBackup {
 public:
  RestoreFromBackup(Shell& shell, const Arguments& arguments)
      : shell_(shell), arguments_(arguments), folder_(arguments.text(kFromFlag.name)), port_(shell) {}

  ExitCode run() {
    for (const auto part :
         {&RestoreFromBackup::choose, &RestoreFromBackup::read, &RestoreFromBackup::look_at_present}) {
      if (const ExitCode code = (this->*part)(); code != ExitCode::ok) return code;
    }
    const RestoreForecast told = forecast(then_, now_);
    if (has_present_ && told.is_empty()) {
      shell_.out().show("Nothing has to be done", {{"restored", false}});
      return ExitCode::ok;
    }
    show(told);
    if (!is_agreed(shell_, arguments_)) return shell_.fail(ExitCode::refused, "Nothing was changed");
    // Not before: the next command would take the present tree for the newest backup.
    if (present_) {
      if (const Status added = folder_.add(*present_); !added.ok()) return tell_fault(shell_, added);
      shell_.complain(fmt::format("The present tree is kept as the backup of {}", named(*present_)));
    }
    const ExitCode code = give();
    if (code != ExitCode::ok && present_) {
      // By time: a new ensemble begins with low zxids again.
      shell_.complain(fmt::format("To try the same backup again: --at \"{}.{:03}\"",
                                  local_time_text(backup_.time_ms, kBackupTime), backup_.time_ms % 1000));
    }
    return code;
  }

 private:
  ExitCode choose() {
    PastPoint point;
    if (arguments_.has(kAtFlag.name)) {
      if (const ExitCode code = point_of(shell_, arguments_, point); code != ExitCode::ok) return code;
    }
    const auto names = folder_.names();
    if (!names.ok()) return shell_.fail(ExitCode::refused, names.fault().message);
    const std::string name = backup_at(*names, point);
    if (name.empty()) return shell_.fail(ExitCode::refused, "There is no backup that is as old");
    auto found = folder_.read(name);
    if (!found.ok()) return refuse_damaged(found.fault());
    backup_ = std::move(*found);
    shell_.complain(fmt::format("The backup of {}: {} nodes", named(backup_), backup_.nodes));
    return ExitCode::ok;
  }

  ExitCode refuse_damaged(const Fault& fault) {
    shell_.complain(fault.message);
    return shell_.fail(ExitCode::refused, "That backup cannot be restored; --at chooses an earlier one");
  }

  // All of it, before anything else happens.
  ExitCode read() {
    for (const BackupBlock& block : backup_.blocks) {
      if (interrupt::requested()) return shell_.interrupted();
      const auto bytes = folder_.read(block);
      if (!bytes.ok()) return refuse_damaged(bytes.fault());
      if (const Status done = then_.add(*bytes); !done.ok()) return refuse_damaged(done.fault());
    }
    const Status whole = then_.finish();
    return whole.ok() ? ExitCode::ok : refuse_damaged(whole.fault());
  }

  // It is kept, too: the restore can be taken back.
  ExitCode look_at_present() {
    if (const ExitCode code = port_.begin(arguments_); code != ExitCode::ok) return code;
    const Status writable = folder_.begin_writing();
    if (!writable.ok()) shell_.complain("The present tree is not kept: " + writable.fault().message);
    Taken taken;
    const ExitCode code = take_backup(shell_, port_, writable.ok() ? &folder_ : nullptr, now_, taken);
    if (code != ExitCode::ok && port_.is_out_of_service()) {
      shell_.complain("So the present tree is neither shown nor kept");
      return ExitCode::ok;
    }
    has_present_ = code == ExitCode::ok;
    if (has_present_ && writable.ok()) present_ = std::move(taken.backup);
    return code;
  }

  void show(const RestoreForecast& told) {
    if (has_present_) {
      show_paths('+', told.created);
      show_paths('~', told.changed);
      show_paths('-', told.deleted);
      shell_.complain(fmt::format("{} to create, {} to change, {} to delete", told.created.size(),
                                  told.changed.size(), told.deleted.size()));
    }
    shell_.complain(
        "The whole tree becomes that of the backup. All sessions end, and nobody is served until it is done");
  }

  void show_paths(char mark, const std::vector<std::string>& paths) {
    const size_t shown = arguments_.has("--all") ? paths.size() : std::min(paths.size(), kPathsShown);
    for (size_t i = 0; i < shown; ++i) shell_.complain(fmt::format("{} {}", mark, paths[i]));
    if (shown < paths.size())
      shell_.complain(fmt::format("  and {} more like these (--all shows them)", paths.size() - shown));
  }

  ExitCode give() {
    size_t given = 0;
    int64_t zxid = 0;
    const ExitCode code = port_.restore(
        backup_.bytes(),
        [&](std::string& piece) {
          auto bytes = folder_.read(backup_.blocks.at(given++));
          if (!bytes.ok()) return shell_.fail(ExitCode::refused, bytes.fault().message);
          piece = std::move(*bytes);
          return ExitCode::ok;
        },
        zxid);
    if (code != ExitCode::ok) return code;
    shell_.out().show(fmt::format("Restored {} nodes; the tree begins at zxid 0x{:x}", backup_.nodes, zxid),
                      {{"restored", true}, {"nodes", backup_.nodes}, {"zxid", hex_text(zxid)}});
    return ExitCode::ok;
  }

  Shell& shell_;
  const Arguments& arguments_;
  BackupFolder folder_;
  AdminPort port_;
  Backup backup_;
  StoredTree then_{true};
  StoredTree now_{true};
  bool has_present_ = false;
  std::optional<Backup> present_;  // its blocks are in the folder
};

}  // namespace

ExitCode restore_from_backup(Shell& shell, const Arguments& arguments) {
  if (arguments.count() > 0 || arguments.has("--missing"))
    return shell.wrong_usage(
        "restore --from: it is the whole tree that comes back, so no PATH and no --missing");
  return RestoreFromBackup(shell, arguments).run();
}

Command backup_command() {
  return {
      .name = "backup",
      .parameters = "DIR",
      .summary = "add the whole tree to the backups in DIR; only what is new takes space",
      .flags = {{"--keep", "DAYS", "remove backups that are older, but for the newest one"},
                {"--list", "", "tell which ones there are, and nothing else"},
                {"--check", "", "read all of them and name what is damaged, and nothing else"},
                kAdminFlag,
                kDigestFlag},
      .examples = {"backup --keep 30 /backups/paddock", "restore --from /backups/paddock --at \"1 day ago\""},
      .least = 1,
      .most = 1,
      .paths = 0,
      .needs_session = false,
      .run = backup,
  };
}

}  // namespace paddock::client::shell
