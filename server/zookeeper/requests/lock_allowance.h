// LockAllowance bounds what small writes may add to the tree while the disks are nearly full, and shares it
// so that a runaway client cannot take what the locks of other sessions need. It counts only the writes of
// this server's clients, from their admission until their nodes are deleted.
//
// Ephemeral nodes, containers and other nodes have separate allowances, because only the first two go away by
// themselves. Each follows one rule: a session may hold kSessionBytes, or as much as is still unused in the
// first half of the allowance. One session thus gets a quarter, and the second half is left for sessions that
// need little.
//
// Owner: GrowthFilter. Threads: the loop thread. Memory: in proportion to the allowance.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>

#include "protocol/base/ids.h"
#include "protocol/txn/txn.h"
#include "znode/state.h"

namespace paddock::zookeeper {

class LockAllowance {
 public:
  enum Pool : uint8_t { ephemeral, container, persistent };
  using Amounts = std::array<int64_t, 3>;  // by Pool

  static constexpr int64_t kNodeBytes = 128;  // what a node takes beside its path, value and ACL
  static constexpr int64_t kSessionBytes = 8 << 10;

  static Pool pool_of(znode::NodeKind kind);

  // `state` must outlive it. `pool_bytes` is the size of each allowance.
  LockAllowance(const znode::State& state, int64_t pool_bytes) : state_(state), pool_bytes_(pool_bytes) {}

  // Sets `wanted` aside until the write is applied. False: it does not fit, and nothing has changed.
  bool reserve(SessionId session, Xid xid, const Amounts& wanted);
  bool pays_for(std::string_view path) const { return nodes_.contains(std::string(path)); }
  // Must see every transaction, before the tree does.
  void before(const txn::Txn& txn);
  // Writes in flight may be lost, and the tree may have changed without transactions.
  void recount();

 private:
  struct Write {
    Xid xid;
    Amounts bytes;
  };
  struct Account {
    Amounts held{};  // with the writes in flight
    std::list<Write> in_flight;
  };
  struct Node {
    SessionId payer;
    Pool pool = persistent;
    int64_t base_bytes = 0;  // it costs this plus the size of its value
    int64_t cost = 0;
  };

  void add(SessionId session, size_t pool, int64_t bytes);
  // Ends the session's reservations up to that of `xid`. False: there is none for it.
  bool settle(SessionId session, Xid xid);
  void release_oldest(SessionId session, size_t count);
  void note(const txn::TxnBody& change, SessionId session, bool is_reserved);
  template <class Create>
  void note_create(const Create& create, SessionId session, Pool pool);
  void note_value(const txn::SetDataTxn& change, SessionId session, bool is_reserved);
  void set_value_bytes(Node& node, int64_t bytes);
  void forget(std::string_view path);

  const znode::State& state_;
  const int64_t pool_bytes_;
  Amounts used_{};                                 // the sum of all accounts
  std::unordered_map<int64_t, Account> accounts_;  // by session; none is empty
  std::unordered_map<std::string, Node> nodes_;    // by path
};

}  // namespace paddock::zookeeper
