// GrowthFilter decides which writes pass while the disks are nearly full: those that do not enlarge the tree,
// and the bookkeeping of sessions, locks and deletions. `paddock agent`, for example, sets an ephemeral
// receipt with every renewal, and creates a small node for the lock delay when it ends a session.
//
// A write is bookkeeping if it deletes a node or writes an ephemeral one, adds at most 32 bytes to any node,
// and creates only empty nodes unless it also deletes one. All of it may enlarge the tree by 1 MiB.
//
// A replaced value stays on disk until a merge, so even values of the same size can fill the reserve. A write
// that deletes nothing may therefore set only values of up to 32 bytes, or renew a small node unchanged.
//
// Owner: RequestPath. Threads: the loop thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/client/opcode.h"
#include "znode/tree.h"

namespace paddock::zookeeper {

class GrowthFilter {
 public:
  // It judges by the applied tree, without the writes in flight.
  bool admits(const znode::Tree& tree, client::OpCode type, std::string_view body);
  // The disks have room again.
  void reset() { max_tree_bytes_.reset(); }

 private:
  std::optional<int64_t> max_tree_bytes_;
};

}  // namespace paddock::zookeeper
