#include "client/program/shell/history/deletion_point.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "client/program/shell/history/authors.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/input/when.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/trees/etcd_paths.h"
#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/zk_past.h"
#include "client/tree/deletion_start.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

using tree::changes_before;
using tree::DeletionRun;
using tree::is_deletion;
using tree::is_of_ephemeral;

std::optional<NodeChange> newest_change(Shell& shell, PastQuery query) {
  query.most_changes = 1;
  auto view = try_past(shell, std::move(query));
  if (!view || view.value.changes.empty()) return std::nullopt;
  return std::move(view.value.changes.front());
}

bool is_absent_now(Shell& shell, std::string_view path) {
  TreeSession session(shell.zk());
  return tree::is_absent_now(session, path);
}

class DeletionFinder {
 public:
  DeletionFinder(Shell& shell, const std::string& root) : shell_(shell), root_(root) {}

  ExitCode run(PastPoint& point) {
    // The deletion may have gone through another server a moment ago.
    TreeSession session(shell_.zk());
    if (const auto error = tree::sync(session)) return shell_.refuse(error->err, root_);
    is_absent_ = is_absent_now(shell_, root_);
    if (const auto error = tree::find_deletion_start(session, root_, 0, found_))
      return report_error(shell_, error);
    if (is_absent_ && !found_.deletes_root) return refuse_unknown();
    const std::vector<DeletionRun>& runs = found_.runs;
    const std::string doubt = reason_for_doubt();
    std::vector<NodeChange> firsts;
    for (const DeletionRun& found : runs) {
      if (firsts.empty() || !doubt.empty()) firsts.push_back(found.first);
    }
    complete_authors(shell_, firsts);
    if (!doubt.empty()) {
      for (size_t i = 0; i < runs.size(); ++i) {
        shell_.complain(fmt::format("--at {}: before {} deletion{}, the first at {} by {}",
                                    hex_text(runs[i].point()), runs[i].deletions,
                                    runs[i].deletions == 1 ? "" : "s", exact_time_text(firsts[i].time_ms),
                                    author_text(firsts[i])));
      }
      return shell_.wrong_usage(fmt::format("restore: {}. Choose a point with --at", doubt));
    }
    shell_.complain(fmt::format("The deletion of {} began at {}, by {}", root_,
                                exact_time_text(firsts.front().time_ms), author_text(firsts.front())));
    if (runs.size() > 1) {
      shell_.complain(fmt::format("Earlier deletions are not undone; --at {} includes {} more",
                                  hex_text(runs.back().point()),
                                  runs.back().deletions - runs.front().deletions));
    }
    point = {runs.front().point(), 0};
    return mention_earlier_root();
  }

 private:
  // An application may have created the root again, nearly empty, before somebody deleted that one too.
  ExitCode mention_earlier_root() {
    const auto last = newest_change(shell_, changes_before(PastTask::changes, root_, found_.root_czxid));
    if (!last || !is_deletion(*last) || is_of_ephemeral(*last)) return ExitCode::ok;
    tree::DeletionSearch earlier(root_);
    PastView page;
    PastQuery query = changes_before(PastTask::subtree, root_, last->zxid + 1);
    for (bool needs_more = true; needs_more; query.before_zxid = page.zxid) {
      page = try_past(shell_, query).value;
      if (interrupt::requested()) return shell_.interrupted();
      needs_more = page.more;
      for (const NodeChange& change : page.changes) {
        if (earlier.add(change)) continue;
        needs_more = false;
        break;
      }
    }
    if (earlier.runs().empty()) return ExitCode::ok;
    if (const DeletionRun& run = earlier.runs().front(); run.deletions > found_.runs.front().deletions) {
      shell_.complain(fmt::format("{} was also deleted at {}, with {} nodes; --at {} restores those instead",
                                  root_, exact_time_text(run.first.time_ms), run.deletions,
                                  hex_text(run.point())));
    }
    return ExitCode::ok;
  }

  ExitCode refuse_unknown() {
    if (found_.has_hidden) return shell_.refuse(ErrorCode::no_auth, root_);
    note_history_lacks_etcd(shell_, root_);
    return shell_.fail(
        ExitCode::refused,
        fmt::format(
            "This server's history, which is complete since {}, has no deletion of {}. Check "
            "the path, ask another server with -s, or use a backup: restore --from DIR --subtree PATH",
            exact_time_text(found_.oldest_ms), root_));
  }

  // Empty if the last run is the whole deletion.
  std::string reason_for_doubt() const {
    if (!is_absent_) return fmt::format("--at is missing, and {} exists", root_);
    using Doubt = tree::DeletionStart::Doubt;
    if (found_.doubt == Doubt::none) return {};
    if (found_.doubt == Doubt::several_steps) return fmt::format("{} was deleted in several steps", root_);
    if (found_.doubt == Doubt::hidden_changes)
      return "ACLs hide some changes from you, so the deletion may have begun earlier; an administrator sees "
             "all";
    return fmt::format(
        "this server's history is complete only since {}, so it may lack a part of the deletion; "
        "another server (-s) or a backup may have all",
        exact_time_text(found_.oldest_ms));
  }

  Shell& shell_;
  const std::string& root_;
  tree::DeletionStart found_;
  bool is_absent_ = false;
};

}  // namespace

ExitCode find_point_before_deletion(Shell& shell, const std::string& root, PastPoint& point) {
  if (const ExitCode code = check_history_covers(shell, root); code != ExitCode::ok) return code;
  return DeletionFinder(shell, root).run(point);
}

void warn_if_within_deletion(Shell& shell, const std::string& root, int64_t zxid) {
  if (!is_absent_now(shell, root)) return;
  const auto before = newest_change(shell, changes_before(PastTask::subtree, root, zxid + 1));
  if (!before || !is_deletion(*before) || is_of_ephemeral(*before)) return;
  const auto last = newest_change(shell, changes_before(PastTask::changes, root, 0));
  if (!last || last->session != before->session || last->time_ms - before->time_ms > tree::kDeletionPauseMs)
    return;
  shell.complain(fmt::format("At that point, the deletion of {} had already begun. To undo all of it: {}",
                             root, shell.command_text({"restore", "--missing", root})));
}

void suggest_undelete(Shell& shell, const std::string& root, const std::vector<NodeChange>& changes) {
  const auto deleted = std::ranges::find_if(
      changes, [](const NodeChange& change) { return is_deletion(change) && !is_of_ephemeral(change); });
  if (deleted == changes.end() || !is_absent_now(shell, deleted->path)) return;
  std::string_view top = deleted->path;
  while (top != "/" && is_absent_now(shell, parent_path(top))) top = parent_path(top);
  shell.complain("To undo the deletion: " + shell.command_text({"restore", "--missing", std::string(top)}));
  if (is_at_or_below(root, top)) return;
  const auto other = std::find_if(deleted, changes.end(), [top](const NodeChange& change) {
    return !is_deletion(change) || !is_at_or_below(change.path, top);
  });
  if (other == changes.end() || is_deletion(*other)) {
    shell.complain("If it went beyond that subtree, this lists the points to go back to: " +
                   shell.command_text({"restore", "--missing", root}));
  }
}

}  // namespace paddock::client::shell
