// StoreRepair verifies the files of a running store and repairs them. It decides neither when nor how fast.
//
// Owner: the scrubber, on its thread. A `checkpoint` argument is borrowed with CheckpointThread::lend().
// Findings go to the ledger. A failed write of the log, a manifest or a small file is fail-stop.
#pragma once

#include <optional>

#include "server/store/scrub/scrub_env.h"
#include "server/store/scrub/state_access.h"
#include "server/store/scrub/store_parts.h"

namespace paddock::store {

class StoreRepair {
 public:
  // Both must outlive it.
  StoreRepair(const StoreParts& parts, StateAccess& state) : parts_(parts), state_(state) {}

  // Also repairs them, which takes no time worth scheduling.
  void verify_small_files(Checkpoint& checkpoint);
  // These find nothing once `reader` is interrupted.
  void verify_log(ScrubEnv& reader);
  void verify_checkpoint(Checkpoint& checkpoint, ScrubEnv& reader);

  bool is_log_corrupt() const { return corrupt_segment_.has_value(); }
  // One attempt to repair everything that is known to be corrupt. The log stays corrupt without a fault while
  // its corrupt segment has transactions that are not applied.
  Status repair(Checkpoint& checkpoint);
  // Gives back the space of deleted data, and of the log before the checkpoint.
  void reclaim_space(Checkpoint& checkpoint);

  // The scrubber stops, or a snapshot replaces all files.
  bool is_cancelled() const;
  ScrubEnv unlimited_reader() const;

 private:
  std::optional<Segment> current_form_of(const Segment& segment);
  Status rebuild(Checkpoint& checkpoint);
  Status discard_corrupt_segments(Checkpoint& checkpoint);

  const StoreParts& parts_;
  StateAccess& state_;
  std::optional<Segment> corrupt_segment_;  // the newest one
};

}  // namespace paddock::store
