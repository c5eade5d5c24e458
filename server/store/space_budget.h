// All shares and margins of disk space, in bytes. The callers measure, and these pure functions decide.
//
// The *space* of a kind of file is the free space plus the size of those files, so it does not change when
// they grow. Nothing reserves space: each job compares its need with what is free at that moment.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <functional>
#include <optional>

namespace paddock::store {

// Empty if the file system does not report its space. Such a volume limits nothing.
using FreeBytes = std::optional<uint64_t>;
using SpaceGauge = std::function<FreeBytes()>;  // never empty; called from any thread

inline FreeBytes unknown_space() {
  return std::nullopt;
}
inline FreeBytes space_of(FreeBytes free, uint64_t files) {
  return free ? *free + files : free;
}
inline uint64_t missing_bytes(FreeBytes free, uint64_t needed) {
  return needed - std::min(needed, free.value_or(needed));
}

struct Share {
  uint64_t parts, whole;
  uint64_t of(FreeBytes space) const { return space ? *space / whole * parts : UINT64_MAX; }
};
inline constexpr Share kLogShare{1, 3};         // of the log's space
inline constexpr Share kSegmentShare{1, 24};    // of the same; three segments can exist beyond kLogShare
inline constexpr Share kHistoryShare{1, 4};     // of the change history's space
inline constexpr Share kMergeShare{3, 4};       // of the free space, for the output of one merge
inline constexpr Share kMergeStepShare{1, 4};   // of the free space; a merge takes no more tables after this
inline constexpr Share kSmallWriteShare{1, 8};  // of the free space, for writes that pass at the reserve
// The log and the checkpoint may each keep this share of the free space above the reserve and its margin
// for copies.
inline constexpr Share kSupersededShare{1, 3};

// A power of two, so that a small change of `space` rarely makes the reusable segments useless.
inline uint64_t segment_bytes_for(FreeBytes space, uint64_t configured) {
  return std::min(configured, std::max<uint64_t>(1 << 20, std::bit_floor(kSegmentShare.of(space))));
}

// Limits on the total size of the live segments.
struct LogBudget {
  uint64_t checkpoint_bytes = UINT64_MAX;  // a longer log after the checkpoint requests a new checkpoint
  uint64_t soft_limit = UINT64_MAX;        // above it, writes wait for the checkpoint
  uint64_t hard_limit = UINT64_MAX;        // above it, segments go even if a snapshot reader still needs them
  bool is_limited() const { return soft_limit != UINT64_MAX; }
};
inline LogBudget log_budget_for(FreeBytes space, uint64_t segment_bytes) {
  const uint64_t limit = std::max(kLogShare.of(space), segment_bytes);
  return space ? LogBudget{limit / 8 * 3, limit, limit / 2 * 3} : LogBudget{};
}

// The checkpoint's garbage on a nearly full volume. The rest is for the next delta, the log and a merge.
inline uint64_t garbage_limit(FreeBytes free, uint64_t delta_bytes) {
  if (!free || *free >= 128 * delta_bytes) return UINT64_MAX;
  return std::max(*free / 2, delta_bytes * 3 / 2) - delta_bytes;
}

// The size up to which a delta may grow (replica::DeltaRoom). `spare`: the free space above the reserve and
// its margin, on the volume that has least. garbage_limit() leaves room only for a small delta below 512 MiB.
inline uint64_t delta_room_on_disk(FreeBytes spare) {
  return spare.value_or(UINT64_MAX) < (512 << 20) ? 0 : Share{1, 32}.of(spare);
}

// paddock.diskReserveMiB. The log needs two new segments, and a large tree needs as much again for merges.
inline int64_t default_reserve(int64_t volume_bytes, int64_t tree_bytes) {
  return std::min(std::clamp(tree_bytes, volume_bytes / 12, volume_bytes / 6), int64_t{512} << 20);
}
// Health warns this far above the reserve. It is less than the reserve if that leaves little of the volume.
inline int64_t reserve_margin(int64_t volume_bytes, int64_t reserve) {
  return reserve < volume_bytes ? std::min(reserve, (volume_bytes - reserve) / 5) : 0;
}

// The free space that a job needs: `copies` times its data, `segments` of the log, and a margin.
struct Need {
  uint64_t copies, segments, margin;
  uint64_t bytes(uint64_t data_bytes, uint64_t segment_bytes = 0) const {
    return copies * data_bytes + segments * segment_bytes + margin;
  }
};
inline constexpr Need kStartNeed{0, 2, 1 << 20};     // with less, a start removes temporary files first
inline constexpr Need kHistoryNeed{0, 0, 64 << 20};  // below this, the history leaves the disk to the log
inline constexpr Need kCompressionNeed{8, 0, 0};     // of the largest compressed tree; others uncompress it
inline constexpr Need kRebuildNeed{1, 1, 8 << 20};   // the log and the deltas continue meanwhile
inline constexpr Need kRestoreNeed{2, 0, 64 << 20};  // also an etcd import: the log and the checkpoint
inline constexpr Need kSeedingNeed{2, 1, 0};         // offline: the snapshot and its checkpoint
inline constexpr Need kJavaImportNeed{3, 0, 0};      // the snapshot, its checkpoint, and a merge
inline constexpr Need kSavedTreeNeed{2, 0, 0};       // leaves as much free as it takes
inline constexpr Need kSnapshotFileNeed{4, 0, 0};    // for its checkpoint, which stores ACLs by value
inline constexpr Need kAmpleSnapshotNeed{6, 1, 1 << 20};  // with this much, no closer look is necessary

// For the small files of a received snapshot. Its installation frees the present log, which leaves room.
inline uint64_t snapshot_margin(uint64_t segment_bytes) {
  return std::min<uint64_t>(1 << 20, segment_bytes);
}

}  // namespace paddock::store
