// WriteBudget bounds what small writes add to the tree during a shortage of disk space or memory. It counts
// the writes of this server's clients, from their admission until the tree gives their bytes back.
//
// A busy writer cannot take what the locks of other sessions need:
// * Each session gets only a share (SessionShares).
// * Nodes that the server deletes by itself have their own half of the budget. The data of a writer that
//   keeps opening new sessions outlasts those sessions, but cannot use that half.
//
// Owner: GrowthFilter. Threads: the loop thread. Memory: in proportion to the budget.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/txn/txn.h"
#include "server/zookeeper/requests/tree_change.h"
#include "znode/state.h"

namespace paddock::zookeeper {

// Divides a number of bytes among sessions. One session may hold as much as is still unused in the first
// half, which makes a quarter. In the second half it may hold 16 KiB, and less as the end comes near. The
// last bytes go to the smallest writes.
class SessionShares {
 public:
  explicit SessionShares(int64_t total_bytes) : total_bytes_(total_bytes) {}

  bool has_room(SessionId session, int64_t bytes) const;
  // `bytes` is negative for a refund.
  void add(SessionId session, int64_t bytes);
  void clear();

 private:
  int64_t total_bytes_;
  int64_t used_bytes_ = 0;
  std::unordered_map<int64_t, int64_t> held_;  // by session; never 0
};

class WriteBudget {
 public:
  // `state` must outlive it. `half_bytes` is the size of each half.
  WriteBudget(const znode::State& state, int64_t half_bytes)
      : state_(state), halves_{SessionShares(half_bytes), SessionShares(half_bytes)} {}

  // Sets the write's growth aside until it is applied. False: it does not fit, and nothing has changed. A
  // write that does not enlarge the tree always fits.
  bool reserve(SessionId session, Xid xid, const TreeChange& change);
  // A write in flight pays for its growth with this node's bytes, so no other write may count on them.
  bool is_pledged(std::string_view path) const { return pledged_.contains(path); }
  // Must see every transaction, before the tree does.
  void before(const txn::Txn& txn);
  // Writes in flight may be lost, and the tree may have changed without transactions.
  void recount();

 private:
  using Amounts = std::array<int64_t, 2>;  // by TreeChange::Node::is_transient
  struct Write {
    Xid xid;
    Amounts bytes{};
    std::vector<std::string> pledged = {};
  };
  struct Charge {
    SessionId payer;
    bool is_transient = false;
    int64_t bytes = 0;
  };

  // Ends the session's reservations up to that of `xid`. Returns that one, if it exists.
  std::optional<Amounts> settle(SessionId session, Xid xid);
  void release_oldest(SessionId session, size_t count);
  void account(const TreeChange& change, SessionId session, std::optional<Amounts> reserved);
  // Returns the part of `bytes` that had been charged for the node.
  int64_t refund(std::string_view path, int64_t bytes);

  const znode::State& state_;
  std::array<SessionShares, 2> halves_;                       // by TreeChange::Node::is_transient
  std::unordered_map<int64_t, std::deque<Write>> in_flight_;  // by session; none is empty
  std::unordered_map<std::string, Charge> charges_;           // by path
  std::multiset<std::string, std::less<>> pledged_;
};

}  // namespace paddock::zookeeper
