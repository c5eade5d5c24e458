#include "client/program/offline/offline_restore.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>

#include "client/program/offline/etcd_snapshot_source.h"
#include "client/program/offline/stopped_store.h"
#include "client/program/shell/backups/backup_choice.h"
#include "client/program/shell/backups/flags.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/trees/zk_past.h"
#include "protocol/config/duration.h"
#include "server/etcd/transfer/restored_header.h"
#include "server/recovery/ownership.h"
#include "server/recovery/restored_locks.h"
#include "server/recovery/restored_state.h"
#include "server/store/directory/seeding.h"
#include "server/store/directory/survey.h"
#include "server/store/java/java_snapshot_intake.h"
#include "znode/last_change.h"

namespace paddock::client::tools {
namespace {

using shell::ExitCode;

// A snapshot is not older than its last change.
int64_t estimated_age_ms(const znode::State& state) {
  const int64_t changed_ms = znode::last_change_ms(state.tree());
  return changed_ms > 0 ? std::max<int64_t>(0, shell::clock_ms() - changed_ms) : 0;
}

// An index that grows with the tree costs a cache miss for each node, and more as it outgrows the caches.
store::JavaSnapshotIntake offline_intake() {
  return {options_for_any_tree(), INT32_MAX, znode::SnapshotLoader::Index::at_last};
}

class OfflineRestore {
 public:
  OfflineRestore(shell::Shell& shell, const shell::Arguments& arguments)
      : shell_(shell),
        arguments_(arguments),
        from_(arguments.text(shell::kFromFlag.name)),
        place_(store::locate_dirs(arguments.text(shell::kDataDirFlag.name),
                                  arguments.text(shell::kLogDirFlag.name))) {}

  ExitCode run() {
    const auto extra = shell::revision_bump_of(arguments_);
    if (!extra) return shell_.wrong_usage(extra.fault().message);
    const auto delay_ms = arguments_.duration_ms(shell::kLockDelayFlag.name, {.max_ms = config::kMsPerHour});
    if (!delay_ms) return shell_.wrong_usage(delay_ms.fault().message);
    lock_delay_ms_ = delay_ms->value_or(etcd::kDefaultLockDelayMs);
    if (place_.data_dir.empty()) return shell_.wrong_usage("--data-dir: the name is empty");
    recovery::keep_owners(place_);
    if (const Status vacant = store::expect_seedable(store::posix_env(), place_); !vacant) {
      return refuse(vacant.fault());
    }
    std::error_code unknown;
    const bool is_file = std::filesystem::is_regular_file(from_, unknown);
    if (const ExitCode code = is_file ? load_file() : load_backup(); code != ExitCode::ok) return code;
    if (const Status prepared = prepare(*extra); !prepared) return refuse(prepared.fault());
    if (shell::interrupt::requested()) return shell_.interrupted();
    return write();
  }

 private:
  ExitCode refuse(const Fault& fault) {
    shell_.complain(fault.message);
    return shell_.fail(ExitCode::refused, "Nothing was changed");
  }

  // --- The source

  ExitCode load_backup() {
    const shell::BackupFolder folder(from_);
    shell::BackupChoice choice(shell_, folder);
    if (const ExitCode code = choice.choose(arguments_); code != ExitCode::ok) return code;
    is_isolated_ = folder.is_isolated() && !arguments_.has(shell::kAddReadersFlag.name);
    note_later_backups(folder, choice.name());
    store::JavaSnapshotIntake intake = offline_intake();
    const ExitCode code = choice.read([&](std::string_view block) { return intake.feed(block, false); });
    if (code != ExitCode::ok) return code;
    if (const Status whole = intake.feed({}, true); !whole) return choice.refuse_damaged(whole.fault());
    newest_ = std::max(newest_, Zxid{choice.backup().zxid});
    take(intake, shell::age_ms_of(choice.backup()));
    return ExitCode::ok;
  }

  // Clients have also seen the zxids and revisions of the other backups, which a recovery in between has
  // raised by any amount.
  void note_later_backups(const shell::BackupFolder& folder, const std::string& chosen) {
    const auto catalog = folder.catalog(shell::clock_ms());
    if (!catalog) return;
    const shell::CatalogEntry* highest = nullptr;
    for (const shell::CatalogEntry& entry : *catalog) {
      if (highest == nullptr || entry.zxid >= highest->zxid) highest = &entry;
    }
    if (highest == nullptr || highest->name == chosen) return;
    newest_ = Zxid{highest->zxid};
    const Status noted = note_revision(folder, highest->name);
    if (noted) return;
    shell_.complain(
        fmt::format("The later backup {} cannot be read: {}. If etcd's revision was raised in between, add "
                    "that amount with --bump-revision",
                    highest->name, noted.fault().message));
  }

  Status note_revision(const shell::BackupFolder& folder, const std::string& name) {
    const auto backup = folder.read(name);
    if (!backup) return backup.fault();
    store::JavaSnapshotIntake intake = offline_intake();
    for (const shell::BackupBlock& block : backup->blocks) {
      const auto bytes = folder.read(block);
      if (!bytes) return bytes.fault();
      if (Status fed = intake.feed(*bytes, false); !fed) return fed;
    }
    if (Status whole = intake.feed({}, true); !whole) return whole;
    const std::unique_ptr<znode::State> state = intake.take_state();
    if (etcd::read_header(*state)) {
      seen_ =
          etcd::raised_revision(etcd::current_revision(*state), 0, {shell::age_ms_of(*backup).value_or(0)});
    }
    return ok_status();
  }

  ExitCode load_file() {
    if (arguments_.has(shell::kAtFlag.name))
      return shell_.wrong_usage("--at selects one of a directory's backups, but --from names a file");
    if (is_etcd_snapshot(from_)) return load_etcd_file();
    std::ifstream file(from_, std::ios::binary);
    store::JavaSnapshotIntake intake = offline_intake();
    for (std::string piece(size_t{1} << 20, '\0'); !file.eof();) {
      if (shell::interrupt::requested()) return shell_.interrupted();
      file.read(piece.data(), static_cast<std::streamsize>(piece.size()));
      if (file.fail() && !file.eof()) return refuse(make_fault("{} cannot be read", from_));
      const Status fed = intake.feed({piece.data(), static_cast<size_t>(file.gcount())}, file.eof());
      if (!fed) return refuse(make_fault("{}: {}", from_, fed.fault().message));
    }
    if (intake.is_fuzzy())
      shell_.complain(
          "The snapshot was taken while transactions were being applied, and may contain some of them only "
          "in part");
    take(intake, std::nullopt);
    return ExitCode::ok;
  }

  ExitCode load_etcd_file() {
    auto state = load_etcd_snapshot(shell_, arguments_);
    if (shell::interrupt::requested()) return shell_.interrupted();
    if (!state) return refuse(state.fault());
    state_ = std::move(*state);
    newest_ = state_->last_applied();
    age_ms_ = estimated_age_ms(*state_);
    return ExitCode::ok;
  }

  void take(store::JavaSnapshotIntake& intake, std::optional<int64_t> age_ms) {
    state_ = intake.take_state();
    newest_ = std::max(newest_, intake.newest());
    age_ms_ = age_ms ? *age_ms : estimated_age_ms(*state_);
  }

  // --- The target

  Status prepare(int64_t extra) {
    const auto revision =
        recovery::prepare_restore(*state_, {newest_, seen_}, {age_ms_, extra}, WallTime{shell::clock_ms()});
    if (!revision) return revision.fault();
    revision_ = *revision;
    recovery::end_all_locks(*state_, lock_delay_ms_, WallTime{shell::clock_ms()});
    return ok_status();
  }

  ExitCode write() {
    const Zxid zxid = state_->last_applied();
    const auto context = context_for_seeding(place_, *state_);
    if (!context) return refuse(context.fault());
    const Status seeded = recovery::seed_server(*context, place_, *state_, is_isolated_);
    give_to_owner(place_, place_.store());
    if (!seeded) {
      shell_.complain(seeded.fault().message);
      return shell_.fail(ExitCode::refused, "The restore is incomplete, and the command can be repeated");
    }
    const size_t nodes = state_->tree().node_count();
    std::string text = fmt::format("Restored {} nodes; the tree begins at zxid 0x{:x}", nodes, zxid.value);
    shell::Json report = {{"restored", true}, {"nodes", nodes}, {"zxid", shell::hex_text(zxid.value)}};
    if (revision_) {
      text += fmt::format(", and etcd's keyspace at revision {}", *revision_);
      report["revision"] = *revision_;
    }
    shell_.out().show(text, report);
    if (revision_ && lock_delay_ms_ > 0) {
      shell_.complain(fmt::format(
          "No etcd lock is granted for {} s, so that earlier holders notice their loss (--lock-delay)",
          static_cast<double>(lock_delay_ms_) / 1000));
    }
    shell_.complain(
        "Start this server, and the other servers with empty data directories: they copy its data");
    return ExitCode::ok;
  }

  shell::Shell& shell_;
  const shell::Arguments& arguments_;
  const std::string from_;
  const store::DataDirs place_;
  std::unique_ptr<znode::State> state_;
  bool is_isolated_ = false;
  int64_t age_ms_ = 0;
  int64_t lock_delay_ms_ = 0;
  // The highest that clients are known or assumed to have seen
  Zxid newest_;
  int64_t seen_ = 0;  // a revision; 0: none
  std::optional<int64_t> revision_;
};

}  // namespace

ExitCode restore_offline(shell::Shell& shell, const shell::Arguments& arguments) {
  return OfflineRestore(shell, arguments).run();
}

}  // namespace paddock::client::tools
