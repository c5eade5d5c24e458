// SnapshotRestore: the command `restore`: takes a snapshot file as it comes in, makes a state of it, and
// gives that to the replica, which brings it into the ensemble (server/replica/restore/restore_step.h).
// `restore_znodes` does the same without the reserved subtree. `restore_etcd` gives the state to the etcd
// service instead (server/etcd/transfer/keyspace_restore.h).
//
// Owner: the host. Loop thread; the file is read on the HTTP server's, a piece at a time, so that an upload
// holds nobody up, however slow it is.
//
// Invariants
// 1. One at a time.
// 2. Nothing changes before the whole file was read and found well, and there is room for its tree beside the
// present
//    one, in memory and on disk.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/summary.h"
#include "server/etcd/transfer/keyspace_restore.h"
#include "server/http/messages.h"
#include "server/replica/replica.h"
#include "znode/options.h"

namespace paddock {

struct RestoreCounters {
  Summary times_ms;  // of those that were done
  int64_t failed = 0;
  int64_t too_soon = 0;
};

class SnapshotRestore {
 public:
  enum class Scope { all, znodes, etcd };
  struct Order {
    Scope scope = Scope::all;
    std::optional<int64_t> age_ms = {};  // of the snapshot. Nothing: the time since its last change
    int64_t extra_revisions = 0;
  };
  struct Outcome {
    Result<Zxid> restored;
    // What was read of the snapshot. Whoever lets go of it last spends seconds on a large one.
    std::shared_ptr<const void> remains;
    std::optional<int64_t> revision = {};  // after a restore of Scope::etcd
  };
  using OnDone = std::function<void(Outcome)>;

  // `directories`: whose disks must have room. `step`: carries out what the replica wants done.
  SnapshotRestore(boost::asio::io_context& io, replica::Replica& replica, int32_t max_buffer,
                  std::vector<std::string> directories, std::function<void()> step);

  // Called before the first restore. `keyspaces` must outlive the event loop.
  void accept_keyspaces(etcd::KeyspaceRestore& keyspaces) { keyspaces_ = &keyspaces; }
  // False: another one is under way.
  [[nodiscard]] bool begin(http::Chunks upload, const Order& order, OnDone on_done);
  // The replica has done with it.
  void finish(replica::Restored restored);
  // One was refused because of others.
  void note_too_soon() { ++counters_.too_soon; }
  const RestoreCounters& counters() const { return counters_; }

 private:
  class Upload;

  Status find_own_files() const;
  void take(std::shared_ptr<Upload> upload, const Status& read);
  Status check(const znode::State& wanted, const etcd::RevisionBump& bump, int64_t keyspace_bytes) const;
  Status find_room(int64_t replaced_bytes, int64_t coming_bytes) const;
  void restore_keyspace(std::unique_ptr<znode::State> wanted, const etcd::RevisionBump& bump);
  void tell(Outcome outcome);

  boost::asio::io_context& io_;
  replica::Replica& replica_;
  const int32_t max_buffer_;
  const std::vector<std::string> directories_;
  const std::function<void()> step_;
  etcd::KeyspaceRestore* keyspaces_ = nullptr;
  Order order_;
  OnDone on_done_;  // null: none is under way
  int64_t began_ms_ = 0;
  RestoreCounters counters_;
};

}  // namespace paddock
