#include "server/history/node_lookup.h"

#include <algorithm>
#include <functional>
#include <queue>
#include <unordered_map>
#include <utility>

#include "protocol/base/paths.h"
#include "server/history/hashes.h"

namespace paddock::history {
namespace {

// Receives the records of many paths from scan_forward(). A path is named by its index.
class PathVisitor {
 public:
  enum class Wants { nothing, any_record, milestones, children };

  virtual ~PathVisitor() = default;
  virtual Wants wants(size_t path) const = 0;
  virtual void take(size_t path, const Record& record) = 0;
  virtual void cross_gap(size_t path) = 0;
};
using Wants = PathVisitor::Wants;

struct ScannedPath {
  size_t index = 0;
  std::string_view text;
  uint64_t key = 0;
};

std::optional<uint32_t> next_wanted(const PathIndex& index, uint64_t key, Wants wants, uint32_t from) {
  using Kind = PathIndex::Kind;
  if (wants == Wants::nothing) return std::nullopt;
  if (wants == Wants::children) return index.next(key, Kind::child, from);
  // The last record of a path is always a milestone.
  const auto milestone = index.next(key, Kind::milestone, from);
  if (!milestone || wants == Wants::milestones) return milestone;
  return std::min(*milestone, index.next(key, Kind::version, from).value_or(*milestone));
}

// Merges the records that all paths want by their ordinals, so that it reads each block at most once.
Status scan_index(const Timeline& timeline, const Segment& segment, const PathIndex& index, Zxid after,
                  const std::vector<ScannedPath>& paths, PathVisitor& visitor) {
  const StoredBlocks& blocks = index.blocks();
  auto number =
      static_cast<size_t>(std::ranges::partition_point(
                              blocks, [&](const auto& block) { return block->head.span.until <= after; }) -
                          blocks.begin());
  if (number == blocks.size()) return ok_status();
  Result<Timeline::BlockPointer> block = Timeline::BlockPointer();
  uint32_t from = index.first_ordinal(number);
  if (blocks[number]->head.span.after < after) {
    block = timeline.decoded(segment, *blocks[number]);
    if (!block.ok()) return block.fault();
    from += static_cast<uint32_t>((*block)->first_after(after));
  }
  using Due = std::pair<uint32_t, const ScannedPath*>;
  std::priority_queue<Due, std::vector<Due>, std::greater<>> due;
  const auto schedule = [&](const ScannedPath& path, uint32_t lowest) {
    if (const auto next = next_wanted(index, path.key, visitor.wants(path.index), lowest))
      due.emplace(*next, &path);
  };
  for (const ScannedPath& path : paths) schedule(path, from);
  while (!due.empty()) {
    const auto [ordinal, path] = due.top();
    due.pop();
    const Wants wants = visitor.wants(path->index);
    if (wants == Wants::nothing) continue;
    if (!*block || ordinal >= index.first_ordinal(number + 1)) {
      number = index.block_of(ordinal);
      block = timeline.decoded(segment, *blocks[number]);
      if (!block.ok()) return block.fault();
    }
    const Record record = (*block)->record(ordinal - index.first_ordinal(number));
    if ((wants == Wants::children ? parent_path(record.path) : record.path) == path->text)
      visitor.take(path->index, record);
    schedule(*path, ordinal + 1);
  }
  return ok_status();
}

// Passes each path the records after `after` that it wants, oldest first, and the gaps between them.
Status scan_forward(const Timeline& timeline, std::span<const std::string> all, Zxid after,
                    PathVisitor& visitor) {
  std::vector<ScannedPath> paths;
  for (size_t i = 0; i < all.size(); ++i) {
    if (visitor.wants(i) != Wants::nothing) paths.push_back({i, all[i], key_of(all[i])});
  }
  Zxid reached = after;
  for (const auto& segment : timeline.segments()) {
    if (segment->span.until <= after) continue;
    if (segment->span.after > std::exchange(reached, segment->span.until)) {
      for (const ScannedPath& path : paths) visitor.cross_gap(path.index);
    }
    std::erase_if(paths,
                  [&](const ScannedPath& path) { return visitor.wants(path.index) == Wants::nothing; });
    if (paths.empty()) break;
    std::vector<uint64_t> keys;
    keys.reserve(paths.size());
    for (const ScannedPath& path : paths) keys.push_back(path.key);
    const auto indexes = timeline.indexes_of(*segment, after, keys);
    if (!indexes.ok()) return indexes.fault();
    for (const auto& index : *indexes) {
      if (Status done = scan_index(timeline, *segment, *index, after, paths, visitor); !done.ok())
        return done;
    }
  }
  return ok_status();
}

// Whether the stat proves that neither the data nor the ACL has changed since `point`.
bool is_unchanged_since(const client::StatPersisted& stat, Zxid point) {
  return stat.czxid <= point.value && stat.mzxid <= point.value && stat.aversion == 0;
}

// Finds the version of each node, and follows the node until it is deleted to collect its later ACLs.
class VersionFinder : public PathVisitor {
 public:
  VersionFinder(const LiveNodes& live, Zxid point, const Viewer& viewer, const LookupOptions& options)
      : live_(live),
        point_(point),
        viewer_(viewer),
        options_(options),
        cursors_(live.paths.size()),
        searches_(live.paths.size()) {
    for (size_t i = 0; i < searches_.size(); ++i) {
      cursors_[i].nearest = live_.nearest[i];
      const auto& present = live_.nodes[i];
      if (point >= live.now || (present && is_unchanged_since(present->stat, point))) take_present(i);
    }
  }

  Wants wants(size_t path) const override {
    const Stage stage = searches_[path].stage;
    if (is_over_limit() || stage == Stage::done) return Wants::nothing;
    return stage == Stage::searching ? Wants::any_record : Wants::milestones;
  }

  void take(size_t path, const Record& record) override {
    const std::optional<Image>& image = record.before;
    if (searches_[path].stage == Stage::searching) {
      start(path, image ? std::optional(copy_of(*image, options_.data_bytes)) : std::nullopt);
    } else {
      follow(path, image ? &image->stat : nullptr, image ? image->acl : std::string_view());
    }
    Search& search = searches_[path];
    if (search.stage != Stage::following || !image) return;
    const auto& present = live_.nodes[path];
    if (present && present->stat.czxid == image->stat.czxid) {
      // The live node has the same ACL version, so no ACL was set in between.
      if (present->stat.aversion == image->stat.aversion) take_present(path);
    } else if (record.parent) {
      note_deletion(path);
    }
  }

  void cross_gap(size_t path) override { searches_[path].is_after_gap = true; }

  // Returns nothing if the data exceeds the limit.
  std::vector<NodeCursor> finish() {
    for (size_t i = 0; i < searches_.size() && !is_over_limit(); ++i) {
      if (searches_[i].stage != Stage::done) take_present(i);
    }
    return is_over_limit() ? std::vector<NodeCursor>() : std::move(cursors_);
  }

 private:
  enum class Stage { searching, following, deleted, done };
  struct Search {
    Stage stage = Stage::searching;
    bool is_after_gap = false;        // a gap lies between the last image and the next one
    int32_t aversion = 0;             // of the last image
    bool may_read_if_deleted = true;  // by the ACL of the last image
  };

  bool is_over_limit() const { return total_data_ > options_.max_total_data; }

  void note_deletion(size_t path) {
    Search& search = searches_[path];
    search.stage = options_.counts_creations ? Stage::deleted : Stage::done;
    cursors_[path].permissions.restrict_to({.may_read = search.may_read_if_deleted});
  }

  void take_present(size_t path) {
    const auto& present = live_.nodes[path];
    if (searches_[path].stage == Stage::searching) {
      start(path, present);
    } else {
      follow(path, present ? &present->stat : nullptr, present ? present->acl : std::string_view());
    }
    searches_[path].stage = Stage::done;
  }

  void start(size_t path, std::optional<NodeCopy> node) {
    NodeCursor& cursor = cursors_[path];
    Search& search = searches_[path];
    cursor.is_known = !search.is_after_gap || (node && is_unchanged_since(node->stat, point_));
    search = {node ? Stage::following : Stage::done, false, node ? node->stat.aversion : 0};
    if (!node) return;
    search.may_read_if_deleted = viewer_.may_read_deleted(node->acl, cursor.nearest);
    cursor.permissions = viewer_.permissions(node->acl);
    cursor.creations = node->stat.cversion;
    if (node->data) total_data_ += node->data->size();
    cursor.node = std::move(node);
  }

  // `stat` is null if the path was absent.
  void follow(size_t path, const client::StatPersisted* stat, std::string_view acl) {
    NodeCursor& cursor = cursors_[path];
    Search& search = searches_[path];
    if (stat != nullptr) cursor.creations = std::max(cursor.creations, stat->cversion);
    if (search.stage != Stage::following || !cursor.node) return;
    const client::StatPersisted& own = cursor.node->stat;
    const bool is_same_node = stat != nullptr && stat->czxid == own.czxid;
    if (std::exchange(search.is_after_gap, false) &&
        (!is_same_node || int64_t{stat->aversion} - search.aversion > 1))
      cursor.permissions.restrict_to(viewer_.without_acl());
    if (!is_same_node) return note_deletion(path);
    search.aversion = stat->aversion;
    search.may_read_if_deleted = viewer_.may_read_deleted(acl, cursor.nearest);
    if (acl != cursor.node->acl) cursor.permissions.restrict_to(viewer_.permissions(acl));
    const int64_t versions = int64_t{stat->version} - own.version + stat->aversion - own.aversion;
    cursor.later_changes =
        static_cast<int32_t>(std::clamp<int64_t>(versions, stat->mzxid != own.mzxid ? 1 : 0, INT32_MAX));
  }

  const LiveNodes& live_;
  const Zxid point_;
  const Viewer& viewer_;
  const LookupOptions& options_;
  std::vector<NodeCursor> cursors_;
  std::vector<Search> searches_;
  size_t total_data_ = 0;
};

// The first record of a child holds the parent's counts as they were at the point.
class CountsFinder : public PathVisitor {
 public:
  CountsFinder(std::vector<NodeCursor>& cursors, Zxid point, Zxid now) : cursors_(cursors) {
    is_open_.reserve(cursors.size());
    for (const NodeCursor& cursor : cursors)
      is_open_.push_back(point < now && cursor.is_known && cursor.node &&
                         cursor.node->stat.pzxid > point.value);
  }

  Wants wants(size_t path) const override { return is_open_[path] ? Wants::children : Wants::nothing; }
  void take(size_t path, const Record& record) override {
    if (record.parent) cursors_[path].step_back(*record.parent);
    is_open_[path] = false;
  }
  void cross_gap(size_t path) override {
    if (is_open_[path]) cursors_[path].is_known = false;
    is_open_[path] = false;
  }

 private:
  std::vector<NodeCursor>& cursors_;
  std::vector<bool> is_open_;
};

class DeletionFinder : public PathVisitor {
 public:
  explicit DeletionFinder(const std::function<void(size_t, const Image&)>& take) : take_(take) {}

  Wants wants(size_t) const override { return Wants::milestones; }
  void take(size_t path, const Record& record) override {
    if (record.before && record.parent) take_(path, *record.before);
  }
  void cross_gap(size_t) override {}

 private:
  const std::function<void(size_t, const Image&)>& take_;
};

// The first record of a child shows whether it existed at the point.
class ChildrenFinder : public PathVisitor {
 public:
  enum class Scope { none, all, until_gap };

  ChildrenFinder(std::vector<Scope> scopes, std::string_view after)
      : scopes_(std::move(scopes)), after_(after), mentions_(scopes_.size()) {}

  Wants wants(size_t path) const override {
    return scopes_[path] == Scope::none ? Wants::nothing : Wants::children;
  }
  void take(size_t path, const Record& record) override {
    const std::string_view name = last_component(record.path);
    if (name > after_) mentions_[path].push_back({std::string(name), record.before.has_value()});
  }
  void cross_gap(size_t path) override {
    if (scopes_[path] == Scope::until_gap) scopes_[path] = Scope::none;
  }

  std::vector<std::string> names(size_t path, std::span<const std::string> present) {
    std::vector<Mention> all = std::move(mentions_[path]);
    for (const std::string& name : present) all.push_back({name, true});
    std::ranges::stable_sort(all, {}, &Mention::name);
    std::vector<std::string> names;
    for (size_t i = 0; i < all.size(); ++i) {
      if (all[i].existed && (i == 0 || all[i].name != all[i - 1].name)) names.push_back(all[i].name);
    }
    return names;
  }

 private:
  struct Mention {
    std::string name;
    bool existed = false;
  };

  std::vector<Scope> scopes_;
  const std::string_view after_;
  std::vector<std::vector<Mention>> mentions_;
};

// Narrows the scopes for the gaps after `point`. The children of a node are known if it was deleted before
// the first gap, or if its pzxid shows that no child was created or deleted in any gap.
Status check_gaps(const Timeline& timeline, const LiveNodes& live, Zxid point, const Viewer& viewer,
                  const std::vector<NodeCursor>& parents, std::vector<ChildrenFinder::Scope>& scopes) {
  using Scope = ChildrenFinder::Scope;
  bool is_first = true;
  for (const Span& gap : timeline.gaps()) {
    if (gap.after < point) continue;
    std::vector<bool> is_deleted(parents.size());
    if (std::exchange(is_first, false)) {
      std::unordered_map<std::string_view, size_t> places;
      std::vector<uint64_t> keys;
      for (size_t i = 0; i < parents.size(); ++i) {
        places.emplace(live.paths[i], i);
        keys.push_back(key_of(live.paths[i]));
      }
      Status done = timeline.walk_forward(point, gap.after, keys, [&](const Record& record, const auto&) {
        const auto place = places.find(record.path);
        if (place != places.end() && record.before && record.parent) is_deleted[place->second] = true;
        return true;
      });
      if (!done.ok()) return done;
    }
    const auto later = nodes_at(timeline, live, gap.until, viewer, {0});
    if (!later.ok()) return later.fault();
    for (size_t i = 0; i < parents.size(); ++i) {
      const auto& then = parents[i].node;
      if (scopes[i] != Scope::all || !then) continue;
      const auto& node = (*later)[i].node;
      const bool is_same =
          node && node->stat.czxid == then->stat.czxid && node->stat.pzxid <= gap.after.value;
      if (!is_same) scopes[i] = is_deleted[i] ? Scope::until_gap : Scope::none;
    }
  }
  return ok_status();
}

}  // namespace

Result<std::vector<NodeCursor>> nodes_at(const Timeline& timeline, const LiveNodes& live, Zxid point,
                                         const Viewer& viewer, const LookupOptions& options) {
  VersionFinder versions(live, point, viewer, options);
  if (Status done = scan_forward(timeline, live.paths, point, versions); !done.ok()) return done.fault();
  std::vector<NodeCursor> cursors = versions.finish();
  if (cursors.empty()) return cursors;
  CountsFinder counts(cursors, point, live.now);
  if (Status done = scan_forward(timeline, live.paths, point, counts); !done.ok()) return done.fault();
  return cursors;
}

Status each_deletion(const Timeline& timeline, std::span<const std::string> paths, Zxid point,
                     const std::function<void(size_t, const Image&)>& take) {
  DeletionFinder finder(take);
  return scan_forward(timeline, paths, point, finder);
}

Result<std::vector<ChildNames>> children_at(const Timeline& timeline, const LiveNodes& live, Zxid point,
                                            const Viewer& viewer, const std::vector<NodeCursor>& parents,
                                            const std::vector<std::vector<std::string>>& present,
                                            std::string_view after) {
  using Scope = ChildrenFinder::Scope;
  const auto has_children = [](const NodeCursor& parent) {
    return parent.is_readable() && parent.node && parent.node->child_count > 0;
  };
  std::vector<Scope> scopes;
  scopes.reserve(parents.size());
  for (const NodeCursor& parent : parents) scopes.push_back(has_children(parent) ? Scope::all : Scope::none);
  if (Status done = check_gaps(timeline, live, point, viewer, parents, scopes); !done.ok())
    return done.fault();
  ChildrenFinder finder(scopes, after);
  if (Status done = scan_forward(timeline, live.paths, point, finder); !done.ok()) return done.fault();
  std::vector<ChildNames> all(parents.size());
  for (size_t i = 0; i < parents.size(); ++i) {
    if (!has_children(parents[i])) {
      all[i].emplace();
    } else if (scopes[i] != Scope::none) {
      all[i] = finder.names(i, scopes[i] == Scope::all ? present[i] : std::span<const std::string>());
    }
  }
  return all;
}

}  // namespace paddock::history
