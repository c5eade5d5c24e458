#include "server/system/memory_gauge.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "protocol/reports/memory_levels.h"
#include "server/system/clock.h"
#include "server/system/process.h"
#include "server/system/room_left.h"

namespace paddock {
namespace {

using memory_levels::bytes_at;

constexpr int64_t kMeasurementIntervalMs = 100;
constexpr int64_t kMeasurementsPerLimit = 256;  // while the contents change
constexpr int64_t kMinMeasuredBytes = 256 << 10;
// A running container or virtual machine can be resized.
constexpr int64_t kLimitReadingIntervalMs = 5'000;
constexpr int64_t kMinTrimPauseMs = 250;
// The time of a trim can include a pause of the process.
constexpr int64_t kMaxTrimPauseMs = 10'000;
constexpr int64_t kPausePerTrimTime = 50;

// The history writes a mebibyte at a time, and must be able to collect the next one meanwhile.
constexpr int64_t kMinHistoryReserve = 3 << 20;
constexpr int64_t kMinFreedWatchBytes = 16 << 20;
constexpr size_t kManyWatches = 1000;
constexpr size_t kFewWatches = 10;  // enough for locks and elections

}  // namespace

int64_t enforced_memory_limit(int64_t configured_bytes, int64_t group_bytes, int64_t machine_bytes) {
  const int64_t lower =
      std::min(configured_bytes == INT64_MAX ? machine_bytes : configured_bytes, group_bytes);
  return lower == INT64_MAX ? 0 : lower;
}

MemoryGauge::Process MemoryGauge::this_process() {
  return {anonymous_bytes,
          [] { return control_group_memory_limit(); },
          trim_memory,
          [] { return now().monotonic; },
          [] { return machine_memory(); },
          [] { return control_group_socket_bytes(); }};
}

MemoryGauge::MemoryGauge(Process process) : process_(std::move(process)) {}

void MemoryGauge::set_configured_limit(int64_t bytes) {
  configured_limit_ = bytes;
  next_measurement_ = {};
}

bool MemoryGauge::is_due(Instant now, const Contents& contents) const {
  if (now >= next_measurement_) return true;
  if (limit_ == 0) return false;
  const int64_t changed = std::max({written_bytes_, std::abs(contents.tree_bytes - measured_.tree_bytes),
                                    std::abs(contents.history_bytes - measured_.history_bytes),
                                    contents.watch_bytes - measured_.watch_bytes});
  return changed >= std::max(limit_ / kMeasurementsPerLimit, kMinMeasuredBytes);
}

bool MemoryGauge::update(Instant now, const Contents& contents) {
  if (!is_due(now, contents)) return false;
  if (now >= next_limit_reading_) {
    next_limit_reading_ = now.plus_ms(kLimitReadingIntervalMs);
    group_limit_ = process_.group_limit();
    machine_bytes_ = process_.machine_bytes();
  }
  next_measurement_ = now.plus_ms(kMeasurementIntervalMs);
  written_bytes_ = 0;
  limit_ = enforced_limit_bytes() > 0 ? enforced_limit_bytes() : group_limit_;
  peak_watch_bytes_ = std::max(peak_watch_bytes_, contents.watch_bytes);
  if (has_freed_watches(now, contents)) trim(now, contents);
  if (limit_ == INT64_MAX) {
    limit_ = used_bytes_ = socket_bytes_ = 0;
    measured_ = {};
    refuses_growth_ = false;
    return true;
  }
  measured_ = contents;
  peak_tree_bytes_ = std::max(peak_tree_bytes_, contents.tree_bytes);
  used_bytes_ = process_.used_bytes();
  measure_sockets(now);
  if (wants_trim(now)) {
    trim(now, contents);
    used_bytes_ = process_.used_bytes();
  }
  refuses_growth_ = is_too_full();
  return true;
}

// The kernel sums the statistics of all processors for each reading, so a burst of writes does not repeat it.
void MemoryGauge::measure_sockets(Instant now) {
  if (now < next_socket_reading_) return;
  next_socket_reading_ = now.plus_ms(kMeasurementIntervalMs);
  const int64_t bytes = group_limit_ == INT64_MAX ? 0 : process_.socket_bytes();
  socket_bytes_ = std::max<int64_t>(bytes - (group_limit_ - limit_), 0);
}

void MemoryGauge::trim(Instant now, const Contents& contents) {
  process_.trim();
  const Instant end = process_.clock();
  const int64_t pause_ms = (end.ms() - now.ms()) * kPausePerTrimTime;
  next_trim_ = end.plus_ms(std::clamp(pause_ms, kMinTrimPauseMs, kMaxTrimPauseMs));
  peak_tree_bytes_ = contents.tree_bytes;
  peak_watch_bytes_ = contents.watch_bytes;
}

// Watches are small allocations, which the allocator keeps. This applies even without a limit.
bool MemoryGauge::has_freed_watches(Instant now, const Contents& contents) const {
  const int64_t freed_bytes = peak_watch_bytes_ - contents.watch_bytes;
  return now >= next_trim_ && freed_bytes >= std::max(kMinFreedWatchBytes, contents.watch_bytes);
}

// A trim blocks the loop, so it takes about a fiftieth of the time. The exceptions happen once for each
// shortage and each large deletion: freed memory must neither refuse a write nor cost the history its room.
bool MemoryGauge::wants_trim(Instant now) const {
  if (is_too_full() && !refuses_growth_) return true;
  if (used_bytes_ > limit_ / 2 && peak_tree_bytes_ - measured_.tree_bytes >= limit_ / 16) return true;
  if (now < next_trim_) return false;
  const bool may_warn = measured_.has_keyspace || enforced_limit_bytes() > 0;
  if (may_warn && used_bytes_ + socket_bytes_ >= bytes_at(memory_levels::kWarning, limit_)) return true;
  return measured_.history_bytes > history_reserve() &&
         used_bytes_ > bytes_at(memory_levels::kTrimForHistory, limit_);
}

int64_t MemoryGauge::enforced_limit_bytes() const {
  return enforced_memory_limit(configured_limit_, group_limit_, machine_bytes_);
}

bool MemoryGauge::is_too_full() const {
  const int64_t limit = enforced_limit_bytes();
  return limit > 0 && (committed_bytes() > bytes_at(memory_levels::kFull, limit) ||
                       used_bytes_ > bytes_at(memory_levels::kLastResort, limit));
}

// The first level stops a client that leaks watches, and spares the others. Memory can reach the second if
// very many clients leak a little each.
size_t MemoryGauge::max_watches_per_connection() const {
  const int64_t limit = enforced_limit_bytes();
  if (!memory_levels::is_large_share(measured_.watch_bytes, limit)) return SIZE_MAX;
  if (committed_bytes() >= bytes_at(memory_levels::kAllWatches, limit)) return kFewWatches;
  const int64_t level = memory_levels::clients_level(measured_.has_keyspace);
  return committed_bytes() >= bytes_at(level, limit) ? kManyWatches : SIZE_MAX;
}

// With this much, ordinary changes are recorded however full the server is.
int64_t MemoryGauge::history_reserve() const {
  return std::max(limit_ / 128, kMinHistoryReserve);
}

bool MemoryGauge::must_drop_history() const {
  return used_bytes_ + socket_bytes_ > bytes_at(memory_levels::kHistoryDrop, limit_) &&
         measured_.history_bytes > 2 * history_reserve();
}

size_t MemoryGauge::history_room(int64_t history_bytes) const {
  if (limit_ == 0) return SIZE_MAX;
  const int64_t allowed = std::max(
      bytes_at(memory_levels::kHistoryPause, limit_) - committed_bytes() - socket_bytes_, history_reserve());
  return static_cast<size_t>(std::max<int64_t>(allowed - history_bytes, 0));
}

}  // namespace paddock
