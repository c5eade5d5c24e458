#include "client/shell/backups/backup_restore.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "client/shell/backups/admin_discovery.h"
#include "client/shell/backups/backup_download.h"
#include "client/shell/backups/flags.h"
#include "client/shell/commands/consent.h"
#include "client/shell/input/interrupt.h"
#include "client/shell/output/json_forms.h"
#include "client/shell/output/progress.h"
#include "client/shell/trees/subtree.h"
#include "client/shell/trees/zk_past.h"

namespace paddock::client::shell {
namespace {

constexpr size_t kPathsShown = 20;  // of each kind

// The changes of `all` that `known` does not have.
RestoreForecast further_changes(const RestoreForecast& all, const RestoreForecast& known) {
  RestoreForecast further;
  for (const auto kind : {&RestoreForecast::created, &RestoreForecast::changed, &RestoreForecast::deleted})
    std::ranges::set_difference(all.*kind, known.*kind, std::back_inserter(further.*kind), tree_less);
  further.replaces_etcd = all.replaces_etcd && !known.replaces_etcd;
  return further;
}

class RestoreFromBackup {
 public:
  RestoreFromBackup(Shell& shell, const Arguments& arguments)
      : shell_(shell), arguments_(arguments), folder_(arguments.text(kFromFlag.name)), port_(shell) {}
  ~RestoreFromBackup() { folder_.discard(); }
  RestoreFromBackup(const RestoreFromBackup&) = delete;
  RestoreFromBackup& operator=(const RestoreFromBackup&) = delete;

  ExitCode run() {
    for (const auto part : {&RestoreFromBackup::choose, &RestoreFromBackup::verify,
                            &RestoreFromBackup::prepare, &RestoreFromBackup::look_at_present}) {
      if (const ExitCode code = (this->*part)(); code != ExitCode::ok) return code;
    }
    if (is_restored()) return nothing_to_do();
    if (changes_) show(*changes_);
    shell_.complain(
        "The backup replaces the whole tree. All sessions expire, and no client is served until it is done");
    if (const ExitCode code = confirm(); code != ExitCode::ok) return code;
    while (!is_restored()) {
      keep_present();
      const ExitCode code = upload();
      if (!port_.is_rate_limited()) return code;
      if (const ExitCode waited = port_.wait_for_rate_limit(); waited != ExitCode::ok) return waited;
      if (const ExitCode looked = look_again(); looked != ExitCode::ok) return looked;
    }
    return nothing_to_do();
  }

 private:
  // --- The backup

  ExitCode choose() {
    const auto catalog = folder_.catalog(clock_ms());
    const auto names = folder_.names(clock_ms());
    if (!catalog.ok() || !names.ok())
      return shell_.fail(ExitCode::refused, (catalog.ok() ? names.fault() : catalog.fault()).message);
    const bool has_point = arguments_.has(kAtFlag.name);
    if (has_point && std::ranges::find(*names, arguments_.text(kAtFlag.name)) != names->end())
      return open(arguments_.text(kAtFlag.name));
    if (has_point && parse_backup_name(arguments_.text(kAtFlag.name)))
      return shell_.fail(ExitCode::refused, "There is no backup of that name; backup --list shows them");
    if (has_point) {
      if (const ExitCode code = point_of(shell_, arguments_, point_); code != ExitCode::ok) return code;
    }
    const auto found = select_backup(*catalog, point_, clock_ms());
    if (found.empty())
      return shell_.fail(ExitCode::refused,
                         has_point ? "There is no backup that is as old" : "There is no backup");
    if (found.size() > 1) {
      for (const CatalogEntry* const entry : found)
        shell_.complain(fmt::format("{}: --at {}", backup_text(entry->time_ms, entry->zxid), entry->name));
      return shell_.fail(ExitCode::usage, "--at: the clock passed that time more than once; choose a backup");
    }
    if (const ExitCode code = open(found.front()->name); code != ExitCode::ok) return code;
    if (!has_point) mention_alternatives(*catalog, *found.front());
    return ExitCode::ok;
  }

  ExitCode open(const std::string& name) {
    auto found = folder_.read(name);
    if (!found.ok()) return refuse_damaged(found.fault());
    name_ = name;
    backup_ = std::move(*found);
    shell_.complain(
        fmt::format("The backup of {}: {} nodes", backup_text(backup_.time_ms, backup_.zxid), backup_.nodes));
    return ExitCode::ok;
  }

  // A cron job also saves the empty tree of an ensemble that has lost its disks.
  void mention_alternatives(const Catalog& catalog, const CatalogEntry& newest) {
    const CatalogEntry* highest = &newest;
    const CatalogEntry* latest = &newest;
    for (const CatalogEntry& entry : catalog) {
      if (entry.is_pre_restore) continue;
      if (entry.zxid > highest->zxid) highest = &entry;
      if (entry.time_ms > latest->time_ms) latest = &entry;
    }
    if (highest != &newest) {
      shell_.complain(
          fmt::format("An earlier backup has a higher zxid, so the ensemble may have lost its data "
                      "in between; --at {} selects that one",
                      highest->name));
    }
    if (latest != &newest) {
      shell_.complain(fmt::format("The backup {} has a later time, but was taken earlier: a clock was wrong",
                                  latest->name));
    }
  }

  ExitCode refuse_damaged(const Fault& fault) {
    shell_.complain(fault.message);
    return shell_.fail(ExitCode::refused, "That backup cannot be restored; --at chooses an earlier one");
  }

  ExitCode verify() {
    Progress progress("blocks verified", backup_.blocks.size());
    for (const BackupBlock& block : backup_.blocks) {
      if (interrupt::requested()) return shell_.interrupted();
      const auto bytes = folder_.read(block);
      if (!bytes.ok()) return refuse_damaged(bytes.fault());
      if (const Status done = then_.add(*bytes); !done.ok()) return refuse_damaged(done.fault());
      progress.add(1);
    }
    const Status whole = then_.finish();
    return whole.ok() ? ExitCode::ok : refuse_damaged(whole.fault());
  }

  // --- The present tree

  ExitCode prepare() {
    if (const ExitCode code = find_admin_port(shell_, arguments_, AdminUse::restore, port_);
        code != ExitCode::ok)
      return code;
    if (const Status writable = folder_.begin_writing(); !writable.ok()) give_up_keeping(writable.fault());
    // A pre-restore backup with the time of --at would be selected by the next run of this command.
    if (const int64_t now_ms = clock_ms(); now_ms / 1000 == point_.ms / 1000)
      std::this_thread::sleep_for(std::chrono::milliseconds(1000 - now_ms % 1000));
    return ExitCode::ok;
  }

  void give_up_keeping(const Fault& fault) {
    keeps_present_ = false;
    folder_.discard();
    shell_.complain("The present tree is not kept: " + fault.message);
  }

  ExitCode look_at_present() {
    changes_.reset();
    StoredTree now(true);
    const ExitCode code = download_backup(shell_, port_, keeps_present_ ? &folder_ : nullptr, now, present_);
    if (code != ExitCode::ok && port_.is_out_of_service()) {
      shell_.complain("So the present tree is neither shown nor kept");
      return ExitCode::ok;
    }
    if (code != ExitCode::ok) return code;
    if (present_.write_fault) give_up_keeping(*present_.write_fault);
    changes_ = forecast(then_, now);
    return ExitCode::ok;
  }

  // Clients may never stop writing, so the user is asked a second time at most.
  ExitCode look_again() {
    const RestoreForecast shown = changes_.value_or(RestoreForecast());
    if (const ExitCode code = look_at_present(); code != ExitCode::ok) return code;
    const RestoreForecast further = changes_ ? further_changes(*changes_, shown) : RestoreForecast();
    if (further.is_empty()) return ExitCode::ok;
    shell_.complain("Clients have changed the tree meanwhile. The restore also reverts these changes:");
    show(further);
    if (arguments_.has("--yes") || std::exchange(has_asked_again_, true)) return ExitCode::ok;
    shell_.complain("It will revert further changes without asking");
    return confirm();
  }

  ExitCode confirm() {
    if (!is_agreed(shell_, arguments_)) return shell_.fail(ExitCode::refused, "Nothing was changed");
    return arguments_.has("--yes") ? ExitCode::ok : look_again();
  }

  bool is_restored() const { return changes_ && changes_->is_empty(); }

  ExitCode nothing_to_do() {
    shell_.out().show("Nothing has to be done", {{"restored", false}});
    return ExitCode::ok;
  }

  void keep_present() {
    Backup& present = present_.backup;
    if (!keeps_present_ || !changes_ || (kept_ && kept_->zxid == present.zxid)) return;
    present.is_pre_restore = true;
    if (const Status added = folder_.add(present); !added.ok()) return give_up_keeping(added.fault());
    // An attempt that met the rate limit has saved an older state of the same tree.
    if (kept_) {
      if (const Status removed = folder_.remove(kept_->name()); !removed.ok())
        shell_.complain(removed.fault().message);
    }
    kept_ = present;
    shell_.complain(fmt::format("The present tree is kept as the backup of {}; to undo the restore: --at {}",
                                backup_text(present.time_ms, present.zxid), present.name()));
  }

  void show(const RestoreForecast& changes) {
    show_paths('+', changes.created);
    show_paths('~', changes.changed);
    show_paths('-', changes.deleted);
    shell_.complain(fmt::format("{} to create, {} to change, {} to delete", changes.created.size(),
                                changes.changed.size(), changes.deleted.size()));
    if (!changes.replaces_etcd) return;
    shell_.complain(then_.etcd_hash() == 0
                        ? "The backup has no etcd keyspace, so all etcd keys, leases and users are deleted"
                        : "etcd's keys, leases and users are replaced too, and its history is compacted");
  }

  void show_paths(char mark, const std::vector<std::string>& paths) {
    const size_t shown = arguments_.has("--all") ? paths.size() : std::min(paths.size(), kPathsShown);
    for (size_t i = 0; i < shown; ++i) shell_.complain(fmt::format("{} {}", mark, paths[i]));
    if (shown < paths.size())
      shell_.complain(fmt::format("  and {} more like these (--all shows them)", paths.size() - shown));
  }

  // --- The restore

  ExitCode send_blocks(int64_t& zxid) {
    size_t sent = 0;
    Progress progress("blocks uploaded", backup_.blocks.size());
    const auto next = [&](std::string& piece) {
      auto bytes = folder_.read(backup_.blocks.at(sent++));
      if (!bytes.ok()) return shell_.fail(ExitCode::refused, bytes.fault().message);
      piece = std::move(*bytes);
      progress.add(1);
      return ExitCode::ok;
    };
    return port_.restore(backup_.bytes(), next, zxid);
  }

  ExitCode upload() {
    int64_t zxid = 0;
    if (const ExitCode code = send_blocks(zxid); code != ExitCode::ok) {
      if (!port_.is_rate_limited()) shell_.complain("To try the same backup again: --at " + name_);
      return code;
    }
    shell_.out().show(fmt::format("Restored {} nodes; the tree begins at zxid 0x{:x}", backup_.nodes, zxid),
                      {{"restored", true}, {"nodes", backup_.nodes}, {"zxid", hex_text(zxid)}});
    return ExitCode::ok;
  }

  Shell& shell_;
  const Arguments& arguments_;
  BackupFolder folder_;
  AdminPort port_;
  PastPoint point_;
  std::string name_;
  Backup backup_;
  StoredTree then_{true};

  std::optional<RestoreForecast> changes_;  // nothing: the server does not serve, so its tree is unknown
  BackupDownload present_;
  bool keeps_present_ = true;
  std::optional<Backup> kept_;
  bool has_asked_again_ = false;
};

}  // namespace

ExitCode restore_from_backup(Shell& shell, const Arguments& arguments) {
  if (arguments.count() > 0 || arguments.has("--missing"))
    return shell.wrong_usage("restore --from restores the whole tree, and takes neither PATH nor --missing");
  return RestoreFromBackup(shell, arguments).run();
}

}  // namespace paddock::client::shell
