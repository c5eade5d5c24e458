// The log in a copy of a running server. The copy has read each file at another moment, and each segment from
// its beginning to its end, so the log may end before its end record and before the checkpoint.
//
// Such an end is accepted if the server can have been writing there when the copy passed. The log then holds
// everything that it held when the copy began. docs/internals/disk.md lists the evidence against that.
//
// Threads: one, before the log is opened.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/env.h"
#include "server/store/log/end_record.h"
#include "server/store/log/wal_format.h"

namespace paddock::store {

struct CopiedLog {
  SegmentHeader next;  // of the segment that continues the usable part; its base is the last zxid
  std::vector<std::string> obsolete;  // the paths of the segments before the usable part
  std::vector<std::string> beyond;    // and of those after it, the oldest first
  std::string doubt;                  // not empty: why writes from before the copy may be missing
};

// Changes nothing. `checkpoint` is the zxid of the state that the copy will load, and `announced` is from
// announced_segments(). FaultKind::corrupt: the log has a gap or is corrupt.
Result<CopiedLog> examine_copied_log(Env& env, const std::string& directory, const LogExtent& recorded,
                                     Zxid checkpoint, const std::vector<Zxid>& announced);
// Makes it a log that any release opens. The end record is written last, so a failure or a power cut leaves a
// copy that can be examined again.
Status repair_copied_log(Env& env, const std::string& directory, const CopiedLog& log);

}  // namespace paddock::store
