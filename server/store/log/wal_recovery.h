// What a start makes of the files of a log: walks every segment, tells a torn tail from damage, and leaves
// only what is whole and durable.
//
// Invariants
// 1. A tail is discarded only if neither a later group nor the end record says that it was durable.
// 2. What is returned is durable, names included: a crash right after loses none of it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/store/env.h"
#include "server/store/log/end_record.h"
#include "server/store/log/wal.h"
#include "server/store/log/wal_segment.h"

namespace paddock::store {

struct RecoveredLog {
  std::vector<Segment> segments;  // oldest first; none: there is no log
  std::unique_ptr<File> newest;
  WalContents contents;
};

struct WantedRecords {
  Zxid above;
  size_t max_bytes = SIZE_MAX;  // WalOptions::max_tail_bytes
};

// `needed`: the segments that end at or before `above` are not read, and are removed if the others are
// intact.
enum class RecoveryScope { all, needed };

// A fault names file, offset and zxid of what is damaged.
// Repairs can shrink files, so `end_record` is reset to demand no size. The caller raises it again.
Result<RecoveredLog> recover_log(Env& env, const std::string& directory, const WantedRecords& wanted,
                                 EndRecord& end_record, RecoveryScope scope = RecoveryScope::all);

}  // namespace paddock::store
