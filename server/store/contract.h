// The disk as the pure rooms see it: work as values, completions as values. Nothing here opens a file.
//
// Threads: the replica thread makes the work; the log thread does LogWork in order, group by group; the
// checkpoint thread does deltas. Completions come back through the loop's queue.
//
// A failed write or sync has no completion: the process exits with a message that names the file and errno
// (rule "fail-stop"). A read that meets corruption is answered, and the store repairs the file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/ids.h"

namespace paddock::store {

// One atomic, checksummed record in two slots (rule "one epoch record"). Never decreases in either field.
struct Epochs {
  uint32_t accepted = 0;  // the last epoch promised
  uint32_t current = 0;   // the last epoch whose initial history this server holds
  friend bool operator==(const Epochs&, const Epochs&) = default;
};

// --- Work of the log thread, done strictly in order. `seq` increases by one; persisted(seq) says that this
// and all earlier work is durable.

struct Append {
  DiskSeq seq;
  Zxid zxid;
  Bytes txn;
};
// Everything above `last` is gone for good before the completion comes; later appends follow `last`.
struct Truncate {
  DiskSeq seq;
  Zxid last;
};
struct WriteEpochs {
  DiskSeq seq;
  Epochs epochs;
  std::string lineage =
      {};  // to be known with this current epoch (server/zab/identity/lineage.h); empty: no other one
  bool enters = false;  // the leader's history of the current epoch is now held, even by a copy
  // The lineage that the accepted epoch will probably be entered with. Storing it now saves a sync then.
  std::string next_lineage = {};
  // It changes nothing and only shows that the disk works, so it may run beside earlier work.
  bool is_disk_test = false;
};
// All earlier work of a role has ended: the fence of the rule "FIFO is explicit".
struct Fence {
  DiskSeq seq;
};
// A received SNAP. From SnapshotBegin on, chunks and appends go to a staged base beside the one in use: a
// checksummed snapshot file, and a new log that begins behind `zxid`. SnapshotEnd makes all of it durable and
// then, by one atomic pointer, the base of everything; the old one is gone. Until its completion a crash
// finds the old base whole and nothing of the staged one. WriteEpochs is not part of a base. SnapshotAbandon,
// or another SnapshotBegin, drops what is staged.
struct SnapshotBegin {
  DiskSeq seq;
  Zxid zxid;
};
struct SnapshotChunk {
  DiskSeq seq;
  Bytes bytes;  // of the stream of docs/protocol/quorum.md 7.2, in order
};
struct SnapshotEnd {
  DiskSeq seq;
  Zxid committed = {};  // the commit point, which the new log takes over
};
struct SnapshotAbandon {
  DiskSeq seq;
};

using LogWork = std::variant<Append, Truncate, WriteEpochs, Fence, SnapshotBegin, SnapshotChunk, SnapshotEnd,
                             SnapshotAbandon>;

inline DiskSeq seq_of(const LogWork& work) {
  return std::visit([](const auto& piece) { return piece.seq; }, work);
}

// What one group commit notes about the world besides its records.
struct CommitPoint {
  Zxid committed;  // highest transaction known to be committed when the group was written
};

// --- Reading old history back, for a learner far behind (docs/protocol/quorum.md 7.1, row 5).
struct HistoryRead {
  uint64_t id = 0;
  Zxid after;  // exclusive; must be in the log, or be (e,0) with the log beginning below; else a hole
  Zxid last;   // inclusive
  size_t max_bytes = 0;  // 0: no bound
  // Not 0: the log above `after` is kept until a SnapshotRead with this id closes it. This replaces what the
  // id has kept before, including its image. The log must not be truncated meanwhile.
  uint64_t pin = 0;
};
struct HistoryFetched {
  uint64_t id = 0;
  bool contiguous = false;      // false: a hole, a purged beginning or corruption; `records` is empty
  bool complete = false;        // up to HistoryRead::last
  std::vector<Append> records;  // seq unused
};

// A point-in-time image for SNAP, export or an admin, read without stopping anyone. The first read of an id
// opens the image; each read gives one piece of at most 1 MiB; `close` ends it and is not answered. The log
// above the image's zxid is kept from the first read until then.
struct SnapshotRead {
  uint64_t id = 0;
  bool close = false;
  // The image may be one that was opened for an earlier learner, and is older (read_thread.h).
  bool is_for_learner = false;
};
struct SnapshotPiece {
  uint64_t id = 0;
  Zxid zxid;    // of the image
  Bytes bytes;  // of the stream of 7.2
  bool last = false;
  bool failed = false;  // the checkpoint is damaged: no more pieces follow
};

// Which work has advanced since the last report, although none of it may be complete.
struct DiskProgress {
  bool of_images = false;  // reading them, or writing what they wait for
  bool of_writes = false;  // of any kind
};

// The groups of appends whose first one took long to become durable, with its time in the queue.
struct SlowGroups {
  static constexpr int64_t kLimitUs = 1'000'000;
  int64_t count = 0;
  int64_t sum_us = 0;

  void note(int64_t took_us) {
    if (took_us < kLimitUs) return;
    ++count;
    sum_us += took_us;
  }
};

// --- What a start finds.

// The committed beginning of a long tail, which stays on the disk until it is replayed (Store::replay). It holds
// no reconfiguration, so a search for those needs only Recovered::tail.
struct UnloadedTail {
  Append first;  // the record after the checkpoint
  Zxid last;
  size_t count = 0;
};

struct Recovered {
  Epochs epochs;
  Zxid checkpoint;           // applied zxid of the state that was loaded
  Zxid commit_point;         // highest commit point noted in the log: replay to here before anything else
  Zxid last_logged;          // last durable record; what lies above commit_point stays pending
  std::vector<Append> tail;  // records above `checkpoint`, contiguous, in order; seq unused
  bool empty = false;        // nothing was ever stored here
  // The log has no transaction, and the operator has declared this server new (ZooKeeper's file `initialize`).
  bool initialized = false;
  std::string lineage;  // that was written with the current epoch; empty if it is not known
  bool copied = false;  // the directory is a copy, and its server has entered no epoch since
  bool from_zookeeper = false;  // this start has taken over the data of a server of ZooKeeper
  // Not empty: why this server may have forgotten a promise (rule "forgotten promises"); everything else is
  // then as of an empty one. A standalone server does not start with it.
  std::string damage;
  // Set while `checkpoint` is a received or imported snapshot that no commit point has reached: the commit
  // point as it was noted. Apache ZooKeeper's snapshots can contain transactions that were never committed.
  std::optional<Zxid> confirmed = {};
  bool has_seen_data = false;  // while it was empty, this server heard of a voter with data
  // If it is set, `tail` begins after it. Only with WalOptions::max_tail_bytes.
  std::optional<UnloadedTail> unloaded = {};
};

}  // namespace paddock::store
