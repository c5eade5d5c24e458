// LastBackup: when this server last provided a complete backup, for monitoring. The time is kept in the file
// BACKUP, so that a restart does not hide a backup job that has stopped.
//
// Owner: LocalServer. Threads: the loop thread; the file is written in the background. If the file cannot be
// read or written, only the time is lost.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <cstdint>
#include <string>

#include "protocol/base/time.h"
#include "protocol/errands/errands.h"

namespace paddock {

class LastBackup {
 public:
  // `directory`: dataDir/paddock.
  LastBackup(const boost::asio::any_io_executor& executor, std::string directory);

  void record(WallTime now);
  // Since 1970. 0: never.
  int64_t seconds() const { return seconds_; }

 private:
  const std::string directory_;
  int64_t seconds_ = 0;
  errands::Errands errands_;
};

}  // namespace paddock
