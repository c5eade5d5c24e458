#include "server/history/responder.h"

#include <algorithm>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/base/paths.h"
#include "protocol/jute/codec.h"
#include "server/history/change_list.h"
#include "server/history/hashes.h"
#include "server/history/node_lookup.h"
#include "server/history/stamp_lookup.h"
#include "znode/tree.h"

namespace paddock::history {
namespace {

using client::PastReach;
using client::PastTask;

// Beyond this size the client asks again for the rest.
constexpr size_t kAnswerBytes = 4 << 20;
// Each page of one node's children costs as much as all of them, so these pages are larger.
constexpr size_t kNamesBytes = 16 << 20;
// A lookup that would load more data is repeated with a fraction of the paths.
constexpr size_t kMostLoadedData = 8 << 20;
constexpr size_t kShrinkFactor = 4;
// Limits each value of a transaction that is too large to list in full. The client fetches the rest by path.
constexpr size_t kExcerptBytes = 256;
constexpr size_t kMostReportedGaps = 100;

client::PastGap gap_record(const Span& gap) {
  return {gap.after.value, gap.after_ms, gap.until.value, gap.until_ms};
}

class Responder {
 public:
  Responder(const Timeline& timeline, const Query& query, const znode::Options& options,
            const Retention& retention, const WindowLimits& limits)
      : timeline_(timeline),
        query_(query),
        viewer_(*query.who, options),
        limits_(limits),
        reach_(reach_of(timeline, retention)) {}

  Result<Response> run() {
    describe_reach();
    // Whatever the history still has of the time since that point is useful.
    const auto location = query_.task == PastTask::last_acls
                              ? Location{PastReach::reached, std::max(query_.at, reach_.first)}
                              : locate(timeline_, reach_, query_);
    if (!location.ok()) return location.fault();
    answer_.zxid = location->zxid.value;
    if (location->reach != PastReach::reached) {
      refuse(*location);
    } else if (Status done = perform(location->zxid); !done.ok()) {
      return done.fault();
    }
    if (next_) return Response{query_.connection, ErrorCode::ok, {}, next_};
    answer_.details = std::move(details_);
    return Response{query_.connection, ErrorCode::ok, jute::encoded(answer_)};
  }

 private:
  void describe_reach() {
    answer_.oldest_zxid = reach_.complete.value;
    answer_.oldest_ms = reach_.complete_ms;
    details_.limit = static_cast<int32_t>(reach_.limit);
    details_.first_zxid = reach_.first.value;
    details_.first_ms = reach_.first_ms;
    const size_t count = reach_.gaps.size();
    for (size_t i = count - std::min(count, kMostReportedGaps); i < count; ++i)
      details_.gaps.items.push_back(gap_record(reach_.gaps[i]));
  }

  void refuse(const Location& location) {
    answer_.reach = static_cast<int32_t>(location.reach);
    answer_.nodes = {};
    answer_.names = {};
    if (location.reach != PastReach::too_old) return;
    details_.refusal = static_cast<int32_t>(location.refusal);
    details_.candidates.items = location.candidates;
    answer_.oldest_zxid = (location.gap ? location.gap->until : reach_.first).value;
    answer_.oldest_ms = location.gap ? location.gap->until_ms : reach_.first_ms;
    if (location.gap && location.refusal == client::PastRefusal::gap)
      details_.gaps.items = {gap_record(*location.gap)};
  }

  Status perform(Zxid point) {
    switch (query_.task) {
      case PastTask::nodes:
        return read_nodes(point);
      case PastTask::children:
      case PastTask::families:
        return list_children(point);
      case PastTask::names:
      case PastTask::moves:
        return list_all_names();
      case PastTask::changes:
        return list_changes();
      case PastTask::subtree:
        return list_subtree();
      case PastTask::onward:
        return stream(point);
      case PastTask::last_acls:
        return list_last_acls(point);
      case PastTask::locate:
      case PastTask::purge:
        break;
    }
    return ok_status();
  }

  static LiveNodes live_nodes(const Query& query) {
    return {query.paths, query.present, query.nearest, query.now};
  }

  // --- Point-in-time reads

  Status read_nodes(Zxid point) {
    std::vector<NodeCursor> cursors;
    for (size_t count = query_.paths.size(); cursors.empty();
         count = std::max<size_t>(1, count / kShrinkFactor)) {
      auto found = nodes_at(timeline_, live_nodes(query_).part(0, count), point, viewer_,
                            {SIZE_MAX, count > 1 ? kMostLoadedData : SIZE_MAX, true});
      if (!found.ok()) return found.fault();
      cursors = std::move(*found);
    }
    for (const NodeCursor& cursor : cursors) {
      if (!cursor.is_known) return refuse(hidden_by_gap(reach_, point)), ok_status();
      if (bytes_ > kAnswerBytes) break;
      add_node(cursor);
    }
    return ok_status();
  }

  Status list_children(Zxid point) {
    const bool is_single = query_.task == PastTask::children;
    const LiveNodes live = live_nodes(query_).part(0, query_.children.size());
    const auto parents = nodes_at(timeline_, live, point, viewer_, {0, SIZE_MAX, true});
    if (!parents.ok()) return parents.fault();
    const auto children = children_at(timeline_, live, point, viewer_, *parents, query_.children,
                                      is_single ? query_.after : std::string_view());
    if (!children.ok()) return children.fault();
    for (size_t i = 0; i < parents->size(); ++i) {
      const ChildNames& names = (*children)[i];
      if (!(*parents)[i].is_known || !names) return refuse(hidden_by_gap(reach_, point)), ok_status();
      if (is_single) {
        add_names(*names);
      } else if (!add_family(query_.paths[i], *names)) {
        break;
      }
      add_node((*parents)[i]);
    }
    return ok_status();
  }

  // The tasks `names` and `moves` go back through the whole history. A name is listed if the client may read
  // the parent as it was at one of the child's changes.
  Status list_all_names() {
    auto parents = nodes_at(timeline_, live_nodes(query_), query_.now, viewer_, {0});
    if (!parents.ok()) return parents.fault();
    const bool is_single = query_.task == PastTask::names;
    std::set<std::string, std::less<>> names;
    if (is_single && !parents->front().is_hidden())
      names.insert(query_.children.front().begin(), query_.children.front().end());
    std::unordered_map<std::string_view, NodeCursor*> cursors;
    std::vector<uint64_t> keys;
    for (size_t i = 0; i < (is_single ? 1 : parents->size()); ++i) {
      cursors.emplace(query_.paths[i], &(*parents)[i]);
      keys.push_back(key_of(query_.paths[i]));
    }
    auto gap = reach_.gaps.rbegin();
    const auto take = [&](const Record& record, const auto&) {
      for (; gap != reach_.gaps.rend() && record.zxid <= gap->after; ++gap) {
        for (NodeCursor& parent : *parents) parent.is_known = false;
      }
      if (const auto own = cursors.find(record.path); own != cursors.end())
        own->second->step_back(record, viewer_, 0);
      if (record.path.size() < 2 || record.path.front() != '/') return true;
      const auto parent = cursors.find(parent_path(record.path));
      if (parent == cursors.end()) return true;
      const std::string_view name = is_single ? last_component(record.path) : record.path;
      if (parent->second->is_readable() && name > query_.after && !names.contains(name)) names.emplace(name);
      if (record.parent) parent->second->step_back(*record.parent);
      return true;
    };
    if (Status done = timeline_.walk_back(reach_.first, query_.now, keys, take); !done.ok()) return done;
    add_names({names.begin(), names.end()});
    if (is_single && parents->front().is_known) add_node(parents->front());
    return ok_status();
  }

  void add_node(const NodeCursor& cursor) {
    answer_.nodes.items.push_back(cursor.show(viewer_, storage_));
    bytes_ += jute::encoded_size(answer_.nodes.items.back());
  }

  void add_names(const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      answer_.more = bytes_ > kNamesBytes;
      if (answer_.more) return;
      answer_.names.items.emplace_back(storage_.keep(name));
      bytes_ += 4 + name.size();
    }
  }

  // Returns false if the names do not fit.
  bool add_family(const std::string& parent, const std::vector<std::string>& names) {
    for (const std::string& name : names) bytes_ += 4 + parent.size() + 1 + name.size();
    if (bytes_ > kAnswerBytes) return false;
    const std::string prefix = parent == "/" ? parent : parent + "/";
    for (const std::string& name : names) answer_.names.items.emplace_back(storage_.keep(prefix + name));
    return true;
  }

  // --- Changes

  // Beyond kAnswerBytes, further ACLs are reported as hidden.
  Status list_last_acls(Zxid point) {
    const znode::Identities nobody;
    const Viewer stranger(nobody, viewer_.options());
    std::set<std::pair<size_t, std::string>> reported;  // a hidden ACL is empty here
    return each_deletion(timeline_, query_.paths, point, [&](size_t path, const Image& image) {
      const auto kind =
          znode::kind_of_owner(image.stat.ephemeral_owner, znode::owner_rules(viewer_.options()));
      if (kind == znode::NodeKind::ephemeral || stranger.permissions(image.acl).may_read) return;
      const Permissions permissions = viewer_.permissions(image.acl);
      std::pair<size_t, std::string> entry{path, image.acl};
      if (reported.contains(entry)) return;
      const bool is_shown = permissions.may_read && bytes_ <= kAnswerBytes;
      if (!is_shown) entry.second.clear();
      if (!reported.insert(entry).second) return;
      client::PastChange& change = answer_.changes.items.emplace_back();
      change.path = storage_.keep(query_.paths[path]);
      change.before.presence =
          static_cast<int32_t>(is_shown ? client::Presence::present : client::Presence::hidden);
      if (is_shown) change.before.acl = storage_.acl(entry.second, permissions.may_administer);
      change.before.acl_is_whole = is_shown && permissions.may_administer;
      bytes_ += jute::encoded_size(change) + entry.second.size();
    });
  }

  Zxid newest_wanted() const {
    return query_.before == Zxid{} ? query_.now : std::min(query_.now, Zxid{query_.before.value - 1});
  }
  // The changes after this transaction are wanted.
  Zxid lower_bound() const { return std::max(reach_.first, std::min(query_.after_zxid, query_.now)); }
  size_t most_changes() const {
    const bool has_limit = query_.options && query_.options->most_changes > 0;
    return has_limit ? static_cast<size_t>(query_.options->most_changes) : SIZE_MAX;
  }

  void take_changes(ChangeList& list, bool has_more) {
    answer_.hidden = list.has_hidden();
    answer_.more = has_more;
    answer_.changes.items = std::move(list.changes());
    if (answer_.changes.size() <= most_changes() || query_.task == PastTask::onward) return;
    answer_.changes.items.resize(most_changes());
    answer_.more = true;
  }

  Status list_changes() {
    ChangeList list(query_, viewer_, storage_);
    Window window{newest_wanted(), {}, true};
    while (window.has_more && list.bytes() < limits_.bytes && list.changes().size() < most_changes()) {
      // Windows without a visible change must not become tiny.
      const size_t wanted = list.has_hidden() ? SIZE_MAX : most_changes() - list.changes().size();
      const auto selection = select_backward(timeline_, query_, lower_bound(), window.after, wanted, limits_);
      if (!selection.ok()) return selection.fault();
      window = selection->window;
      if (window.after >= window.until) continue;
      auto cursors = nodes_at(timeline_, live_nodes(query_), window.until, viewer_, {query_.data_bytes});
      if (!cursors.ok()) return cursors.fault();
      if (Status done = list.add(timeline_, window, std::move(*cursors)); !done.ok()) return done;
    }
    take_changes(list, window.has_more);
    return ok_status();
  }

  // Ends the first round, unless the window needs no live node.
  Status continue_with(Selection selection, Zxid point) {
    Query next = query_;
    next.at = point;
    next.root = query_.paths.front();
    next.window = std::move(selection.window);
    next.paths = std::move(selection.paths);
    if (next.task == PastTask::subtree && selection.bytes > limits_.transaction_bytes)
      next.data_bytes = std::min(next.data_bytes, kExcerptBytes);
    if (next.paths.empty()) return answer_window(std::move(next));
    next_ = std::make_shared<const Query>(std::move(next));
    return ok_status();
  }

  Status list_subtree() {
    if (query_.window) return answer_window(query_);
    auto selection =
        select_backward(timeline_, query_, lower_bound(), newest_wanted(), most_changes(), limits_);
    return selection.ok() ? continue_with(std::move(*selection), Zxid{}) : selection.fault();
  }

  Status stream(Zxid point) {
    if (query_.window) return answer_window(query_);
    auto selection = select_forward(timeline_, query_, point, limits_);
    return selection.ok() ? continue_with(std::move(*selection), point) : selection.fault();
  }

  Status answer_window(Query query) {
    if (!query.window) return ok_status();
    Window& window = *query.window;
    const bool is_stream = query.task == PastTask::onward;
    // Between the two rounds, files may have expired or a repair may have opened a gap.
    if (!is_stream) window.after = std::max(window.after, reach_.first);
    for (const Span& gap : reach_.gaps) {
      if (gap.until > window.after && gap.after < window.until && window.after < window.until)
        return refuse(hidden_by_gap(reach_, window.after)), ok_status();
    }
    std::vector<NodeCursor> cursors;
    size_t limit = kMostLoadedData;
    while (cursors.empty() && !query.paths.empty() && window.after < window.until) {
      auto found = nodes_at(timeline_, live_nodes(query), window.until, viewer_, {query.data_bytes, limit});
      if (!found.ok()) return found.fault();
      cursors = std::move(*found);
      if (cursors.empty() && !shrink_window(query, query.paths.size() / kShrinkFactor)) limit = SIZE_MAX;
    }
    ChangeList list(query, viewer_, storage_);
    if (Status done = list.add(timeline_, window, std::move(cursors)); !done.ok()) return done;
    take_changes(list, window.has_more);
    if (!is_stream) {
      answer_.zxid = window.after.value + 1;
      return ok_status();
    }
    std::ranges::reverse(answer_.changes.items);
    details_.partial_changes = static_cast<int32_t>(window.partial_changes);
    // The position is a recorded transaction if possible, because every server can verify that.
    const Zxid end = std::max(window.after, std::min(window.until, timeline_.span().until));
    answer_.zxid = (window.partial_changes > 0 ? window.after : end).value;
    return ok_status();
  }

  const Timeline& timeline_;
  const Query& query_;
  const Viewer viewer_;
  const WindowLimits& limits_;
  const Reach reach_;
  AnswerStorage storage_;
  client::PastAnswer answer_;
  client::PastDetails details_;
  size_t bytes_ = 0;
  std::shared_ptr<const Query> next_;  // for the second round
};

Result<Response> report_clock(const Timeline& timeline, const Query& query) {
  const auto spans = timeline.clock_spans();
  if (!spans.ok()) return spans.fault();
  const std::string clock = encode_clock(*spans, query.pending_step);
  client::PastAnswer answer;
  answer.names.items.emplace_back(clock);
  return Response{query.connection, ErrorCode::ok, jute::encoded(answer)};
}

}  // namespace

Result<Response> respond(const Timeline& timeline, const Query& query, const znode::Options& options,
                         const Retention& retention, const WindowLimits& limits) {
  if (query.task == kReadClockTask) return report_clock(timeline, query);
  return Responder(timeline, query, options, retention, limits).run();
}

std::string answer_without_history() {
  client::PastAnswer answer;
  answer.reach = static_cast<int32_t>(PastReach::not_kept);
  return jute::encoded(answer);
}

}  // namespace paddock::history
