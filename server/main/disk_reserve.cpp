#include "server/main/disk_reserve.h"

#include <algorithm>
#include <utility>

#include "server/logging/logger.h"

namespace paddock {

DiskReserve::DiskReserve(const Settings& settings, replica::Replica& replica, store::Store& store)
    : settings_(settings),
      replica_(replica),
      store_(store),
      monitor_(settings.store.dirs().store().data, settings.store.dirs().store().log) {
  evaluate();
}

int64_t DiskReserve::reserve_of(const DiskSpace& volume) const {
  if (volume.bytes <= 0) return 0;
  return settings_.zookeeper.limits.disk_reserve_bytes.value_or(
      store::default_reserve(volume.bytes, replica_.state().tree().data_bytes()));
}

int64_t DiskReserve::headroom(const DiskSpace& volume) const {
  const int64_t reserve = reserve_of(volume);
  if (reserve == 0) return INT64_MAX;
  // The margin keeps the reuse of a log segment from ending the condition.
  return volume.free_bytes - reserve - (is_low_ ? store::reserve_margin(volume.bytes, reserve) / 2 : 0);
}

void DiskReserve::evaluate() {
  constexpr int64_t kMinStepBytes = 128 << 10;
  constexpr int64_t kMaxStepBytes = 64 << 20;
  const DiskMonitor::Volumes volumes = monitor_.volumes();
  const store::StoreLoad load = store_.load();
  const auto unwritten =
      static_cast<int64_t>(replica_.unbuilt_delta_bytes() + store_.unwritten_delta_bytes());
  // Deltas pile up while the checkpoint waits for a merge, and each becomes garbage when it is written.
  garbage_bytes_ = std::max(static_cast<int64_t>(load.checkpoint_garbage_bytes), unwritten);
  const auto warning_level = [&](const DiskSpace& volume, int64_t coming_bytes) {
    const int64_t reserve = reserve_of(volume);
    return reserve == 0 ? 0 : reserve + store::reserve_margin(volume.bytes, reserve) + coming_bytes;
  };
  monitor_.set_warning_levels(warning_level(volumes.data, unwritten), warning_level(volumes.log, 0));
  const auto spare_on = [&](const DiskSpace& volume, int64_t coming_bytes) -> store::FreeBytes {
    if (!volume.known_free_bytes()) return std::nullopt;
    return static_cast<uint64_t>(
        std::max<int64_t>(0, volume.free_bytes - warning_level(volume, coming_bytes)));
  };
  const store::FreeBytes spare_data = spare_on(volumes.data, unwritten);
  const store::FreeBytes spare_log = spare_on(volumes.log, 0);
  store_.set_spare_bytes(spare_data, spare_log);
  // An operator who has lowered paddock.checkpoint.tailBytes wants short starts.
  const uint64_t for_tail = std::max<uint64_t>(
      replica::DeltaRoom::kMinBytes, settings_.store.checkpoint_tail_bytes / replica::DeltaRoom::kLogFactor);
  delta_room_ =
      std::min({store::delta_room_on_disk(spare_data), store::delta_room_on_disk(spare_log), for_tail});
  free_bytes_ = volumes.data.known_free_bytes();
  if (const auto log = volumes.log.known_free_bytes())
    free_bytes_ = std::min(*log, free_bytes_.value_or(*log));
  const int64_t for_data = headroom(volumes.data) - unwritten;
  const int64_t least = std::min(for_data, headroom(volumes.log));
  bytes_until_measurement_ = std::clamp(least / 16, kMinStepBytes, kMaxStepBytes);
  if (std::exchange(is_low_, least < 0) == (least < 0)) return;
  replica_.set_disk_low(is_low_);
  const DiskSpace& volume = least == for_data ? volumes.data : volumes.log;
  if (is_low_) {
    logging::warn("disk_low",
                  {{"free_mib", volume.free_bytes >> 20}, {"reserve_mib", reserve_of(volume) >> 20}});
  } else {
    logging::info("disk_low_cleared", {{"free_mib", volume.free_bytes >> 20}});
  }
}

// The small writes that pass at the reserve leave replaced values behind.
void DiskReserve::reclaim_if_filling() {
  const uint64_t free = free_bytes_.value_or(0);
  peak_free_bytes_ = is_low_ ? std::max(peak_free_bytes_, free) : 0;
  if (free >= peak_free_bytes_ / 3 * 2) return;
  peak_free_bytes_ = free;
  store_.reclaim_space();
}

void DiskReserve::tick(Instant now) {
  // Reclaiming reads the whole checkpoint, so it is rare unless data has been deleted.
  constexpr int64_t kAfterDeletesMs = 5000;
  constexpr int64_t kOtherwiseMs = 60'000;
  constexpr int64_t kDeletedBytes = 256 << 10;
  evaluate();
  reclaim_if_filling();
  if (!is_low_) {
    reclaimed_.tree_bytes = INT64_MAX;  // replaced values may be what fills the disk next
    return;
  }
  const znode::State& state = replica_.state();
  if (state.last_applied() == reclaimed_.zxid) return;
  const int64_t bytes = state.tree().data_bytes();
  const bool has_shrunk = bytes + kDeletedBytes < reclaimed_.tree_bytes;
  reclaimed_.tree_bytes = std::max(reclaimed_.tree_bytes, bytes);
  if (now < reclaimed_.at.plus_ms(has_shrunk ? kAfterDeletesMs : kOtherwiseMs)) return;
  reclaimed_ = {now, state.last_applied(), bytes};
  store_.reclaim_space();
}

void DiskReserve::submitting(std::span<const store::LogWork> work) {
  for (const store::LogWork& piece : work) {
    if (const auto* append = std::get_if<store::Append>(&piece))
      bytes_until_measurement_ -= static_cast<int64_t>(append->txn.size());
  }
  if (bytes_until_measurement_ > 0) return;
  evaluate();
  reclaim_if_filling();
  monitor_.refresh();
}

}  // namespace paddock
