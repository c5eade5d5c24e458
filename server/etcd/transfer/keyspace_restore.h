// KeyspaceRestore: replaces etcd's keyspace with that of a snapshot, on the server that received the
// snapshot. It sends the snapshot's live generation to the leader, one batch at a time. The leader stages it
// like an import (importer.h), and commits it with one change of the header that also raises the revision.
//
// Owner: Importer. Threads: the loop thread.
//
// Invariants
// 1. Only the reserved subtree changes. No session ends, and all clients are served meanwhile.
// 2. Clients see the old keyspace or the restored one. A failure leaves a generation that the leader deletes.
// 3. After a change of the leader it starts again, unless the commit has taken effect.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "protocol/base/result.h"
#include "protocol/jute/types.h"
#include "server/etcd/extension.h"
#include "server/etcd/transfer/held_keys.h"
#include "server/etcd/transfer/restored_header.h"
#include "znode/state.h"

// Servers exchange these jute records, so they never change. In paddock::etcd, the codec's calls would also
// find the functions for protobuf.
namespace paddock::etcd_snapshot {

struct RestoredNode {
  jute::Text path;  // below the generation, with the leading slash
  jute::Buffer data;
};
struct RestoreRequest {
  enum Step : int32_t { begin, add, commit };
  int32_t step = begin;
  int64_t id = 0;                         // new for each attempt
  jute::Vector<RestoredNode> nodes = {};  // of `add`; a parent comes before its children
  // Of `commit`
  int64_t revision = 0;  // of the snapshot
  int64_t lease_clock_ms = 0;
  int64_t age_ms = 0;
  int64_t extra = 0;
};

}  // namespace paddock::etcd_snapshot

namespace paddock::etcd {

// Its body is a RestoreRequest. An earlier leader refuses it.
inline constexpr uint8_t kRestoreOperation = 112;
using etcd_snapshot::RestoredNode;
using etcd_snapshot::RestoreRequest;

// The leader's refusals of a staged generation. They must be errors that refusal_for() knows.
inline constexpr Error kImportUnknown = Error::lease_not_found;
inline constexpr Error kImportReplaced = Error::lease_exists;

// Loads the keyspace of `snapshot` as a server would, and returns its memory in bytes. Fails if there is
// none, or if it cannot be served. It takes as long as a load, and may run on any thread.
Result<int64_t> verify_keyspace(const znode::State& snapshot);

class KeyspaceRestore {
 public:
  // Gets the new revision. It is called inside a hook of the service.
  using Done = std::function<void(Result<int64_t>)>;

  // `host` must outlive it.
  explicit KeyspaceRestore(ExtensionHost& host) : host_(host) {}

  // Requires: no restore is running; `snapshot` has passed verify_keyspace(), and lives until `done` is
  // called.
  void begin(const znode::State& snapshot, const RevisionBump& bump, Done done);

  // During a restore of the whole tree: the keys that were leased when it began. Every server keeps them, so
  // that any can complete an interrupted restore. Null if the store was not ready then.
  const HeldKeys* held_keys() const { return held_keys_ ? &*held_keys_ : nullptr; }
  // As in Extension.
  void unloading();
  void loaded() { held_keys_.reset(); }

 private:
  void attempt();
  void send(const RestoreRequest& request);
  void send_next();
  void recover(const Outcome& failure);
  bool has_committed() const;
  void finish(Result<int64_t> result);

  ExtensionHost& host_;
  std::optional<HeldKeys> held_keys_;
  const znode::State* snapshot_ = nullptr;
  RevisionBump bump_;
  Done done_;
  Header header_;  // of the snapshot
  int failures_ = 0;

  // The current attempt
  int64_t id_ = 0;
  znode::NodeIndex next_ = znode::kNoNode;  // to be sent
  bool is_committing_ = false;
};

}  // namespace paddock::etcd
