// DiskProgressWatch tells a slow disk from one that does nothing, so that a timeout need not depend on the
// size of the data.
//
// Owner: whoever has such a timeout. Threads: the loop thread.
#pragma once

#include <cstdint>
#include <utility>

#include "server/admin/service/disk_watchdog.h"
#include "server/history/history_store.h"
#include "server/store/contract.h"

namespace paddock {

class DiskProgressWatch {
 public:
  // Both must outlive it. `history` is null if there is none.
  DiskProgressWatch(const DiskWatchdog& watchdog, const history::HistoryStore* history)
      : watchdog_(watchdog), history_(history) {}

  // The progress since the last call.
  store::DiskProgress poll() {
    const DiskWatchdog::Counts before = std::exchange(counts_, watchdog_.counts());
    const uint64_t history_before =
        std::exchange(history_writes_, history_ != nullptr ? history_->writes() : 0);
    // An image waits for a delta or a repair, and a delta waits for the history. The log does not count: on a
    // disk of its own, it goes on while dataDir hangs. No write helps a read that hangs.
    const bool has_written = counts_.table_writes != before.table_writes || history_writes_ != history_before;
    return {.of_images = counts_.reads != before.reads || (has_written && !counts_.is_reading),
            .of_writes = counts_.writes != before.writes};
  }

 private:
  const DiskWatchdog& watchdog_;
  const history::HistoryStore* const history_;
  DiskWatchdog::Counts counts_;
  uint64_t history_writes_ = 0;
};

}  // namespace paddock
