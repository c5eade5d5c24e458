// The znodes: a table of compact nodes, found by full path, linked to parent and siblings. Knows structure,
// stats, memory and digests; knows nothing of permissions, watches, sessions' liveness or versions to expect.
//
// Owner: State. One thread. All mutators keep the digest and the counters right.
//
// Invariants
// 1. Every node but the root has a live parent and is in its parent's list of children exactly once.
// 2. digest() is the sum of node_digest over all nodes with is_digested(path).
// 3. A node costs at most 150 bytes beyond its name and data, table and allocator included (about 132; an
//    owner adds 16).
// 4. Creation and removal cost the same below a parent with 10 and with 1,000,000 children.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/client/owner.h"
#include "protocol/client/records.h"
#include "protocol/jute/types.h"
#include "znode/acls/acl.h"
#include "znode/options.h"
#include "znode/shared_bytes.h"

namespace paddock::znode {

// Names a node until it is removed; may then name another.
using NodeIndex = uint32_t;
inline constexpr NodeIndex kNoNode = 0xffffffff;
inline constexpr NodeIndex kRoot = 0;

// Kinds by the persisted ephemeralOwner.
using client::kContainerOwner;
using client::NodeKind;
using client::ttl_ms_of_owner;
using client::ttl_owner;
// How owners are read.
struct OwnerRules {
  OwnerRules(bool extended, bool as_353 = false)
      : extended_types(extended), emulate_353(extended && as_353) {}

  bool extended_types;  // TTL owners are recognised
  // Those of 3.5.3, too: every owner below 0 but the container's. Ephemerals of a server above 127 are taken
  // for them.
  bool emulate_353;
};
inline OwnerRules owner_rules(const Options& options) {
  return {options.extended_types, options.emulate_353_ttl};
}
NodeKind kind_of_owner(int64_t owner, OwnerRules rules);

// A path and its hash, for who looks it up and needs the hash again: XXH3 with 64 bits and seed 0, which the
// files of histories have, too.
struct HashedPath {
  explicit HashedPath(std::string_view path);

  std::string_view text;
  uint64_t hash;
};

// The part of a node's stat that changes when children come or go.
struct ChildCounts {
  int32_t cversion = 0;
  int32_t child_count = 0;
  int64_t pzxid = 0;
};

// What a session's ephemerals amount to.
struct EphemeralsHeld {
  size_t nodes = 0;
  size_t path_bytes = 0;
};

// A node without its name, its children and what the index needs. Views as those of Tree.
struct NodeContent {
  jute::Buffer data;
  client::StatPersisted stat;
  int32_t child_count = 0;
  AclId acl = kOpenAcl;
};

// The name and data of `node` have moved. The data was at `old_data`, which is still readable.
using MoveObserver = std::function<void(NodeIndex node, const char* old_data)>;

class Tree {
 public:
  // Holds the root only.
  explicit Tree(OwnerRules rules);
  ~Tree();
  Tree(const Tree&) = delete;
  Tree& operator=(const Tree&) = delete;

  // For millions of nodes at once: between these two nothing is found, counted or removed. Requires: there is
  // the root only.
  void defer_index();
  void index_all();
  // A node whose path another one has, too, or kNoNode. For loading without an index; looks at all nodes.
  NodeIndex find_twin() const;

  // "" and "/" name the root. A plain lookup: a malformed path is simply not there.
  NodeIndex find(std::string_view path) const { return find(HashedPath(path)); }
  NodeIndex find(const HashedPath& path) const;
  // Loads the nodes at up to kPrefetchedPaths paths into the processor's cache. A lookup has three cache
  // misses in a row; those of several paths overlap here. The paths may be any bytes.
  static constexpr size_t kPrefetchedPaths = 16;
  void prefetch(std::span<const std::string_view> paths) const;
  NodeIndex parent(NodeIndex node) const;  // kNoNode for the root
  std::string path(NodeIndex node) const;  // "/" for the root
  // Views below stay valid until the node is changed or removed, or until compact() reports its move.
  std::string_view name(NodeIndex node) const;
  NodeContent content(NodeIndex node) const;
  jute::Buffer data(NodeIndex node) const;
  // The data as it is now, without a copy. Requires: it has at least kMinSharedBytes.
  Bytes shared_data(NodeIndex node, const OutdatedBytes& outdated) const;
  client::StatPersisted persisted(NodeIndex node) const;
  client::Stat stat(NodeIndex node) const;  // as a client sees it
  AclId acl(NodeIndex node) const;
  int32_t child_count(NodeIndex node) const;
  ChildCounts child_counts(NodeIndex node) const;
  int64_t owner(NodeIndex node) const;  // persisted ephemeralOwner
  uint32_t digest_prefix_of(NodeIndex node) const;
  uint32_t digest_of(NodeIndex node) const;  // what the node adds to digest()
  NodeKind kind(NodeIndex node) const;

  // Children, oldest first (siblings.h): for (c = first_child(n); c != kNoNode; c = next_sibling(c)).
  NodeIndex first_child(NodeIndex node) const;
  NodeIndex next_sibling(NodeIndex node) const;  // requires: not the root

  // Requires: find(path) == kNoNode, find(parent_path(path)) == parent. Does not touch the parent's stat.
  NodeIndex create(NodeIndex parent, std::string_view path, const jute::Buffer& data, AclId acl,
                   const client::StatPersisted& stat);
  // Requires: no children, not the root. Does not touch the parent's stat.
  void remove(NodeIndex node);
  // Requires: find(path) == node.
  void set_data(NodeIndex node, std::string_view path, const jute::Buffer& data,
                const client::StatPersisted& stat);
  void set_stat(NodeIndex node, const client::StatPersisted& stat);
  void set_acl(NodeIndex node, AclId acl, int32_t aversion);
  // Between create() and this children may be out of order. `since`: what was created has this czxid or a
  // later one.
  void settle_children(Zxid since);
  void settle_children();

  uint64_t digest() const;
  // The same sum over what is_digested() leaves out, for the checkpoint's checksum.
  uint64_t system_digest() const;
  size_t node_count() const;   // without counting the root twice
  int64_t data_bytes() const;  // paths and data, as approximate_data_size counts them
  size_t ephemeral_count() const;

  // --- Memory. A deletion leaves gaps between the remaining nodes, which only similar nodes can use.
  size_t heap_bytes() const;    // of all nodes, without large values and the index
  size_t unused_bytes() const;  // the gaps in those
  // One step of a pass that closes the gaps and frees their memory. It takes less than a millisecond, and any
  // change may come between two steps. Returns false when the pass is over; the next call begins another.
  bool compact(const MoveObserver& moved);

  // Every node has an index below index_end(), and keeps it. Not all of these indexes are in use.
  NodeIndex index_end() const;
  bool is_live(NodeIndex node) const;

  // --- Checks for memory corruption. `path` is the node's.
  // Its path, data, stat and ACL id still give the digest that it was written with.
  bool is_intact(NodeIndex node, std::string_view path) const;
  // The index leads to the node, and its number of children is right.
  bool is_linked(NodeIndex node, std::string_view path) const;
  bool has_intact_sums() const;

  // The nodes of one owner, oldest first where it matters not; and all owners that are sessions.
  std::vector<NodeIndex> ephemerals_of(int64_t owner) const;
  EphemeralsHeld ephemerals_held(int64_t owner) const;
  std::vector<int64_t> ephemeral_owners() const;
  // All container and TTL nodes.
  std::vector<NodeIndex> reapable_kinds() const;
  size_t reapable_kinds_count() const;
  // The nodes that have used three quarters of their sequence numbers, which end at 2^31.
  std::vector<NodeIndex> high_counters() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace paddock::znode
