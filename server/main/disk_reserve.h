// DiskReserve tells the replica when this server's free space falls below paddock.diskReserveMiB. The reserve
// is for the writes in flight, for deletes and sessions, and for the merges that give space back.
//
// A burst of writes can use up the reserve between two ticks, so the space is also measured by the bytes that
// are logged. Data that has not reached the checkpoint yet counts as used.
//
// Health warns one margin above the reserve, and the disk has room again half a margin above it.
//
// Owner: Host. Threads: the loop thread.
#pragma once

#include <cstdint>
#include <span>

#include "server/admin/service/disk_monitor.h"
#include "server/config/settings/settings.h"
#include "server/replica/replica.h"
#include "server/store/store.h"

namespace paddock {

class DiskReserve {
 public:
  // All arguments must outlive it. `settings` may change.
  DiskReserve(const Settings& settings, replica::Replica& replica, store::Store& store);

  const DiskMonitor& monitor() const { return monitor_; }
  store::FreeBytes free_bytes() const { return free_bytes_; }  // on the volume that has least
  int64_t garbage_bytes() const { return garbage_bytes_; }     // of the checkpoint
  size_t delta_room() const { return delta_room_; }            // store::delta_room_on_disk()
  void tick(Instant now);
  // This work is about to go to the log.
  void submitting(std::span<const store::LogWork> work);

 private:
  int64_t reserve_of(const DiskSpace& volume) const;
  // The free bytes above the level at which is_low_ changes.
  int64_t headroom(const DiskSpace& volume) const;
  void evaluate();
  void reclaim_if_filling();

  const Settings& settings_;
  replica::Replica& replica_;
  store::Store& store_;
  DiskMonitor monitor_;
  bool is_low_ = false;
  store::FreeBytes free_bytes_;
  int64_t garbage_bytes_ = 0;
  size_t delta_room_ = 0;
  uint64_t peak_free_bytes_ = 0;  // since the disk became low, or reclaim_if_filling() last acted
  int64_t bytes_until_measurement_ = 0;
  // The last request to give space back.
  struct {
    Instant at;
    Zxid zxid;
    int64_t tree_bytes = 0;  // the largest size since then
  } reclaimed_;
};

}  // namespace paddock
