// ReceivedBase stages a leader's snapshot within the free disk space. No leader announces the size.
//
// While there is plenty of room, the stream goes to a snapshot file, from which the checkpoint is filled
// later. Otherwise it goes straight to the new checkpoint (checkpoint_patch.h). If even that does not fit,
// the files are removed and the rest of the stream is only measured, so that admit() knows what is missing.
//
// Owner: the log thread.
//
// Invariants
// 1. Nothing of it counts before StagedBase::install() has replaced BASE.
// 2. It does not fill the disk before admit() has accepted the snapshot.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/checkpoint/checkpoint.h"
#include "server/store/directory/base.h"
#include "server/store/env.h"
#include "server/store/log/wal.h"
#include "server/store/snapshot/staged_base.h"

namespace paddock::store {

class CheckpointPatch;

class ReceivedBase {
 public:
  // The change from the file to tables needs room for both, and tables need room for the deletions. The
  // attempt after a refusal therefore uses only the form that needed less.
  enum class Form : uint8_t { adaptive, file, tables };
  struct Plan {
    Form form = Form::adaptive;
    // For Form::file, as the refused attempt has measured them.
    double checkpoint_per_stream_byte = 0;
    uint64_t present_bytes = 0;  // of the checkpoint that the installation removes
  };

  struct Options {
    StoreDirectories directories;
    WalOptions wal;
    CheckpointOptions checkpoint;
    SpaceGauge free_log_bytes = unknown_space;
  };
  struct Refusal {
    uint64_t missing_bytes = 0;  // 0: it fits with the plan `next`
    Plan next;
  };

  // Whether a stream of this size fits beyond doubt. Any thread.
  static bool fits_easily(const Options& options, uint64_t bytes);

  // `options` must outlive it. `make_room` removes files that the server can do without. It is called at most
  // once, when space gets short.
  ReceivedBase(Env& env, const Options& options, const Base& present, const Plan& plan,
               std::function<Status()> make_room);
  ~ReceivedBase();

  // The first call.
  Status begin(uint64_t number, Zxid zxid);
  Status append_chunk(std::string_view bytes);
  // Decides whether the snapshot fits if `more_bytes` of it follow. Only abandon() may follow a refusal.
  Result<std::optional<Refusal>> admit(uint64_t more_bytes);
  bool is_short_of_space() const { return patch_ != nullptr || plan_.form != Form::adaptive; }

  // For the transactions after the snapshot. These two fail if the snapshot has not fitted.
  Result<Wal*> wal();
  // Completes the state. The caller installs the result.
  Result<std::unique_ptr<StagedBase>> finish();
  Status abandon();

 private:
  // On each volume, with the margin. The log needs one segment.
  uint64_t missing_data_bytes(uint64_t needed) const;
  uint64_t missing_log_bytes() const;
  Status make_room();
  bool file_has_room(uint64_t more_bytes) const;
  Status provide_for(uint64_t more_bytes);
  Status change_to_tables();
  Refusal measure_refusal(uint64_t more_bytes) const;

  Env& env_;
  const Options& options_;
  const Base present_;
  const Plan plan_;
  std::function<Status()> make_room_;
  Base base_;
  std::unique_ptr<StagedBase> staged_;  // null: not even its log fits
  std::unique_ptr<CheckpointPatch> patch_;
  uint64_t received_bytes_ = 0;
  bool is_admitted_ = false;
};

}  // namespace paddock::store
