#include "client/program/agent/port/child_watches.h"

#include <algorithm>
#include <utility>

namespace paddock::agent {
namespace {

constexpr size_t kMaxWatchedChildren = 256;  // for one mirror; beyond that, it watches the anchor
constexpr int64_t kListedNamesPerMs = 5;
constexpr int64_t kMaxListingPauseMs = 1000;

std::set<std::string> paths_to_watch(const Scope& scope, const std::optional<std::set<std::string>>& names) {
  if (!names) return {scope.anchor};
  std::set<std::string> paths;
  if (scope.name_prefix.empty()) return paths;
  auto name = names->lower_bound(scope.name_prefix);
  for (; name != names->end() && name->starts_with(scope.name_prefix); ++name) {
    if (paths.size() == kMaxWatchedChildren) return {scope.anchor};
    paths.insert(scope.anchor + "/" + escape_name(*name));
  }
  return paths;
}

}  // namespace

client::Subscription ChildWatches::add(Mirror& mirror) {
  const std::string& anchor = mirror.subtree().scope.anchor;
  ParentPtr& parent = parents_[anchor];
  if (!parent) {
    parent = std::make_shared<Parent>();
    parent->events = connection_.client().listen_events(anchor, [this, anchor](const client::Event&) {
      parents_.at(anchor)->has_changed = true;
      refresh(anchor, parents_.at(anchor));
    });
  }
  parent->mirrors.try_emplace(&mirror);
  refresh(anchor, parent);
  if (parent->is_listed) update_watches(parent, mirror);
  return client::Subscription([this, anchor, &mirror] {
    auto& mirrors = parents_.at(anchor)->mirrors;
    mirrors.erase(&mirror);
    if (!mirrors.empty()) return;
    parents_.erase(anchor);
    connection_.client().remove_watches(anchor, client::WatcherType::children, [](const auto&) {});
  });
}

void ChildWatches::tick() {
  for (const auto& [anchor, parent] : parents_) refresh(anchor, parent);
}

void ChildWatches::refresh(const std::string& anchor, const ParentPtr& parent) {
  const Connection::Source source = connection_.source(false);
  if (std::exchange(parent->source, source) != source) parent->is_listed = false;
  if (source.zk == nullptr || parent->is_listing || (parent->is_listed && !parent->has_changed)) return;
  if (monotonic_now() < parent->next_listing) return;
  parent->is_listing = true;
  source.zk->children(anchor, true, [this, weak = std::weak_ptr(parent)](const auto& children) {
    if (const ParentPtr alive = weak.lock()) take_listing(alive, children);
  });
}

void ChildWatches::take_listing(const ParentPtr& parent, const client::Outcome<client::Children>& children) {
  const auto pause_ms = static_cast<int64_t>(children.value.names.size()) / kListedNamesPerMs;
  parent->next_listing = monotonic_now().plus_ms(std::clamp(pause_ms, kTickMs, kMaxListingPauseMs));
  parent->is_listing = false;
  if (!children && children.err != ErrorCode::no_node && children.err != ErrorCode::no_auth) return;
  // A missing anchor may appear before its watch is set, so it is listed once more.
  parent->has_changed = !children && (parent->names || !parent->is_listed);
  std::set<std::string> names;
  for (const std::string& name : children.value.names) names.insert(unescape_name(name).value_or(""));
  parent->names = children ? std::optional(std::move(names)) : std::nullopt;
  const int64_t earlier_pzxid = std::exchange(parent->pzxid, children.value.stat.pzxid);
  const bool is_first = !std::exchange(parent->is_listed, true);
  for (auto& [mirror, watches] : parent->mirrors) {
    if (is_first) watches.clear();
    // A mirror that was read between two listings may have a child that is in neither.
    const Subtree& subtree = mirror->subtree();
    const int64_t pzxid = subtree.membership_index();
    const bool may_differ =
        pzxid != parent->pzxid && (subtree.scope.name_prefix.empty() || pzxid > earlier_pzxid);
    if (update_watches(parent, *mirror) || is_first || may_differ) mirror->confirm();
  }
}

bool ChildWatches::update_watches(const ParentPtr& parent, Mirror& mirror) {
  const std::set<std::string> paths = paths_to_watch(mirror.subtree().scope, parent->names);
  Watches& watches = parent->mirrors.at(&mirror);
  const size_t removed =
      std::erase_if(watches, [&](const auto& watch) { return !paths.contains(watch.first); });
  if (watches.size() == paths.size()) return removed > 0;
  const auto on_event = [&mirror](const client::Event& event) {
    if (event.type != client::EventType::children_changed && mirror.subtree().scope.contains(event.path))
      mirror.confirm();
  };
  const auto on_result = [weak = std::weak_ptr(parent)](const auto& outcome) {
    if (const ParentPtr alive = weak.lock(); alive && !outcome) alive->is_listed = false;
  };
  for (const std::string& path : paths) {
    if (!watches.contains(path)) watches[path] = connection_.watch(path, on_event, on_result);
  }
  return true;
}

}  // namespace paddock::agent
