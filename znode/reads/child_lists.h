// ChildLists caches the encoded child lists of nodes. Clients list the same nodes again and again, and
// encoding a list costs two cache misses for each child.
//
// A list is cached from its second request on. A later request brings it up to date: new children are always
// the youngest, so they are appended, and the count then tells how many were deleted. The search for those
// begins with the oldest child, because queues and logs delete that one. It costs a cache miss for each
// child, unless note_deletion() has told which names to look at.
//
// Example. The cached list is [a b c d], and the node now has [a c d e]. With e, the list has one child too
// many. The search finds that a is still there and b is not, and never looks at c or d.
//
// A child takes 8 bytes beside its name. The cache takes at most a quarter of the tree's size, or
// `min_budget_bytes` if that is more, and never more than set_limit() allows. It evicts the lists that were
// used least recently. Responses share a cached list. If it changes before they are sent, they keep the old
// one.
//
// Owner: ReadPath, which must call clear() when the tree is replaced. Threads: that of the tree.
#pragma once

#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/jute/writer.h"
#include "znode/tree.h"

namespace paddock::znode {

// The children of `parent`, except `hidden`.
struct Listing {
  const Tree& tree;
  NodeIndex parent = kNoNode;
  Zxid applied;  // every node that is created from now on has a higher czxid
  NodeIndex hidden = kNoNode;
};

// Appends the count and the names, without a cache.
void encode_children(const Listing& listing, jute::Writer& body);

class ChildLists {
 public:
  // The lookup and the overhead of an entry do not pay for fewer children.
  static constexpr size_t kMinChildren = 16;
  // One call evicts at most this many lists, so that a much lower limit does not pause the server.
  static constexpr size_t kMaxEvictions = 8192;

  explicit ChildLists(size_t min_budget_bytes = 32 << 20) : min_budget_bytes_(min_budget_bytes) {}

  // Appends the same as encode_children(). `shared` and `outdated` are as in ReadRequest.
  void append(const Listing& listing, jute::Writer& body, SharedOutput* shared = nullptr,
              const OutdatedBytes* outdated = nullptr);
  // Whether a response could share the node's list as it is, and so would need no memory for it.
  bool is_sharable(const Tree& tree, NodeIndex node) const;
  // The node at `path` was deleted. This is only a hint: a missing or wrong one costs time, not correctness.
  void note_deletion(const Tree& tree, std::string_view path);
  // Evicts what exceeds `bytes` or the share of the tree, and checks the next few lists for a node that was
  // deleted or has too few children. Call it regularly.
  void set_limit(const Tree& tree, size_t bytes);
  void clear();

  size_t bytes() const { return bytes_; }
  // The work so far: how many names were read from the tree, and how many nodes for a deletion.
  uint64_t encoded_names() const { return encoded_names_; }
  uint64_t searched_children() const { return searched_children_; }
  // Calls of append() that found a cached list, even one that needed an update, and all other calls.
  int64_t hits() const { return hits_; }
  int64_t misses() const { return requests_ - hits_; }

 private:
  // More deletions between two requests share the cost of one search.
  static constexpr size_t kMaxHints = 8;
  // For each call of set_limit(). An idle server pays for these, too.
  static constexpr size_t kMaxChecks = 128;

  struct List {
    explicit List(NodeIndex node) : parent(node) {}
    ~List();
    List(const List&) = delete;
    List& operator=(const List&) = delete;

    size_t bytes() const;
    bool is_current(const Tree& tree) const;
    bool is_deleted(const Tree& tree, NodeIndex child) const;
    // The child that follows those of the list in the tree. Requires: the last of them is not deleted.
    NodeIndex first_new(const Tree& tree) const;
    // Erases those of the first `count` children that are kNoNode, with their names.
    void erase_marked(size_t count);
    // Makes `names` private, with room for `size` bytes and little more.
    void reserve_names(size_t size);

    const NodeIndex parent;
    NodeIndex hidden = kNoNode;
    // Node numbers are reused. A node with a higher czxid is not the one that `children` means.
    int64_t max_czxid = 0;
    size_t bytes_per_child = 0;  // at the first request; it predicts whether the list still fits
    size_t deletions = 0;        // noted since the last request
    std::array<uint32_t, kMaxHints> deleted_hashes{};  // of the names of the first ones
    std::vector<NodeIndex> children;                   // oldest first
    std::string names;                                 // encoded, in the same order
    Lender<std::string> lender;                        // of `names`
  };

  size_t budget(const Tree& tree) const;
  void admit(const Listing& listing, jute::Writer& body);
  void update(List& list, const Listing& listing);
  size_t mark_deleted(List& list, const Tree& tree, size_t count);
  void append_new(List& list, const Listing& listing, const std::vector<NodeIndex>& added);
  void evict(std::list<List>::iterator list);
  void evict_excess(const Tree& tree);
  void evict_obsolete(const Tree& tree);

  const size_t min_budget_bytes_;
  size_t limit_bytes_ = SIZE_MAX;
  std::list<List> lists_;  // the least recently used first
  // The pass of evict_obsolete(). It counts, because requests keep moving lists to the end.
  std::list<List>::iterator next_checked_ = lists_.end();
  size_t unchecked_ = 0;
  boost::unordered_flat_map<NodeIndex, std::list<List>::iterator> by_parent_;
  size_t bytes_ = 0;
  uint64_t encoded_names_ = 0;
  uint64_t searched_children_ = 0;
  int64_t requests_ = 0;
  int64_t hits_ = 0;
};

}  // namespace paddock::znode
