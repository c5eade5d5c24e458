// DiskMonitor: measures the free space of a server's disks once a second, and on request. It has a thread of
// its own, because statvfs() can block.
//
// Owner: the host. Threads: any. The destructor does not wait for the thread, which may be blocked.
#pragma once

#include <memory>
#include <string>

#include "server/system/process.h"

namespace paddock {

class DiskMonitor {
 public:
  // They may be the same volume.
  struct Volumes {
    DiskSpace data;
    DiskSpace log;
  };

  // Takes the first measurement before it returns.
  DiskMonitor(std::string data_directory, std::string log_directory);
  ~DiskMonitor();
  DiskMonitor(const DiskMonitor&) = delete;
  DiskMonitor& operator=(const DiskMonitor&) = delete;

  Volumes volumes() const;
  // The disk with the smallest free share.
  DiskSpace fullest() const;
  // Begins the next measurement now, and does not wait for it.
  void refresh();

 private:
  struct Shared;
  const std::shared_ptr<Shared> shared_;
};

}  // namespace paddock
