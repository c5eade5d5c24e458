// GrowthFilter decides which writes pass while the disks are nearly full: those that do not enlarge the tree,
// and the small writes of locks, elections and sessions, as far as the LockAllowance has room for them.
//
// A write is small if it writes only ephemeral nodes of up to 4 KiB, new nodes without a value, and values of
// up to 32 bytes. A multi that deletes a node may also add 32 bytes to any node, old or new. `paddock agent`
// needs that to release a lock and to end a session.
//
// A replaced value stays on disk until a merge, so even values of the same size can fill the reserve. A write
// that deletes nothing may therefore only renew a larger value unchanged, and only up to 4 KiB.
//
// Owner: Service. Threads: the loop thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/error_code.h"
#include "protocol/client/opcode.h"
#include "server/zookeeper/requests/lock_allowance.h"

namespace paddock::zookeeper {

// Returns the body of the response to a multi that was not admitted: its first operation that adds data has
// failed with `refusal`. An error in the header would make the C client abort. Empty: the multi is malformed.
std::string failed_multi_results(std::string_view multi, ErrorCode refusal);

class GrowthFilter {
 public:
  // `state` must outlive it.
  explicit GrowthFilter(const znode::State& state) : state_(state) {}

  // The free space at the first small write determines the size of the allowance.
  void set_free_disk_bytes(int64_t bytes) { free_disk_bytes_ = bytes; }
  // It judges by the applied tree.
  bool admits(SessionId session, Xid xid, client::OpCode type, std::string_view body);
  // The disks have room again.
  void reset() { allowance_.reset(); }

  // As in LockAllowance.
  void before(const txn::Txn& txn) {
    if (allowance_) allowance_->before(txn);
  }
  void recount() {
    if (allowance_) allowance_->recount();
  }

 private:
  const znode::State& state_;
  int64_t free_disk_bytes_ = 0;
  std::optional<LockAllowance> allowance_;
};

}  // namespace paddock::zookeeper
