// Point-in-time reads. The state of a path at a zxid is the before-image in its next record, or the live node
// if it has none. The lookups find these records through the path indexes, so their cost depends on the
// number of paths and not on the number of later changes.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/history/node_cursor.h"
#include "server/history/query.h"
#include "server/history/timeline.h"

namespace paddock::history {

// Paths, and their live nodes as of the transaction `now`.
struct LiveNodes {
  std::span<const std::string> paths;
  std::span<const std::optional<NodeCopy>> nodes;
  std::span<const Nearest> nearest;
  Zxid now;

  LiveNodes part(size_t first, size_t count) const {
    return {paths.subspan(first, count), nodes.subspan(first, count), nearest.subspan(first, count), now};
  }
};

struct LookupOptions {
  size_t data_bytes = SIZE_MAX;      // of each node
  size_t max_total_data = SIZE_MAX;  // of all nodes
  bool counts_creations = false;     // also follows later nodes of the same path, for NodeCursor::creations
};

// Returns a cursor at `point` for each path, or none at all if their data exceeds `max_total_data`.
// Requires: `point` is in the timeline and not inside a gap.
Result<std::vector<NodeCursor>> nodes_at(const Timeline& timeline, const LiveNodes& live, Zxid point,
                                         const Viewer& viewer, const LookupOptions& options);

// Passes on the last image of each node that was deleted at one of `paths` after `point`, with the index of
// its path. The image is valid during the call.
Status each_deletion(const Timeline& timeline, std::span<const std::string> paths, Zxid point,
                     const std::function<void(size_t, const Image&)>& take);

// Sorted names, or nothing if a gap hides them.
using ChildNames = std::optional<std::vector<std::string>>;

// Returns the children that each readable node of `parents` had at `point`, as far as their names sort after
// `after`. `parents` is the result of nodes_at(), and `present` has the live children of each path.
Result<std::vector<ChildNames>> children_at(const Timeline& timeline, const LiveNodes& live, Zxid point,
                                            const Viewer& viewer, const std::vector<NodeCursor>& parents,
                                            const std::vector<std::vector<std::string>>& present,
                                            std::string_view after);

}  // namespace paddock::history
