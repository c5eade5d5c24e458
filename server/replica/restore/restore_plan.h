// RestorePlan: which transactions make one state's tree that of another. Pure.
//
// All is as in the wanted tree but for zxids: data, ACLs, versions, times, kinds, and the numbers that
// sequential names go on with. Left out are ephemerals, which belong to sessions, and /zookeeper/config,
// which says who the servers are now.
//
// The root of the reserved subtree holds a front end's counters, which must never go back. So the caller can
// give it other data than the wanted tree has. The plan then writes that data first and never deletes the
// node, so that the counters also survive an interrupted restore. It also marks the subtree as partial
// until its last change. Alternatively, the caller can have the whole subtree left as it is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/client/opcode.h"
#include "protocol/txn/txn.h"
#include "znode/state.h"
#include "znode/tree.h"

namespace paddock::replica {

struct RestoreChange {
  client::OpCode type = client::OpCode::error;
  int64_t time_ms = 0;
  std::string record;  // the transaction's
};

// Whether a plan has begun to replace the reserved subtree, and has not finished.
bool has_partial_reserved_subtree(const znode::State& state);

class RestorePlan {
 public:
  // Both must outlive the plan; `wanted` stays as it is.
  RestorePlan(const znode::State& wanted, const znode::State& live,
              std::optional<std::string> reserved_data = std::nullopt, bool skips_reserved = false);

  // Looks at up to `nodes` more of the wanted ones. `same`: they are all there, and no others. A live tree
  // that changes meanwhile is looked at again, and is different if it goes on changing.
  enum class Verdict { open, same, different };
  Verdict compare(size_t nodes);

  // Checks that each of up to `nodes` more of the wanted nodes fits into transactions. Returns true when all
  // are checked, or when oversized() names one that does not fit.
  bool check_sizes(size_t nodes);
  const std::string& oversized() const { return oversized_; }

  // The next changes, about so many and so large; none when all is done. Requires: those before are applied,
  // and nothing else changes the live tree.
  std::vector<RestoreChange> next(size_t changes, size_t bytes);

 private:
  using NodeIndex = znode::NodeIndex;
  enum class Stage { preserving, removing, making, making_quotas, done };

  // Both trees have it from the beginning, so it is changed, not made. Also the root.
  bool is_given(NodeIndex node) const;
  bool is_reserved_root(NodeIndex node) const;
  bool lasts(NodeIndex node) const;
  // A create makes it.
  bool is_made(NodeIndex node) const { return lasts(node) && !is_given(node); }
  bool has_made_child(NodeIndex node) const;
  bool is_last_made(NodeIndex node) const;
  NodeIndex behind(NodeIndex node, bool with_children) const;

  bool fits(size_t field_bytes) const;
  Verdict compare_one();
  bool is_same(NodeIndex node) const;
  size_t live_nodes() const;

  void preserve_reserved_root();
  void mark_partial();
  void remove_some(size_t changes);
  void remove_below(std::string_view parent, size_t changes);
  void make_some(size_t changes, size_t bytes);
  void make(NodeIndex node);
  void adjust(NodeIndex node);
  void raise_cversion(NodeIndex node, const std::string& path);
  void add(client::OpCode type, int64_t time_ms, const txn::TxnBody& body);

  const znode::State& wanted_;
  const znode::State& live_;
  const znode::Tree& tree_;  // the wanted one
  const NodeIndex zookeeper_;
  const NodeIndex quota_;
  const NodeIndex config_;
  const std::optional<std::string> reserved_data_;
  const bool keeps_reserved_root_;
  const bool skips_reserved_;  // and one of the trees has that subtree

  // Size check
  NodeIndex checked_ = znode::kRoot;
  std::string oversized_;
  // Comparison
  NodeIndex compared_ = znode::kRoot;
  size_t found_ = 0;
  Zxid compared_at_;
  int repeats_ = 0;
  // Changes
  Stage stage_ = Stage::preserving;
  NodeIndex at_ = znode::kRoot;
  std::vector<RestoreChange> changes_;
  size_t bytes_ = 0;
  bool is_marked_ = false;
};

}  // namespace paddock::replica
