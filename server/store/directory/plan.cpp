#include "server/store/directory/plan.h"

#include <fmt/ranges.h>

#include <optional>
#include <string>
#include <utility>

#include "protocol/base/text.h"

namespace paddock::store {
namespace {

using Action = StartPlan::Action;

constexpr std::string_view kLossAdvice =
    "This server may have lost votes or writes that it acknowledged, so it cannot use this data. If it "
    "belongs to an ensemble whose other servers have a quorum with intact data, move the paddock directories "
    "out of dataDir and dataLogDir and start it again: it copies the data from the leader. If it is "
    "standalone, restore a backup";

class StartPlanner {
 public:
  StartPlanner(const Survey& survey, const StartIntent& intent)
      : survey_(survey),
        intent_(intent),
        store_(survey.store),
        java_(survey.java),
        is_complete_(survey.data.has(kFormatFile)) {}

  StartPlan plan() const {
    if (const Status usable = check_directories(); !usable) return refuse(usable.fault());
    if (const auto import = plan_import()) return *import;
    const Status files = check_files();
    if (const Status& intact = files ? survey_.loaded : files; !intact) return plan_failure(intact.fault());
    if (java_.has_data && !survey_.comparison) return {Action::open};
    if (survey_.comparison && survey_.comparison->data == JavaData::ahead) {
      if (!intent_.is_tool) return {Action::import_later_data};
      return refuse(make_fault("{} is ahead of {}, so an export would lack ZooKeeper's latest writes",
                               survey_.dirs.java().data, store_.data));
    }
    if (!survey_.damage.empty() && !intent_.is_member && survey_.current_epoch() == 0) {
      return refuse(make_fault("{}. {}. `paddock histories show {}` lists the quarantined data",
                               survey_.damage, kLossAdvice, survey_.absolute_dirs.arguments()));
    }
    if (!intent_.is_member && !intent_.is_tool && awaits_seen_data()) {
      return refuse(make_fault(
          "this server holds no data, but has seen some in its ensemble or before a mount or a move, so it "
          "does not start standalone. Restore its server.N lines, unmount the volume that hides the data, "
          "replace {} with the directory that was moved, or restore a backup. To start empty, wipe its data "
          "directory, or delete {}",
          store_.data, kDataSeenFile.in(store_.data)));
    }
    if (is_member_alone()) return refuse_member_alone();
    if (survey_.comparison) return plan_earlier_java_data(*survey_.comparison);
    if (intent_.is_member && survey_.has_only_sessions && !survey_.is_copy) return {Action::start_over};
    return {is_complete_ ? Action::open : Action::create};
  }

 private:
  static StartPlan refuse(Fault reason) { return {Action::refuse, std::move(reason)}; }

  bool awaits_seen_data() const {
    return survey_.data.has(kDataSeenFile) && !survey_.data.has(kImportedFile) &&
           survey_.current_epoch() == 0;
  }

  bool is_member_alone() const {
    return !intent_.is_member && !intent_.is_tool && !survey_.other_voters.empty() && !survey_.is_copy;
  }

  StartPlan refuse_member_alone() const {
    Fault reason = make_fault(
        "{} belongs to an ensemble with other voters (server.{}), but the configuration lists none. Alone, "
        "this server could lack writes, and serve beside that ensemble. Restore the server.N lines. To "
        "continue alone, stop the other servers for good, and run `paddock histories continue {}`",
        store_.data, fmt::join(survey_.other_voters, ", server."), survey_.absolute_dirs.arguments());
    reason.error_number = ENOLINK;
    return refuse(std::move(reason));
  }

  Status check_directories() const {
    const bool lacks_data_dir = !survey_.data.exists && !java_.data_exists;
    if (!intent_.autocreates_directories && (lacks_data_dir || (!survey_.log.exists && !java_.log_exists))) {
      return make_fault(
          "{} is missing, and datadir.autocreate is false. If this server is new, create the directory; "
          "otherwise check that its disk is mounted",
          lacks_data_dir ? store_.data : store_.log);
    }
    if (!survey_.etcd_member.empty()) {
      return make_fault("{} holds the data of a server that was started with etcd's flags. Set dataDir to it",
                        survey_.etcd_member);
    }
    if (!survey_.format) return survey_.format;
    if (survey_.data.has(kRestoringFile) && !is_complete_) return interrupted_restore();
    // A member must not await a leader here: that may be one of the accidental ensemble.
    if (survey_.is_mismatched && is_complete_ && survey_.log.has(kFormatFile)) {
      return make_fault(
          "{} and {} belong to different stores, as when the server has run before its volumes were mounted. "
          "Check dataDir and dataLogDir, mount both volumes, and start again. If one of them is lost, reset "
          "this server or restore a backup",
          store_.data, store_.log);
    }
    if (!java_.late_writes) return java_.late_writes;
    if (!is_complete_ || survey_.log.has(kFormatFile) || !survey_.data.has_log()) return ok_status();
    return make_fault(
        "{0} holds this server's log, but dataLogDir now points to {1}, which has no log. Restore the "
        "previous dataLogDir, or stop the server and run this as its user: `mkdir -p {3} && "
        "mv {2}/wal* {3} && cp {2}/FORMAT {3}`",
        store_.data, store_.log, shell_word(survey_.absolute_dirs.store().data),
        shell_word(survey_.absolute_dirs.store().log));
  }

  std::optional<StartPlan> plan_import() const {
    const bool is_importing = survey_.data.has(kImportingFile);
    if (is_complete_ && !intent_.is_tool && java_.has_guard && (is_importing || java_.stale_copy))
      return is_member_alone() ? refuse_member_alone() : StartPlan{Action::discard_leftovers};
    if (is_complete_ && java_.can_finish_import) return StartPlan{Action::finish_import};
    if ((java_.has_data || !is_complete_) && !java_.placement) return refuse(java_.placement.fault());
    if (is_complete_) return std::nullopt;
    if (java_.has_data && survey_.data.has(kEpochsFile) && !is_importing)
      return refuse_loss(lost_format(store_, "an epochs file next to an Apache ZooKeeper server's data"));
    if (java_.has_data) return StartPlan{Action::import};
    // If only version-2 is a volume, a new container has lost the data that the last one imported.
    if (intent_.is_member || java_.kept_on_volume.empty()) return std::nullopt;
    return refuse(make_fault(
        "{} was imported, but {} holds no data. Put all of dataDir and dataLogDir on volumes. To import "
        "those files again, move them back into version-2. To start empty, remove that directory",
        java_.kept_on_volume, store_.data));
  }

  Status check_files() const {
    if (is_complete_ && !survey_.log.has(kFormatFile)) {
      return make_fault(FaultKind::corrupt,
                        "{} is missing, but {} belongs to a server that has run before: its log is elsewhere "
                        "or lost. Check dataLogDir, and that its disk is mounted",
                        kFormatFile.in(store_.log), store_.data);
    }
    if (survey_.has_orphaned_log) {
      const Fault lost = lost_format(store_, "records in the log");
      return reword_fault(lost, "{}. Check dataDir, and that its disk is mounted", lost.message);
    }
    if (!survey_.base) return survey_.base.fault();
    if (!is_complete_ && *survey_.base != Base()) return lost_format(store_, "a BASE");
    if (is_complete_ && !survey_.has_segments) {
      return make_fault(
          FaultKind::corrupt, "{}: the log is missing, although this server has run before{}",
          wal_directory(store_, survey_.base->number),
          survey_.log.has_log()
              ? ". The log beside it belongs to other data, as after a mount over a member that had recovered"
              : "");
    }
    if (!survey_.epochs) return survey_.epochs.fault();
    if (!is_complete_ && survey_.epochs->value_or(Epochs()) != Epochs())
      return lost_format(store_, "epochs other than 0");
    // The next start would take the files that are left for another base, and remove them.
    if (!is_complete_ && !survey_.damage.empty() &&
        (survey_.data.has_part(kCheckpointPart) || survey_.data.has_part(kSnapshotPart) ||
         survey_.log.has_log()))
      return lost_format(store_, "the rest of an interrupted quarantine");
    if (!is_complete_ || *survey_.epochs) return ok_status();
    return make_fault(FaultKind::corrupt,
                      "{} is missing, although this server has run before, so it does not know which leaders "
                      "it has accepted",
                      kEpochsFile.in(store_.data));
  }

  StartPlan plan_failure(const Fault& fault) const {
    if (!is_corruption(fault)) return refuse(fault);
    // An earlier version that repeated a restore removed the data before FORMAT.
    if (survey_.data.has(kRestoringFile)) return refuse(interrupted_restore());
    const bool quarantines = intent_.is_member && !java_.has_data;
    const bool lacks_disk =
        survey_.has_orphaned_log || (is_complete_ && survey_.base && !survey_.has_segments);
    if (quarantines && lacks_disk && !intent_.replaces_missing_disk)
      return {Action::await_disk, {fault.message, FaultKind::other, ENOMEDIUM}};
    StartPlan plan = quarantines ? StartPlan{Action::quarantine, fault} : refuse_loss(fault);
    if (!survey_.as_live_copy) return plan;
    const auto& [last, doubt] = *survey_.as_live_copy;
    plan.reason.message += fmt::format(
        ". If this is a copy of a running server, it can be opened up to zxid 0x{:x}{}{}. To do that, run "
        "this "
        "while the server is stopped: `paddock histories accept-copy {}`",
        last.value, doubt.empty() ? "" : ", but it may lack writes from before it began: ", doubt,
        survey_.absolute_dirs.arguments());
    return plan;
  }

  StartPlan plan_earlier_java_data(const JavaComparison& comparison) const {
    const std::string java = survey_.dirs.java().data;
    const std::string restore = fmt::format(
        "To restore a snapshot, move the files of version-2 out of dataDir, and run `paddock histories aside "
        "{}` and `paddock restore --from SNAPSHOT {}`. See docs/restore.md",
        survey_.absolute_dirs.arguments(), survey_.absolute_dirs.arguments("--data-dir"));
    if (comparison.data == JavaData::unrelated) {
      return refuse(make_fault(
          "{} holds data of an Apache ZooKeeper server and {} holds data of this one, and neither can be "
          "shown to continue the other: {}. Move away the directory that you do not want to use. {}",
          java, store_.data, comparison.reason, restore));
    }
    if (intent_.is_tool && !java_.is_unfinished_export) return {Action::open};
    if (comparison.data == JavaData::superseded) return {Action::open_and_retire};
    return refuse(make_fault(
        "{} would be ignored, because this server's data is in {}. To keep that data, remove the files from "
        "version-2. {}",
        java_.newest_snapshot.empty() ? java : java_.newest_snapshot, store_.data, restore));
  }

  StartPlan refuse_loss(const Fault& loss) const {
    return refuse(intent_.is_tool ? loss : reword_fault(loss, "{}. {}", loss.message, kLossAdvice));
  }

  Fault interrupted_restore() const {
    return make_fault(
        "{0}: an offline restore was interrupted. Run `paddock restore --from BACKUP {1}` again, or "
        "`paddock -s SOURCE import {1}` if that began it",
        store_.data, survey_.absolute_dirs.arguments("--data-dir"));
  }

  const Survey& survey_;
  const StartIntent& intent_;
  const StoreDirectories& store_;
  const Survey::Java& java_;
  const bool is_complete_;
};

}  // namespace

StartPlan plan_start(const Survey& survey, const StartIntent& intent) {
  return StartPlanner(survey, intent).plan();
}

Fault lost_format(const StoreDirectories& store, std::string_view what) {
  return make_fault(FaultKind::corrupt,
                    "{} is missing, although other data exists ({}): part of this server's data is lost",
                    kFormatFile.in(store.data), what);
}

}  // namespace paddock::store
