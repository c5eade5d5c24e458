// State: everything that the ensemble replicates: the tree, its ACLs, the sessions, quotas, and how far all
// that has come. Deterministic: equal transactions in equal order give equal states on every server.
//
// Owner: the replica. One thread. No clock, no randomness, no I/O.
//
// Invariants
// 1. Only committed transactions are applied, in zxid order, each once (rule "nothing uncommitted").
// 2. applying a transaction again, or over a newer snapshot, is harmless (docs/protocol/disk.md section 4).
// 3. The tree digest equals ZooKeeper's after every transaction.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "protocol/client/opcode.h"
#include "protocol/client/records.h"
#include "protocol/jute/writer.h"
#include "protocol/txn/txn.h"
#include "znode/acls/acl.h"
#include "znode/checkpoint/delta.h"
#include "znode/options.h"
#include "znode/reserved.h"
#include "znode/tree.h"
#include "znode/watches/watches.h"

namespace paddock::znode {

class QuotaRegistry;
class Witness;

inline constexpr std::string_view kConfigNode = "/zookeeper/config";

// What one operation did, enough to answer its client. Views into the transaction.
struct OpResult {
  client::OpCode type = client::OpCode::error;  // the transaction's
  ErrorCode err = ErrorCode::ok;
  jute::Text path;
  client::Stat stat;  // after the operation: create*, setData, setACL
};

struct ApplyResult {
  OpResult op;
  std::vector<OpResult> parts;   // of a multi, in order
  bool digest_mismatch = false;  // the transaction's predicted digest was not reached
};

class State {
 public:
  // A fresh state: root, /zookeeper, /zookeeper/quota, /zookeeper/config (docs/protocol/disk.md 3.3), zxid 0.
  explicit State(const Options& options);
  ~State();
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  // Applies a committed transaction and tells the watches. Requires: txn.zxid() > last_applied().
  // `result` is reused from call to call to save allocations. `witness`: null if there is none.
  void apply(const txn::Txn& txn, Watches& watches, WatchSink& sink, ApplyResult& result,
             Witness* witness = nullptr);
  // Without watches and result: recovery and tests.
  void apply(const txn::Txn& txn, Witness* witness = nullptr);
  // Raises last_applied() without a transaction: to the (e,0) of a new epoch.
  void advance_to(Zxid zxid);

  Zxid last_applied() const;
  const Options& options() const;
  const Tree& tree() const;
  const AclTable& acls() const;
  StateChecksum checksum() const;
  // The child of `node` that clients do not see (reserved.h), or kNoNode.
  NodeIndex hidden_child(NodeIndex node) const {
    return node == kRoot ? find_reserved_root(tree(), acls()) : kNoNode;
  }
  // Tree::stat() without the hidden child.
  client::Stat visible_stat(NodeIndex node) const {
    client::Stat stat = tree().stat(node);
    if (hidden_child(node) != kNoNode) --stat.num_children;
    return stat;
  }

  // Sessions as replicated: (id, timeout of the last createSession transaction).
  bool has_session(SessionId session) const;
  std::optional<int32_t> session_timeout_ms(SessionId session) const;
  size_t session_count() const;
  void for_each_session(const std::function<void(SessionId, int32_t timeout_ms)>& visit) const;

  // Containers and TTL nodes that may be deleted now (docs/protocol/client.md 10.5), at most `limit`.
  std::vector<std::string> reapable(WallTime now, size_t limit) const;
  // The same, but it examines at most `slice` nodes. `cursor` is 0 before and after a complete search, and
  // otherwise says where the next call continues.
  std::vector<std::string> reapable(WallTime now, size_t limit, size_t slice, NodeIndex& cursor) const;

  const QuotaRegistry& quotas() const;
  // (zxid, digest) of every transaction whose zxid is a multiple of 128, newest last, at most 1024.
  struct DigestEntry {
    Zxid zxid;
    int64_t digest;
  };
  std::vector<DigestEntry> digest_history() const;
  int64_t digest_mismatches() const;
  // The last transaction that carried a digest, if the tree did not reach that digest. Unlike the count, it
  // includes transactions before caught_up(), and means nothing until then.
  std::optional<Zxid> digest_mismatch() const;
  bool is_caught_up() const;
  // A state out of a snapshot may hold effects of transactions that it still gets, so digests are not
  // compared before this is said: it has got them all.
  void caught_up();
  // Until then children may be listed out of their order; from here to the next transaction they are not.
  void settle_children();
  // As Tree::compact(). It changes no content. Call it only between transactions.
  bool compact(const MoveObserver& moved);

  // Sets /zookeeper/config without a transaction, as Java does at start: version -1, mzxid = version.
  void set_config_node(std::string_view text, int64_t config_version, WallTime now);
  // Its content; empty if there is none.
  std::string config_text() const;

  // --- Memory corruption ---
  // A check has found that the content differs from its checksums. This lasts until the content is replaced.
  // StateCheck checks everything, a delta checks what it copies, and the preparer what it builds on.
  bool is_corrupt() const { return !corruption().empty(); }
  const std::string& corruption() const;  // the first finding, for the log
  void report_corruption(std::string finding) const;
  // Checks one node. False: the state is corrupt.
  bool verify(NodeIndex node) const;

  // --- Checkpoint ---
  // Keeps note of what changes from now on. Off at first.
  void record_changes(bool on);
  // About how large the next delta would be, in bytes.
  size_t pending_delta_bytes() const;
  // The same without the data that has been deleted or shortened again since the last cut.
  size_t surviving_delta_bytes() const;
  // Cuts: what changed since the last cut becomes a delta, which is made while transactions go on. Call only
  // between transactions. Requires: !delta_begun().
  void begin_delta();
  bool delta_begun() const;  // cut, and not built yet
  // Makes up to `entries` more of its entries, or fewer large ones; the delta when it is whole. Requires: delta_begun().
  std::optional<Delta> build_delta(size_t entries);
  // All of it at once.
  Delta take_delta();
  // The whole state as one delta: the base of a first checkpoint.
  Delta full_delta() const;
  // Loading: begin_load() empties everything, load_entry() (delta.h) fills, finish_load() rebuilds quotas and
  // indexes and sets last_applied(). A fault if the checksum differs.
  void begin_load();
  Status finish_load(Zxid applied, const StateChecksum& expected);

  // Each becomes what the other was. References to both stay valid, those that they gave out go with the
  // content; the counts of digest mismatches stay where they are: they are the server's, not the tree's.
  void swap(State& other);

 private:
  friend Status load_entry(State& state, std::string_view key, std::string_view value);
  friend class SnapshotLoader;
  friend class SortedLoader;
  friend class StateCheck;
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// The body of the reply to the request of type `asked` that became the transaction of `result`; nothing is
// written where the reply is a header only. Returns the header's err; session_moved means that the connection
// is to be closed instead.
ErrorCode write_reply(client::OpCode asked, const ApplyResult& result, const State& state,
                      jute::Writer& body);
// A multi's create2 may be logged as a create, as servers up to 3.8 log it. Has write_reply() answer it with
// its stat all the same, as 3.9 does. `marks`: of the request (client::create2_marks()).
void answer_with_stats(std::string_view marks, ApplyResult& result);

}  // namespace paddock::znode
