// The catalog of a backup directory: the order of its backups, which one a restore selects, and which ones
// have expired. Pure: the time is a parameter.
//
// Invariants
// 1. The order is the order in which the backups were taken. No single time stamp decides it.
// 2. A restore never selects a pre-restore backup unless --at identifies exactly that backup. So a restore
//    does not change what the same command selects next time.
// 3. A backup whose time stamp contradicts the order expires no earlier than the next plausible one.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/versions.h"

namespace paddock::client::shell {

struct CatalogEntry {
  std::string name;     // of its file
  int64_t time_ms = 0;  // since 1970, by the clock of the host that took it
  int64_t zxid = 0;
  bool is_pre_restore = false;
  std::string original_name = {};  // differs from `name` if the file was renamed
  int64_t written_ms = 0;          // the latest clock reading that its file records
};
using Catalog = std::vector<CatalogEntry>;  // the oldest backup first

// `recorded` lists names in the order in which the backups were taken. Other backups are placed by zxid,
// and by time where zxids started again in a rebuilt ensemble.
Catalog order_backups(std::vector<CatalogEntry> entries, const std::vector<std::string>& recorded,
                      int64_t now_ms);

// The backup for a zxid, for a time, or for neither: the newest one. Empty: there is none. Several: the clock
// passed that time more than once. The pointers refer to `catalog`.
std::vector<const CatalogEntry*> select_backup(const Catalog& catalog, const PastPoint& point,
                                               int64_t now_ms);

// The names of the backups that were taken before `cutoff_ms`. The newest regular backup never expires.
std::vector<std::string> expired_backups(const Catalog& catalog, int64_t cutoff_ms, int64_t now_ms);

// `now_ms`, but no later than a usual interval after the last run. A clock that has jumped ahead would
// otherwise expire all backups at once. `last_run_ms` is the clock reading of the last run with --keep.
int64_t plausible_now(const Catalog& catalog, int64_t last_run_ms, int64_t now_ms);

}  // namespace paddock::client::shell
