// ChildWatches: refreshes the mirrors that want only a small part of the changes below their anchor.
//
// The prefix "app" has all keys below its anchor, so Mirror::follow() would hear every write. This class
// watches the anchor's list of children instead, once for all its mirrors, and the subtrees of the children
// that match. The list is read at most once per tick, and less often if it is long.
//
// Owner: the store service. Thread: the client's executor, which must have stopped before it is destroyed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "client/program/agent/port/mirror.h"

namespace paddock::agent {

class ChildWatches {
 public:
  // `connection` must outlive it.
  explicit ChildWatches(Connection& connection) : connection_(connection) {}

  // Calls mirror.confirm() when the scope may have changed since a read that starts after this call. Without
  // a name prefix, only the creation and removal of children count. The mirror and this object must outlive
  // the subscription.
  [[nodiscard]] client::Subscription add(Mirror& mirror);
  void tick();

 private:
  using Watches = std::map<std::string, client::Subscription>;  // by path
  struct Parent {
    std::map<Mirror*, Watches> mirrors;
    client::Subscription events;
    Connection::Source source;  // of the watches
    bool has_changed = true;
    bool is_listing = false;
    Instant next_listing;
    // The last listing from that source.
    bool is_listed = false;
    std::optional<std::set<std::string>> names;  // unescaped; nothing: the anchor cannot be listed
    int64_t pzxid = 0;
  };
  using ParentPtr = std::shared_ptr<Parent>;

  void refresh(const std::string& anchor, const ParentPtr& parent);
  void take_listing(const ParentPtr& parent, const client::Outcome<client::Children>& children);
  // Returns true if the mirror's watches have changed.
  bool update_watches(const ParentPtr& parent, Mirror& mirror);

  Connection& connection_;
  std::map<std::string, ParentPtr> parents_;  // by anchor
};

}  // namespace paddock::agent
