// ChildLists: the encoded lists of nodes with many children. Every client that watches such a node lists it
// after each change, and encoding a list costs two cache misses for each child.
//
// A list is kept from its second request on. A later request brings it up to date: new children are always
// the youngest, so they are appended, and the count then tells how many have gone. The search for those
// begins with the oldest child, because queues and logs delete that one.
//
// Example. The kept list is [a b c d], and the node now has [a c d e]. After appending e, the list has one
// child too many. The search finds that a is still there and b is not, and never looks at c or d.
//
// Responses share a kept list. If it changes before they are sent, they keep the old one.
//
// Owner: whoever answers reads, who must call clear() when the tree is replaced. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <vector>

#include "protocol/jute/writer.h"
#include "znode/tree.h"

namespace paddock::znode {

class ChildLists {
 public:
  // Appends the count and the names of `node`'s children, except `hidden`.
  // `shared` and `outdated` are as in ReadRequest.
  void append(const Tree& tree, NodeIndex node, jute::Writer& body, NodeIndex hidden = kNoNode,
              SharedOutput* shared = nullptr, const OutdatedBytes* outdated = nullptr);
  // Whether a response could share the node's list as it is, and so would need no memory for it.
  bool is_sharable(const Tree& tree, NodeIndex node) const;
  // The tree is another one.
  void clear();
  size_t bytes() const { return bytes_; }  // kept

 private:
  struct Child {
    NodeIndex node = kNoNode;
    uint32_t bytes = 0;  // in List::names
    int64_t czxid = 0;   // numbers of nodes are used again
  };
  struct List {
    List(NodeIndex parent, uint64_t look) : node(parent), used(look) {}
    ~List();
    List(const List&) = delete;
    List& operator=(const List&) = delete;

    NodeIndex node;
    uint64_t used;                // the higher the later
    std::vector<Child> children;  // oldest first
    std::string names;            // encoded, in the same order
    Lender<std::string> lender;   // of `names`

    bool is_current(const Tree& tree) const;
    size_t bytes() const { return names.size() + children.size() * sizeof(Child); }
    void update(const Tree& tree, NodeIndex hidden);
    bool is_gone(const Tree& tree, const Child& child) const;
    void append_new(const Tree& tree, NodeIndex hidden);
    void erase_gone(const Tree& tree, size_t remaining);
  };

  void forget_oldest();

  std::list<List> lists_;
  size_t bytes_ = 0;
  uint64_t looks_ = 0;
};

}  // namespace paddock::znode
