#include "client/program/shell/history/deletion_point.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "client/program/shell/history/authors.h"
#include "client/program/shell/history/deletion_search.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/input/when.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/progress.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/trees/etcd_paths.h"
#include "client/program/shell/trees/zk_past.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

// A run that begins so soon after the recorded history does may have begun before it.
constexpr int64_t kHistoryEdgeMs = 5000;

PastQuery changes_before(PastTask task, const std::string& root, int64_t zxid) {
  PastQuery query;
  query.task = task;
  query.paths = {root};
  query.before_zxid = zxid;
  query.data_bytes = 0;
  return query;
}

std::optional<NodeChange> newest_change(Shell& shell, PastQuery query) {
  query.most_changes = 1;
  auto view = try_past(shell, std::move(query));
  if (!view || view.value.changes.empty()) return std::nullopt;
  return std::move(view.value.changes.front());
}

bool is_absent_now(Shell& shell, std::string_view path) {
  return shell.zk().exists(std::string(path)).err == ErrorCode::no_node;
}

class DeletionFinder {
 public:
  DeletionFinder(Shell& shell, const std::string& root) : shell_(shell), root_(root), search_(root) {}

  ExitCode run(PastPoint& point) {
    // The deletion may have gone through another server a moment ago.
    const auto synced = shell_.zk().call<Nothing>(
        [](Client& client, Callback<Nothing> done) { client.sync("/", std::move(done)); });
    if (!synced) return shell_.refuse(synced.err, root_);
    is_absent_ = is_absent_now(shell_, root_);
    if (const ExitCode code = read(); code != ExitCode::ok) return code;
    if (is_absent_ && !has_root_deletion_) return refuse_unknown();
    const std::vector<DeletionRun>& runs = search_.runs();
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
  ExitCode read() {
    Progress progress("read", 0);
    for (PastQuery query = changes_before(PastTask::subtree, root_, 0);; query.before_zxid = page_.zxid) {
      if (const ExitCode code = ask_past(shell_, query, page_); code != ExitCode::ok) return code;
      if (interrupt::requested()) return shell_.interrupted();
      has_hidden_ = has_hidden_ || page_.hidden;
      for (const NodeChange& change : page_.changes) {
        newest_zxid_ = std::max(newest_zxid_, change.zxid);
        if (change.zxid == newest_zxid_ && change.path == root_) has_root_deletion_ = is_deletion(change);
        if (change.zxid == newest_zxid_ && change.path == root_) root_czxid_ = change.before.stat.czxid;
        if (change.zxid > page_.oldest_zxid && !is_of_ephemeral(change)) oldest_zxid_ = change.zxid;
        if (!search_.add(change)) return ExitCode::ok;
      }
      progress.add(page_.changes.size());
      if (!page_.more) return ExitCode::ok;
    }
  }

  // An application may have created the root again, nearly empty, before somebody deleted that one too.
  ExitCode mention_earlier_root() {
    const auto last = newest_change(shell_, changes_before(PastTask::changes, root_, root_czxid_));
    if (!last || !is_deletion(*last) || is_of_ephemeral(*last)) return ExitCode::ok;
    DeletionSearch earlier(root_);
    PastQuery query = changes_before(PastTask::subtree, root_, last->zxid + 1);
    for (bool needs_more = true; needs_more; query.before_zxid = page_.zxid) {
      page_ = try_past(shell_, query).value;
      if (interrupt::requested()) return shell_.interrupted();
      needs_more = page_.more;
      for (const NodeChange& change : page_.changes) {
        if (earlier.add(change)) continue;
        needs_more = false;
        break;
      }
    }
    if (earlier.runs().empty()) return ExitCode::ok;
    if (const DeletionRun& run = earlier.runs().front(); run.deletions > search_.runs().front().deletions) {
      shell_.complain(fmt::format("{} was also deleted at {}, with {} nodes; --at {} restores those instead",
                                  root_, exact_time_text(run.first.time_ms), run.deletions,
                                  hex_text(run.point())));
    }
    return ExitCode::ok;
  }

  ExitCode refuse_unknown() {
    if (has_hidden_) return shell_.refuse(ErrorCode::no_auth, root_);
    note_history_lacks_etcd(shell_, root_);
    return shell_.fail(
        ExitCode::refused,
        fmt::format(
            "This server's history, which is complete since {}, has no deletion of {}. Check "
            "the path, ask another server with -s, or use a backup: restore --from DIR --subtree PATH",
            exact_time_text(page_.oldest_ms), root_));
  }

  // Empty if the last run is the whole deletion.
  std::string reason_for_doubt() const {
    if (!is_absent_) return fmt::format("--at is missing, and {} exists", root_);
    if (search_.is_ambiguous()) return fmt::format("{} was deleted in several steps", root_);
    if (has_hidden_)
      return "ACLs hide some changes from you, so the deletion may have begun earlier; an administrator sees "
             "all";
    const DeletionRun& last = search_.runs().front();
    const bool is_cut = page_.details.limit != static_cast<int32_t>(PastLimit::none);
    const bool is_at_edge =
        is_cut && oldest_zxid_ == last.first.zxid && last.first.time_ms - page_.oldest_ms < kHistoryEdgeMs;
    if (last.point() > page_.oldest_zxid && !is_at_edge) return {};
    return fmt::format(
        "this server's history is complete only since {}, so it may lack a part of the deletion; "
        "another server (-s) or a backup may have all",
        exact_time_text(page_.oldest_ms));
  }

  Shell& shell_;
  const std::string& root_;
  DeletionSearch search_;
  PastView page_;
  int64_t newest_zxid_ = 0;  // of the changes that were read
  int64_t oldest_zxid_ = 0;  // of those after the last gap
  int64_t root_czxid_ = 0;   // of the root that was deleted last
  bool is_absent_ = false;
  bool has_root_deletion_ = false;
  bool has_hidden_ = false;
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
  if (!last || last->session != before->session || last->time_ms - before->time_ms > kDeletionPauseMs) return;
  shell.complain(fmt::format("At that point, the deletion of {} had already begun. To undo all of it: {}",
                             root, shell.command_text({"restore", "--missing", root})));
}

void suggest_undelete(Shell& shell, const std::vector<NodeChange>& changes) {
  const auto deleted = std::ranges::find_if(
      changes, [](const NodeChange& change) { return is_deletion(change) && !is_of_ephemeral(change); });
  if (deleted == changes.end() || !is_absent_now(shell, deleted->path)) return;
  std::string_view top = deleted->path;
  while (top != "/" && is_absent_now(shell, parent_path(top))) top = parent_path(top);
  shell.complain("To undo the deletion: " + shell.command_text({"restore", "--missing", std::string(top)}));
}

}  // namespace paddock::client::shell
