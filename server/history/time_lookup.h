// Resolves a time of day to a zxid, although the leader's clock may have taken steps.
//
// The zxids give the order. Between two steps the clock runs steadily, and each such run passes a time at
// most once. A forward step passes no time. A forward step and a backward step that undo each other enclose
// an excursion, in which the clock was wrong: its changes are placed at the corrected time. The timestamps of
// an excursion compete with another run only for times between two of its changes, so a single stray
// timestamp makes no time ambiguous.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/base/result.h"
#include "server/history/timeline.h"

namespace paddock::history {

struct TimeCandidate {
  Zxid zxid;               // the last transaction at or before the time
  bool is_in_gap = false;  // the time lies in the gap after `zxid`
};

// Returns the states that `ms` may mean, oldest first: none if the history begins later, several if the clock
// passed the time more than once with changes in between. `pending`: a step after the last transaction.
Result<std::vector<TimeCandidate>> resolve_time(const Timeline& timeline, int64_t ms,
                                                const std::optional<ClockStep>& pending = std::nullopt);

// The changes among which a time is resolved.
class ChangeTimes {
 public:
  // The last change of the span before the first one that is later than `ms`, or `span.after`.
  virtual Zxid last_until(const ClockSpan& span, int64_t ms) = 0;
  virtual bool has_changes(Zxid after, Zxid until) = 0;

 protected:
  ~ChangeTimes() = default;
};
// The same for other changes than a timeline's. Requires: there is a span.
std::vector<TimeCandidate> resolve_time(ChangeTimes& changes, ClockSpans spans, int64_t ms);

// The changes up to `zxid` are older than the retention time, which ends at `ms`.
struct Horizon {
  Zxid zxid;
  int64_t ms = 0;
};
// Returns nothing if no change has expired. In doubt it keeps more.
Result<std::optional<Horizon>> find_horizon(const Timeline& timeline, int64_t now_ms, int64_t max_age_ms);

}  // namespace paddock::history
