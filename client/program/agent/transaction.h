// Transaction: builds one multi from znodes that were read earlier, so that it fails if any znode that it
// changes or checks is no longer the one that was read.
//
// A version alone cannot ensure that, because a znode that is removed and created again starts at version 0.
// Each such path therefore has one of 64 guard znodes. A removal raises the guard's version in the same
// multi. The guard is read before the znode, and the multi checks both versions:
//
//   A reads guard v7, then "lock" v0 (free)
//   B removes "lock" (guard v8); C creates it with a holder (v0 again)
//   A's multi: set "lock" v0 would pass, but check guard v7 fails
//
// The reads need not be current or simultaneous: a stale read only makes the multi fail.
//
// A transaction does not wait for data. It notes what it lacks, and the owner fetches that, in the given
// order, and plans again with a new Transaction. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/program/agent/subtree.h"

namespace paddock::agent {

struct Reads {
  std::map<std::string, std::optional<Node>> nodes;  // nothing: it does not exist
  std::map<std::string, std::vector<std::string>> children;
  std::set<Scope> trees;     // whose znodes are in `nodes`
  bool is_snapshot = false;  // all are as of one zxid, and no other znode matters

  // A znode that has been read already stays as it is.
  void add(const Subtree& subtree);
};

struct Write {
  enum class Kind : uint8_t { create, create_ephemeral, set, remove, check };
  Kind kind = Kind::check;
  std::string path;
  std::string data = {};
  int32_t version = -1;
};

class Transaction {
 public:
  // In the stat of a znode that this transaction has written.
  static constexpr int64_t kOwnZxid = KeyEntry::kCreatedByThisWrite;

  // Both must outlive it.
  Transaction(const Layout& layout, const Reads& reads) : layout_(layout), reads_(reads) {}

  // As of this transaction's own writes. Null if the znode does not exist or has not been fetched.
  const Node* read(const std::string& path);
  std::vector<std::string> children(const std::string& path);
  // The paths below the scope's anchor, sorted. The tree is requested only when nothing else is missing, so
  // that it is read after its fence.
  std::vector<std::string> tree(const Scope& scope);

  // Creates the znode with its missing parents, or replaces its data.
  void put(const std::string& path, std::string data, Write::Kind creation = Write::Kind::create);
  // These two require that read() has found the znode.
  void remove(const std::string& path);
  void check(const std::string& path);
  // Removes a znode that read() has found, whatever it holds by then.
  void erase(const std::string& path);
  // Makes the multi fail if the znode has been changed, created or removed. Call it after the writes.
  void depend_on(const std::string& path);
  void discard_writes();
  // A write that depends on no read: a removal or a change of whatever is at the path.
  void overwrite(Write write);
  // Adds the writes to the guards. Call it last.
  void finish();

  // False: the plan is void.
  bool is_complete() const {
    return missing_nodes_.empty() && missing_children_.empty() && missing_trees_.empty();
  }
  bool is_snapshot() const { return reads_.is_snapshot; }
  const std::set<Scope>& missing_trees() const { return missing_trees_; }
  const std::vector<std::string>& missing_nodes() const { return missing_nodes_; }
  const std::vector<std::string>& missing_children() const { return missing_children_; }
  const std::vector<Write>& writes() const { return writes_; }
  size_t bytes() const { return bytes_; }  // approximate size of the multi

 private:
  struct GuardUse {
    bool is_checked = false;
    bool is_raised = false;
  };

  void request(const std::string& path);
  void add(Write write);
  void create(const std::string& path, std::string data, Write::Kind kind);
  void count_child(const std::string& path, int32_t difference);
  void use_guard(const std::string& path, GuardUse use);

  const Layout& layout_;
  const Reads& reads_;
  std::map<std::string, std::optional<Node>> changed_;
  std::map<std::string, GuardUse> guards_;
  std::set<std::string> requested_;
  std::vector<std::string> missing_nodes_;
  std::vector<std::string> missing_children_;
  std::set<Scope> missing_trees_;
  std::vector<Write> writes_;
  size_t bytes_ = 0;
};

}  // namespace paddock::agent
