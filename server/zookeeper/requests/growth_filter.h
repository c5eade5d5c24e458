// GrowthFilter decides which writes pass at the disk reserve and at the memory limit. The rule is the same
// for both, and for every kind of node:
//
// * A write of up to 4 KiB passes if the WriteBudget has room for what it adds to the tree.
// * A delete always passes. So does a multi that deletes a node and does not enlarge the tree, if each value
//   above 4 KiB becomes shorter. That is how `paddock agent` releases a lock and ends a session.
// * All other writes are refused.
//
// A replaced value stays on disk until a merge, and the store slows writes down while it merges. If the disk
// fills up even so, each session may replace only a share of a last, fixed amount.
//
// Owner: Service. Threads: the loop thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/client/opcode.h"
#include "server/replica/api/front_end.h"
#include "server/zookeeper/api/options.h"
#include "server/zookeeper/requests/write_budget.h"
#include "znode/own_limits.h"

namespace paddock::zookeeper {

class GrowthFilter {
 public:
  struct Write {
    SessionId session;
    Xid xid;
    client::OpCode type;
    std::string_view body;
    const znode::Identities& identities;
  };

  // All must outlive it.
  GrowthFilter(const znode::State& state, const replica::ServerState& server, const ClientLimits& limits)
      : state_(state), server_(server), limits_(limits) {}

  // The free space at the first write of a shortage determines the size of the budget.
  void set_disk_space(std::optional<uint64_t> free_bytes, int64_t garbage_bytes);
  // Returns the limit that refuses the write. Otherwise the write must be submitted. It judges by the applied
  // tree.
  std::optional<znode::ExceededLimit> admit(const Write& write) {
    if (server_.is_short_of_memory || server_.full_disk) return admit_in_shortage(write);
    budget_.reset();
    return std::nullopt;
  }

  // As in WriteBudget.
  void before(const txn::Txn& txn) {
    if (budget_) budget_->before(txn);
  }
  void recount() {
    if (budget_) budget_->recount();
  }

 private:
  std::optional<znode::ExceededLimit> admit_in_shortage(const Write& write);
  int64_t half_budget_bytes() const;

  const znode::State& state_;
  const replica::ServerState& server_;
  const ClientLimits& limits_;
  std::optional<uint64_t> free_disk_bytes_ = 0;
  std::optional<WriteBudget> budget_;
  std::optional<SessionShares> last_rewrites_;  // while replaced values are filling the disk
};

}  // namespace paddock::zookeeper
