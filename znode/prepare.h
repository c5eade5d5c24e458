// Preparer: turns a write request into a transaction, on the leader, against the applied tree plus the
// transactions that are outstanding (docs/protocol/quorum.md 10.3). Mutates nothing but its own overlay.
//
// Owner: the replica, while it leads. One thread.
//
// Invariants
// 1. Every request yields exactly one transaction; a failed one yields an error transaction with the same
//    session, cxid and a zxid of its own (docs/protocol/client.md 8.4).
// 2. The overlay holds records only of transactions that were prepared and not yet applied().
// 3. The predicted digest in the transaction is the tree's after all outstanding ones and this.
// 4. No transaction exceeds Options::max_txn_bytes (rule "transactions fit"). A request that would is refused
//    with BADARGUMENTS and changes nothing. A closeSession is never refused: it omits its paths instead.
//    The one exception is ReservedWrite::may_be_large.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "protocol/client/opcode.h"
#include "znode/acls/acl.h"
#include "znode/own_limits.h"
#include "znode/quotas/quota_excess.h"
#include "znode/reserved.h"
#include "znode/state.h"

namespace paddock::znode {

// What whoever knows the ensemble says to a reconfiguration. Takes its place in the order of checks, too.
struct ReconfigAnswer {
  ErrorCode err = ErrorCode::unimplemented;  // stand-alone
  std::string config;                        // if ok: the new content of /zookeeper/config
  bool is_from_server = false;               // reconfigEnabled applies only to clients
};

struct WriteRequest {
  SessionId session;  // 0 for the leader's own deleteContainer
  Xid cxid;
  client::OpCode type = client::OpCode::error;
  std::string_view body;  // the request's record, undecoded
  const Identities* identities = nullptr;
  // What the session tracker says of the session: ok, session_expired, session_moved or, for an ephemeral
  // create in a local session, ephemeral_on_local_session. Takes its place in the order of checks (section
  // 14).
  ErrorCode session_check = ErrorCode::ok;
  const ReconfigAnswer* reconfig = nullptr;  // to a reconfig
};

struct Prepared {
  std::string txn;                    // encoded, with header and digest
  ErrorCode err = ErrorCode::ok;      // what the error transaction carries, of a multi the first failure
  std::vector<QuotaExcess> excesses;  // with enforced quotas
  // The reason for `err`, if that is a limit of Paddock's own.
  std::optional<ExceededLimit> exceeded;
  // A multi or request answered MARSHALLINGERROR or SESSIONMOVED needs no more than this: session_moved
  // closes the connection instead of a reply.
};

// The header of a transaction in the reserved subtree.
struct ReservedWrite {
  SessionId session;
  Xid cxid;
  Zxid zxid;
  WallTime now;
  // Only each change must fit Options::max_txn_bytes, and all of them kMaxLargeBytes. Paddock's learners
  // accept such a multi, and Apache ZooKeeper's do not.
  bool may_be_large = false;
  static constexpr size_t kMaxLargeBytes = size_t{48} << 20;
};

class Preparer {
 public:
  // `state` must outlive the preparer.
  explicit Preparer(const State& state);
  ~Preparer();
  Preparer(const Preparer&) = delete;
  Preparer& operator=(const Preparer&) = delete;

  // Handles create*, delete, deleteContainer, setData, setACL, multi, keeper::kExtendedMulti, reconfig,
  // createSession (body: int timeout) and closeSession (no body).
  // Requires: zxid is above every zxid prepared before.
  Prepared prepare(const WriteRequest& request, Zxid zxid, WallTime now);

  // Encodes changes of the reserved subtree into `txn`. ACLs, quotas and limits on nodes do not apply. On an
  // error nothing has changed, `txn` is empty, and the zxid may be used again.
  ErrorCode prepare_reserved(const ReservedWrite& write, std::span<const ReservedChange> changes,
                             std::string& txn);

  // The transaction of `zxid` was applied: its records go. Called in zxid order.
  void applied(Zxid zxid);
  // Forgets all outstanding records: the role ended.
  void reset();
  size_t outstanding() const;
  // The size of the stored values of the nodes that were changed since the last call, parents included. The
  // checkpoint and the change history copy those. A node counts once while its changes are outstanding.
  size_t take_touched_bytes();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace paddock::znode
