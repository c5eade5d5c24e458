// CheckpointRebuild: one attempt to replace the tables of a corrupt checkpoint with a copy of the state in
// memory.
//
// The copy is made in parts while transactions continue, so it is no state of any one moment. The usual
// deltas make up for that: every entry of the copy is older than every delta. For example, the copy has /a at
// version 1, a client then sets version 2 and creates /b, and the next delta has both.
//
// Owner: the scrubber, on its thread.
//
// Invariants
// 1. The manifest lists the old tables until the new ones are durable and have been read back and verified.
// 2. An attempt that does not finish removes its files. After a crash, startup removes them.
#pragma once

#include <utility>

#include "server/store/checkpoint/table_set.h"

namespace paddock::store {

class CheckpointRebuild {
 public:
  // `corrupt`: from Checkpoint::seal_corrupt_tables(), called before the first part was copied.
  CheckpointRebuild(Env& env, TableSet& tables, Tables corrupt)
      : env_(env), tables_(tables), corrupt_(std::move(corrupt)) {}
  ~CheckpointRebuild();
  CheckpointRebuild(const CheckpointRebuild&) = delete;
  CheckpointRebuild& operator=(const CheckpointRebuild&) = delete;

  Status add(znode::Delta part);
  // Succeeds only once the checkpoint has every change that was made before the last part was copied.
  Status verify(Env& reader) const;
  // Requires: verify() has succeeded. A fault is fail-stop.
  Status commit();

 private:
  Env& env_;
  TableSet& tables_;
  Tables corrupt_;
  Tables parts_;
};

}  // namespace paddock::store
