// The findings about the data in memory and on disk.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/reports/rules.h"

namespace paddock::reports {

void check_state(const ServerReport& report, const ServerFindings& out) {
  if (report.is_state_wrong) {
    out.add(Condition::state_corrupt, Severity::critical, "wrong data in memory",
            report.is_serving() ? "serves data that fails its checksums, because no server has better data"
                                : "has wrong data in memory, and serves no clients until it is repaired",
            "Start all voters. If the finding stays, restore a backup. See "
            "docs/troubleshooting.md#data-corruption.");
  } else if (!report.differs_from.empty()) {
    const std::string others = fmt::format("server{} {}", report.differs_from.size() > 1 ? "s" : "",
                                           fmt::join(report.differs_from, ", "));
    out.add(Condition::replicas_differ, Severity::warning, "data differs from " + others,
            "has other data than " + others,
            report.cannot_save_tree
                ? "A quorum agrees on other data, but this server cannot save its own first. Free space in "
                  "its dataDir; the log event state_not_repaired gives the cause."
                : "Compare them with `paddock diff`, and let the right one lead. Then start all voters on "
                  "this release, so that a quorum can decide. See docs/troubleshooting.md#data-corruption.");
  } else if (!report.saved_tree.empty()) {
    out.add(Condition::state_repaired, Severity::warning, "data was replaced by the quorum's",
            "had other data than a quorum of the voters, and has copied theirs",
            fmt::format("Its previous data is kept in its dataDir: compare it with `paddock diff "
                        "snapshot:DATADIR/paddock/{} /`. A restart clears this finding.",
                        report.saved_tree));
  } else if (report.state_tolerated > 0) {
    out.add(
        Condition::state_corrupt, Severity::warning, "unresolved digest mismatch",
        "has continued after a digest mismatch, because no server had better data",
        "Check the transaction that the log event state_not_repaired names. A restart clears this finding.");
  } else if (report.state_repairs > 0) {
    out.add(Condition::state_repaired, Severity::warning, "data in memory was repaired",
            "has found wrong data in its memory, and has repaired it",
            "Test the memory of its machine. A restart clears this finding.");
  }
}

void check_storage(const ServerReport& report, const ServerFindings& out) {
  constexpr int64_t kRecentRepairMs = 86'400'000;
  if (!report.scrub) return;
  const ServerReport::Scrub& scrub = *report.scrub;
  if (!scrub.corrupt.empty()) {
    out.add(Condition::storage_corrupt, scrub.is_repair_failing ? Severity::critical : Severity::warning,
            "corrupt " + scrub.corrupt,
            fmt::format("has a corrupt {}, and {}", scrub.corrupt,
                        scrub.is_repair_failing ? "cannot repair it" : "is repairing it from memory"),
            "Do not restart it before the repair is complete. `paddock events` gives the file, and the "
            "reason if the repair fails.");
  }
  if (!scrub.repair_age_ms) return;
  const std::string age = duration_text(*scrub.repair_age_ms);
  out.add(Condition::storage_repaired,
          *scrub.repair_age_ms < kRecentRepairMs ? Severity::warning : Severity::info,
          fmt::format("corruption repaired {} ago", age),
          fmt::format("repaired corrupt files {} ago ({}; repairs on this disk: {})", age, scrub.repaired,
                      scrub.repairs),
          "Check the device and the kernel's log, and replace the disk.");
}

void check_history_backlog(const ServerReport& report, const ServerFindings& out) {
  // A few changes wait for more, however fast the disk is.
  constexpr int64_t kLagMs = 5000;
  constexpr int64_t kLagBytes = int64_t{8} << 20;
  if (!report.history) return;
  const ServerReport::History& history = *report.history;
  const std::string for_disk =
      "Give the volume of dataDir more bandwidth, or write less. If you need no undo, "
      "paddock.history.hours=0 turns the history off and deletes it.";
  const bool is_lagging = history.lag_ms >= kLagMs && history.unwritten_bytes >= kLagBytes;
  if (is_lagging) {
    const std::string lag = duration_text(history.lag_ms);
    out.add(Condition::history_lagging, Severity::info, fmt::format("change history {} behind", lag),
            fmt::format("writes its change history {} late, and holds {} MiB of it in memory", lag,
                        history.unwritten_bytes >> 20),
            for_disk);
  }
  // A skipped transaction shows as a gap only once the changes before it are written.
  if (history.has_dropped && (history.limit == "gap" || is_lagging)) {
    out.add(
        Condition::history_gap, Severity::info, "gap in the change history",
        "has left changes out of its change history, so it cannot undo across that gap",
        "Ask another server with -s. `paddock events` gives the cause. If it is a slow disk: " + for_disk);
  }
}

void check_history(const ServerReport& report, const ServerFindings& out) {
  if (!report.history || (report.history->limit != "size" && report.history->limit != "disk")) return;
  const std::string reach = duration_text(report.history->reach_ms);
  out.add(Condition::short_history, Severity::info, "change history reaches back " + reach,
          "has a change history that reaches back only " + reach,
          report.history->limit == "size" ? "Raise paddock.history.maxBytes to keep more."
                                          : "Free disk space or enlarge the disk to keep more.");
}

}  // namespace paddock::reports
