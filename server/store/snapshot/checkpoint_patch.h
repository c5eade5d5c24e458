// CheckpointPatch builds the checkpoint of a new base directly from a snapshot stream, in the least disk
// space. It shares the tables of the present checkpoint through hard links, and writes only the entries that
// differ. Without a checkpoint that it can link and verify, it writes all entries.
//
// Owner: ReceivedBase. It keeps 24 bytes of memory for each entry of the present checkpoint.
//
// Invariants
// 1. The present checkpoint is only read. Its owner may go on writing and merging it.
// 2. Until admit(), no table is written that does not fit. The patch discards its files instead, and goes on
//    counting the bytes that it would need.
// 3. finish() succeeds only if the tables match the checksums of the stream.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/quorum/snapshot_stream.h"
#include "server/store/checkpoint/table_set.h"
#include "server/store/env.h"
#include "znode/checkpoint/delta.h"
#include "znode/checkpoint/snapshot_entries.h"

namespace paddock::store {

class CheckpointPatch final : private quorum::SnapshotVisitor {
 public:
  struct Options {
    std::string directory;  // of the new checkpoint
    std::string present;    // of the present one; empty if there is none
    size_t table_bytes = 0;
    std::function<bool(uint64_t bytes)> has_room;
  };

  CheckpointPatch(Env& env, Options options) : env_(env), options_(std::move(options)) {}

  // The first call. It reads the whole present checkpoint.
  Status begin();
  // Fails only if the disk does. finish() reports a malformed stream.
  Status feed(std::string_view piece);
  // From now on, tables are written whether they fit or not.
  void admit() { is_admitted_ = true; }
  // Makes the checkpoint complete and durable. Requires: !is_discarded().
  Status finish(Zxid applied);
  // Removes all files. Only feed() and the sizes may follow.
  Status discard();
  bool is_discarded() const { return is_discarded_; }

  // Sizes on disk, as if the stream ended here.
  uint64_t unwritten_bytes() const { return batch_bytes_ + deletion_bytes_; }
  uint64_t patch_bytes() const { return flushed_bytes_ + unwritten_bytes(); }
  uint64_t unshared_bytes() const { return unshared_bytes_; }  // of a checkpoint that shares no table
  uint64_t present_bytes() const;

 private:
  struct Known {
    uint64_t key_hash = 0;
    uint64_t value_hash = 0;
    bool is_in_stream = false;
  };

  Status session(const quorum::SessionTimeout& session) override;
  Status acl(const quorum::SnapshotAcl& acl) override;
  Status node(const quorum::SnapshotNode& node) override;

  Status share_present();
  Status copy_manifest();
  Known* find(std::string_view key);
  Status take_parsed();
  Status add_deletions();
  Status flush();

  Env& env_;
  const Options options_;
  std::unique_ptr<TableSet> tables_;
  Tables shared_;
  std::vector<Known> known_;                         // the entries of shared_, by key_hash
  quorum::SnapshotParser parser_{*this, INT32_MAX};  // the link has enforced the limits
  Status parsed_ = ok_status();
  Status written_ = ok_status();
  znode::SnapshotEntries entries_;
  znode::Delta incoming_;  // not compared yet
  znode::Delta batch_;     // for the next table
  uint64_t batch_bytes_ = 0;
  uint64_t flushed_bytes_ = 0;
  uint64_t deletion_bytes_ = 0;  // for the known entries that the stream has not had so far
  uint64_t unshared_bytes_ = 0;
  bool is_admitted_ = false;
  bool is_discarded_ = false;
};

}  // namespace paddock::store
