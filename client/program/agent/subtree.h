// Subtree: a copy of the znodes that one query needs, and the Consul index of that copy. Pure.
//
// A removal leaves its zxid in the parent's pzxid, so the copy includes the ancestors of what is wanted. If
// the copy is a snapshot, its index is a function of the tree alone. It is therefore the same on all agents,
// rises with every change, and never falls. It also rises when a sibling outside the scope comes or goes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/agent/layout.h"

namespace paddock::agent {

struct Scope {
  static constexpr size_t kAnyDepth = SIZE_MAX;

  std::string anchor;
  size_t depth = 0;              // levels below the anchor; 0: the anchor itself is wanted
  std::string name_prefix = {};  // of the anchor's children, unescaped
  bool keeps_values = true;      // false: only enough data to recognize a key
  // True: below each child of the anchor, one key and the newest znode are enough.
  bool summarizes = false;

  static Scope of_key(const Layout& layout, std::string_view key);
  static Scope of_prefix(const Layout& layout, std::string_view prefix, bool keeps_values);

  // True for what is wanted, and for the anchor and its ancestors.
  bool contains(std::string_view path) const;
  // Requires: contains(path).
  bool wants_children_of(std::string_view path) const;
  bool operator<(const Scope& other) const;
};

struct Subtree {
  using Nodes = std::map<std::string, Node>;

  Scope scope;
  Nodes nodes = {};

  const Node* find(const std::string& path) const;
  // The znodes below the anchor, or the anchor if the depth is 0. Parents come before their children.
  std::vector<const Nodes::value_type*> wanted() const;
  // Not older than the last creation or removal of a child of the anchor, or of the anchor. At least 1.
  int64_t membership_index() const;
  int64_t index() const;
};

}  // namespace paddock::agent
