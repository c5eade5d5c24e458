#include "client/program/offline/etcd_undo_revision.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/input/when.h"
#include "client/program/shell/output/progress.h"
#include "client/program/shell/trees/zk_past.h"
#include "client/versions.h"
#include "protocol/base/text.h"
#include "server/history/stamp_lookup.h"

namespace paddock::client::tools {
namespace {

using etcd_snapshot::UndoRequest;
using shell::ExitCode;
using shell::Shell;

constexpr size_t kMostRevisionsNamed = 16;

// The transactions of the revisions from `first` on, without a gap.
struct RevisionTimes {
  int64_t first = 0;
  std::vector<history::Stamp> stamps;
};

ExitCode read_revision_times(Shell& shell, UndoLink& link, RevisionTimes& times) {
  shell::Progress progress("revisions read", 0);
  const int64_t last = link.status().revision;
  for (int64_t next = 0; next <= last;) {
    if (shell::interrupt::requested()) return shell.interrupted();
    if (const ExitCode code = link.send({.step = UndoRequest::stamps, .revision = next});
        code != ExitCode::ok)
      return code;
    if (link.reply().stamps.empty()) break;
    for (const etcd_snapshot::RevisionStamp& stamp : link.reply().stamps) {
      // The first stamp, or a compaction has overtaken the reading.
      if (times.stamps.empty() || stamp.revision != next) times = {stamp.revision, {}};
      times.stamps.push_back({Zxid{stamp.zxid}, stamp.time_ms});
      next = stamp.revision + 1;
    }
    progress.add(link.reply().stamps.size());
  }
  return ExitCode::ok;
}

// A server without a change history has measured no steps of the clock.
ExitCode read_clock(Shell& shell, UndoLink& link, history::ClockSpans& spans) {
  const auto view = link.connection().call<PastView>([](Client& client, Callback<PastView> done) {
    PastQuery query;
    query.task = history::kReadClockTask;
    query.paths = {"/"};
    ask_past(client, query, std::move(done));
  });
  if (view && view.value.reach == PastReach::not_kept) return ExitCode::ok;
  std::optional<history::ClockSpans> decoded;
  if (view && !view.value.names.empty()) decoded = history::decode_clock(view.value.names.front());
  if (!decoded) {
    return shell.refuse(view ? ErrorCode::marshalling_error : view.err, "the change history",
                        "try again, or give --at a revision");
  }
  spans = std::move(*decoded);
  return ExitCode::ok;
}

ExitCode refuse_early_point(UndoLink& link, const RevisionTimes& times) {
  const etcd_snapshot::UndoStatus& status = link.status();
  const int64_t floor = status.keyspace.revision_floor;
  const std::string earliest =
      times.stamps.empty()
          ? fmt::format("revision {}", status.revision)
          : fmt::format("{}, at revision {}", shell::exact_time_text(times.stamps.front().ms), times.first);
  if (status.compact_revision > floor)
    return link.refuse_lost_history("The revision of that time is compacted; the history begins " + earliest);
  if (floor == 1 && status.keyspace.generation == 1)
    return link.refuse_lost_history("That time is before the etcd keyspace was created, " + earliest);
  return link.refuse_lost_history(fmt::format(
      "That time is before an import, a restore or a forced recovery, which is at revision {}; times can be "
      "resolved from {}",
      floor, earliest));
}

ExitCode find_revision_at(Shell& shell, UndoLink& link, const PastPoint& point, int64_t& revision) {
  if (point.zxid > link.status().zxid)
    return shell.fail(ExitCode::refused, "That zxid lies in the future. Nothing was changed");
  RevisionTimes times;
  if (const ExitCode code = read_revision_times(shell, link, times); code != ExitCode::ok) return code;
  std::vector<int64_t> found;
  if (point.zxid != 0) {
    const auto count =
        std::count_if(times.stamps.begin(), times.stamps.end(),
                      [&](const history::Stamp& stamp) { return stamp.zxid.value <= point.zxid; });
    if (count > 0) found.push_back(times.first + count - 1);
  } else {
    history::ClockSpans clock;
    if (const ExitCode code = read_clock(shell, link, clock); code != ExitCode::ok) return code;
    for (const size_t index : history::resolve_stamp(times.stamps, clock, point.ms)) {
      if (found.size() < kMostRevisionsNamed) found.push_back(times.first + static_cast<int64_t>(index));
    }
  }
  if (found.empty()) return refuse_early_point(link, times);
  if (found.size() > 1) {
    return shell.wrong_usage(fmt::format(
        "That time is ambiguous: the server's clock was set back and passed it twice. Give a revision "
        "instead: {}",
        fmt::join(found, " or ")));
  }
  revision = found.front();
  return ExitCode::ok;
}

}  // namespace

ExitCode check_revision_text(Shell& shell, const std::string& when) {
  const std::string_view text = trim(when);
  if (!text.empty() && text.find_first_not_of("0123456789", text.starts_with('-') ? 1 : 0) == text.npos) {
    if (paddock::parse_number(text).value_or(0) > 0) return ExitCode::ok;
    return shell.wrong_usage(fmt::format("--at: '{}' is not a revision; revisions go from 1 to 2^47", when));
  }
  const auto point = shell::parse_when(when, shell::clock_ms());
  return point ? ExitCode::ok : shell.wrong_usage("--at: " + point.fault().message);
}

ExitCode find_revision(Shell& shell, UndoLink& link, const std::string& when, int64_t& revision) {
  const etcd_snapshot::UndoStatus status = link.status();
  revision = paddock::parse_number(trim(when)).value_or(0);
  if (revision > 0 && revision >= status.compact_revision && revision <= status.revision) return ExitCode::ok;
  if (const auto point = shell::parse_when(when, shell::clock_ms()))
    return find_revision_at(shell, link, *point, revision);
  if (revision < status.compact_revision) return link.refuse_compacted(revision);
  return shell.wrong_usage(
      fmt::format("--at: {} lies in the future; the keyspace is at revision {}", revision, status.revision));
}

}  // namespace paddock::client::tools
