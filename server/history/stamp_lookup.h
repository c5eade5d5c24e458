// Resolves a time of day among changes that the history does not record, such as etcd's revisions, by the
// rules of time_lookup.h. The history still sees the timestamp of every transaction, so it supplies the steps
// of the clock. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/client/past_records.h"
#include "server/history/clock_span.h"

namespace paddock::history {

// A query whose answer has the result of encode_clock() as its only name. Only `paddock` sends it, so it is
// not a part of the client library.
inline constexpr client::PastTask kReadClockTask{100};

// `pending`: a step after the last transaction. Spans without a link between them are merged.
std::string encode_clock(const ClockSpans& spans, const std::optional<ClockStep>& pending);
// Nothing if the bytes are malformed.
std::optional<ClockSpans> decode_clock(std::string_view bytes);

struct Stamp {
  Zxid zxid;
  int64_t ms = 0;
};

// Returns the indexes of the stamps that were the newest at `ms`, in order: none if the first one is later,
// several if the clock passed the time more than once. Where `recorded` does not reach, the steps of the
// clock are inferred from the stamps. Requires: the stamps are in the order of their zxids.
std::vector<size_t> resolve_stamp(std::span<const Stamp> stamps, const ClockSpans& recorded, int64_t ms);

}  // namespace paddock::history
