// A base that is being received, beside the one in use: a snapshot file, and a log that begins behind it.
//
// Owner: the log thread. Nothing of it counts before write_base() names it (base.h).
#pragma once

#include <memory>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/directory/base.h"
#include "server/store/env.h"
#include "server/store/log/wal.h"
#include "server/store/snapshot/snapshot_file.h"

namespace paddock::store {

class StagedBase {
 public:
  static Result<std::unique_ptr<StagedBase>> begin(Env& env, const StoreDirectories& directories,
                                                   uint64_t number, Zxid zxid, const WalOptions& options);

  Status append_chunk(std::string_view bytes) { return snapshot_->append(bytes); }
  // Ends the snapshot file so that it can be read. The caller then provides the checkpoint of this base
  // before install(), and removes the file.
  Status finish_snapshot_early();
  // What is appended to it is durable, as far as a log without a base can be.
  Wal& wal() { return *wal_; }
  // Makes all of it durable, and the base in use. Only take_wal() may follow.
  // `committed`: a commit point to note in the new log first; 0: none.
  Status install(Zxid committed = {});
  std::unique_ptr<Wal> take_wal() { return std::move(wal_); }
  // Removes all of it. Nothing may follow.
  Status abandon();
  const Base& base() const { return base_; }

 private:
  StagedBase(Env& env, const StoreDirectories& directories, const Base& base)
      : env_(env), directories_(directories), base_(base) {}

  Env& env_;
  const StoreDirectories directories_;
  Base base_;
  std::unique_ptr<SnapshotFileWriter> snapshot_;
  std::unique_ptr<Wal> wal_;
};

}  // namespace paddock::store
