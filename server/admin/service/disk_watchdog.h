// DiskWatchdog: detects a hung disk. It wraps the store's Env, and measures how long the oldest write or sync
// has been in flight, in dataDir and dataLogDir alike. It does no I/O of its own, so a disk that is asked for
// nothing never counts as hung.
//
// Owner: the server's main function; it must outlive the store. Threads: any. A thread of its own keeps the
// time and writes the log events, because the event loop may be the one that waits for the disk. Time during
// which the whole process is paused does not count.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "server/store/env.h"

namespace paddock {

class DiskWatchdog {
 public:
  struct Wait {
    int64_t ms = 0;  // in steps of 250 ms; 0 if no call is in flight
    bool is_hung = false;
    std::string path;
  };

  // The calls that have finished since the start.
  struct Counts {
    uint64_t reads = 0;
    uint64_t writes = 0;        // with syncs, and changes of directories
    uint64_t table_writes = 0;  // those of the checkpoint's tables
    bool is_reading = false;
  };

  // `disk` must outlive it. A call that has waited for `limit_ms` is hung.
  DiskWatchdog(store::Env& disk, int64_t limit_ms);
  ~DiskWatchdog();
  DiskWatchdog(const DiskWatchdog&) = delete;
  DiskWatchdog& operator=(const DiskWatchdog&) = delete;

  store::Env& env();
  Wait longest_wait() const;
  Counts counts() const;

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace paddock
