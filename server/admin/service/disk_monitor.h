// DiskMonitor: measures the free space of a server's disks once a second, and on request. It has a thread of
// its own, because statvfs() can block.
//
// Owner: the host. Threads: any. The destructor does not wait for the thread, which may be blocked.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "server/system/process.h"

namespace paddock {

class DiskMonitor {
 public:
  struct Volume : DiskSpace {
    int64_t warning_bytes = 0;  // health warns if less is free
  };
  // They may be the same volume.
  struct Volumes {
    Volume data;
    Volume log;
  };

  // Takes the first measurement before it returns.
  DiskMonitor(std::string data_directory, std::string log_directory);
  ~DiskMonitor();
  DiskMonitor(const DiskMonitor&) = delete;
  DiskMonitor& operator=(const DiskMonitor&) = delete;

  Volumes volumes() const;
  // A disk that is below its warning level, or else the one with the smallest free share.
  Volume fullest() const;
  // Raises the warning levels, in free bytes, above those that follow from the sizes of the volumes.
  void set_warning_levels(int64_t data_bytes, int64_t log_bytes);
  // Begins the next measurement now, and does not wait for it.
  void refresh();

 private:
  struct Shared;
  const std::shared_ptr<Shared> shared_;
};

}  // namespace paddock
