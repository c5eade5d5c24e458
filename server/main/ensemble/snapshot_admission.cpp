#include "server/main/ensemble/snapshot_admission.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "server/logging/logger.h"

namespace paddock {
namespace {

constexpr int64_t kFirstSnapshotPauseMs = 5000;
constexpr int64_t kLongestSnapshotPauseMs = 60'000;
constexpr int64_t kPausePerTransferMs = 4;

uint64_t whole_mib_for(uint64_t bytes) {
  return (bytes + (1 << 20) - 1) >> 20;
}

}  // namespace

bool SnapshotAdmission::may_connect(ServerId leader, Instant now) const {
  return pause_ms_ == 0 || leader != refused_leader_ || now >= retry_at_ ||
         store::missing_bytes(store_.free_bytes(), sufficient_free_bytes_) == 0;
}

void SnapshotAdmission::connecting(ServerId leader, Instant now) {
  leader_ = leader;
  connected_at_ = now;
  received_bytes_ = 0;
}

bool SnapshotAdmission::admit(uint64_t last_piece_bytes, Instant now) {
  const std::optional<uint64_t> missing = store_.admit_snapshot(received_bytes_, last_piece_bytes);
  if (!missing) {
    pause_ms_ = 0;
    lacked_nothing_ = false;
    return true;
  }
  const bool is_repeated = std::exchange(lacked_nothing_, *missing == 0);
  pause_ms_ = std::clamp(2 * pause_ms_, kFirstSnapshotPauseMs, kLongestSnapshotPauseMs);
  const int64_t transfer_ms = now.ms() - connected_at_.ms();
  const int64_t wait_ms =
      *missing == 0 && !is_repeated ? 0 : std::max(pause_ms_, kPausePerTransferMs * transfer_ms);
  refused_leader_ = leader_;
  retry_at_ = now.plus_ms(wait_ms);
  // The refused snapshot still holds a log segment, whose removal must not look like new space.
  sufficient_free_bytes_ =
      store_.free_bytes().value_or(0) + store_.segment_bytes() + std::max<uint64_t>(*missing, 1);
  const uint64_t snapshot_mib = whole_mib_for(received_bytes_ + last_piece_bytes);
  reason_ = *missing == 0
                ? fmt::format("its snapshot of {} MiB must be stored in another form to fit", snapshot_mib)
                : fmt::format(
                      "its snapshot of {} MiB does not fit on this server's disk, where {} MiB are missing; "
                      "free or add that much space, or delete data in the ensemble",
                      snapshot_mib, whole_mib_for(*missing));
  logging::warn("snapshot_refused", {{"missing_mib", whole_mib_for(*missing)},
                                     {"retry_s", wait_ms / 1000},
                                     {"reason", fmt::format("server {}: {}", leader_.value, reason_)}});
  return false;
}

}  // namespace paddock
