// Store: one server's disk behind two threads. Opens, locks and recovers; then takes work and reports what is
// durable. The only class that main and the replica's host know of this room.
//
//   dataDir/paddock/     LOCK  FORMAT  epochs  checkpoint/   (staged snapshots: snapshot.*)
//   dataLogDir/paddock/  LOCK  FORMAT  wal/
//
// Threads: all calls from one thread. The events come on the store's threads and must only post. A storage
// error is told once, on whichever thread met it; the process must end.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/summary.h"
#include "server/store/checkpoint/checkpoint.h"
#include "server/store/contract.h"
#include "server/store/directory/directory_lock.h"
#include "server/store/env.h"
#include "server/store/log/wal.h"
#include "znode/checkpoint/delta.h"
#include "znode/state.h"

namespace paddock::store {

struct StoreOptions {
  std::string data_dir;
  std::string data_log_dir;
  // Makes its directories where neither they nor ZooKeeper's version-2 are. Otherwise it does not start
  // there: what looks new may be a disk that is not mounted.
  bool makes_directories = true;
  // Takes over a log of ZooKeeper that begins with a first transaction where there is no snapshot.
  bool java_log_suffices = false;
  // A member of an ensemble can lose its data: damage is put aside, and told in Recovered::damage (rule
  // "forgotten promises"). Otherwise it is refused.
  bool ensemble = false;
  // Of a member of an ensemble: with nothing stored it was never used (empty_start.h).
  bool trusts_empty = true;
  LockPatience lock_patience;
  WalOptions wal;
  uint64_t checkpoint_tail_bytes = 256ull << 20;  // a delta is wanted when the log tail is longer
  SpaceGauge free_log_bytes = unknown_space;  // of the log's volume
  // A lone append is written by a caller that may wait, while a sync takes less than this; 0: never. Above
  // what a virtual disk's flush takes (200 to 300 us): to hand it over and back costs two wake-ups more.
  size_t inline_write_under_us = 500;
  CheckpointOptions checkpoint;
  // The owner runs a Scrubber (scrub/scrubber.h), which repairs corrupt files. Otherwise they are fail-stop.
  bool repairs = false;
};

struct StoreStatus {
  uint64_t log_bytes = 0;   // size of the log directory
  uint64_t data_bytes = 0;  // size of the data directory
  uint64_t syncs = 0;
  Zxid checkpoint;
  int64_t last_sync_us = 0;
};

// What monitoring asks for besides.
struct StoreLoad {
  Summary log_waits_us;                   // of a group: from its first append to the beginning of its write
  Summary log_groups;                     // appends in each
  size_t log_queue = 0;                   // pieces of work that wait
  size_t checkpoint_queue = 0;            // deltas
  uint64_t tail_bytes = 0;                // of log above the checkpoint: what a start replays
  uint64_t checkpoint_written_bytes = 0;  // since the start, or since a snapshot became the base
  uint64_t checkpoint_fill_steps = 0;     // grows while a received snapshot is copied into the checkpoint
  uint64_t checkpoint_garbage_bytes = 0;  // of replaced and deleted values, after the last delta
};

struct StoreEvents {
  std::function<void(DiskSeq)> persisted;  // an inline write tells it from within submit()
  std::function<void(HistoryFetched)> history_fetched;
  std::function<void(SnapshotPiece)> snapshot_piece;
  std::function<void(const Fault&)> failed;
};

struct StoreParts;

class Store {
 public:
  // Recovers into `state` (the checkpoint) and `recovered` (epochs and the log above it). A fault names file,
  // offset and zxid, and says what to do.
  static Result<std::unique_ptr<Store>> open(Env& env, const StoreOptions& options, znode::State& state,
                                             Recovered& recovered, StoreEvents events);
  // Finishes the work handed in, flushes the checkpoint, joins the threads.
  ~Store();

  // One group, in order. `commit`: what is known to be committed by now. Without work only the commit point
  // is taken, to be noted with the next group or when the log has been idle for 100 ms. `may_wait`: the
  // caller has nothing else to do meanwhile, so it may be the one who writes.
  void submit(std::vector<LogWork> work, CommitPoint commit, bool may_wait = false);
  // The next delta of the state; never blocks. It goes to the base in use, or, behind a SnapshotEnd, to the
  // one that comes.
  void checkpoint(znode::Delta delta);
  // The checkpoint goes no further than `zxid` until the next call: what lies behind that is still wanted
  // from the log at the next start. Any thread.
  void hold_checkpoint(Zxid zxid);
  // The log above the checkpoint is longer than it should be, and no delta is on its way: cut one.
  bool wants_delta() const;
  // As StoreLoad::checkpoint_queue, without a lock.
  size_t unwritten_deltas() const;
  // Each is answered by one event; reads of one snapshot in order, reads of several interleaved. A snapshot
  // is read as it was at the first read. Nothing is answered behind a SnapshotEnd that was submitted
  // meanwhile.
  void read_history(const HistoryRead& wanted);
  void read_snapshot(const SnapshotRead& wanted);
  // Decides whether the snapshot that is being received fits the disk, before its last `more_bytes` are
  // submitted. Nothing: it fits. Otherwise it must be abandoned, and the result is the missing space; 0 means
  // that the next attempt will fit. Waits for the submitted work if space is short.
  std::optional<uint64_t> admit_snapshot(uint64_t submitted_bytes, uint64_t more_bytes);
  // The free space on the volume of dataDir.
  FreeBytes free_bytes() const;
  uint64_t segment_bytes() const;
  // The files and directories that open() has found obsolete, and has removed or renamed.
  const std::vector<std::string>& leftovers() const;
  // Asks the scrubber to give back the space of deleted data and of the log before the checkpoint.
  void reclaim_space();
  // For the scrubber. Requires: StoreOptions::repairs.
  StoreParts parts();
  StoreStatus status() const;
  // In microseconds: of the log's syncs, and of the checkpoint's batches.
  Summary sync_times() const;
  Summary checkpoint_times() const;
  StoreLoad load() const;

 private:
  struct Impl;
  explicit Store(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace paddock::store
