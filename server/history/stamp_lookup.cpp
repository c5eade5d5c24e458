#include "server/history/stamp_lookup.h"

#include <algorithm>

#include "protocol/jute/codec.h"
#include "server/history/step_detector.h"
#include "server/history/time_lookup.h"

namespace paddock::history {
namespace {

// A shorter pause between two stamps is taken for real time, as StepDetector does without a measurement.
constexpr int64_t kLeastStampPauseMs = 1000;
// The differences of readings below this cannot overflow.
constexpr int64_t kLargestReadingMs = int64_t{1} << 60;

struct EncodedSpan {
  int64_t after = 0;
  int64_t until = 0;
  int64_t first_ms = 0;
  int64_t last_ms = 0;
  int32_t link = 0;
  int64_t from_ms = 0;
};

class StampTimes final : public ChangeTimes {
 public:
  explicit StampTimes(std::span<const Stamp> stamps) : stamps_(stamps) {}

  // The number of stamps up to and including `zxid`.
  size_t count_until(Zxid zxid) const {
    const auto end = std::partition_point(stamps_.begin(), stamps_.end(),
                                          [zxid](const Stamp& stamp) { return stamp.zxid <= zxid; });
    return static_cast<size_t>(end - stamps_.begin());
  }

  Zxid last_until(const ClockSpan& span, int64_t ms) override {
    Zxid point = span.after;
    for (size_t i = count_until(span.after); i < stamps_.size(); ++i) {
      if (stamps_[i].zxid > span.until || stamps_[i].ms > ms) break;
      point = stamps_[i].zxid;
    }
    return point;
  }

  bool has_changes(Zxid after, Zxid until) override { return count_until(after) < count_until(until); }

 private:
  const std::span<const Stamp> stamps_;
};

void add_stamp(ClockSpans& spans, const Stamp& stamp) {
  if (spans.empty()) return spans.push_back({Zxid{stamp.zxid.value - 1}, stamp.zxid, stamp.ms, stamp.ms});
  ClockSpan& open = spans.back();
  const int64_t passed = stamp.ms - open.last_ms;
  if (passed < -kClockJitterMs || passed >= kLeastStampPauseMs) {
    return spans.push_back(
        {open.until, stamp.zxid, stamp.ms, stamp.ms, ClockSpan::Link::unmeasured, open.last_ms});
  }
  open.until = stamp.zxid;
  open.last_ms = std::max(open.last_ms, stamp.ms);
}

// The recorded spans, with spans from the stamps before them, after them and in their gaps.
ClockSpans completed_spans(std::span<const Stamp> stamps, const ClockSpans& recorded) {
  ClockSpans all;
  auto next = stamps.begin();
  for (ClockSpan span : recorded) {
    if (all.empty() || all.back().until != span.after) {
      for (; next != stamps.end() && next->zxid <= span.after; ++next) add_stamp(all, *next);
      if (!all.empty()) {
        all.back().until = span.after;
        span.from_ms = all.back().last_ms;
        span.link = ClockSpan::Link::unmeasured;
      }
    }
    all.push_back(span);
    while (next != stamps.end() && next->zxid <= span.until) ++next;
  }
  for (; next != stamps.end(); ++next) add_stamp(all, *next);
  return all;
}

}  // namespace

std::string encode_clock(const ClockSpans& spans, const std::optional<ClockStep>& pending) {
  jute::Vector<EncodedSpan> encoded;
  std::vector<EncodedSpan>& merged = encoded.items;
  for (const ClockSpan& span : spans) {
    if (merged.empty() || span.link != ClockSpan::Link::none) {
      merged.push_back(
          {span.after.value, 0, span.first_ms, 0, static_cast<int32_t>(span.link), span.from_ms});
    }
    merged.back().until = span.until.value;
    merged.back().last_ms = span.last_ms;
  }
  if (pending && !merged.empty()) {
    const int64_t end = merged.back().until;
    const auto link = static_cast<int32_t>(ClockSpan::Link::measured);
    merged.push_back({end, end, pending->to_ms, pending->to_ms, link, pending->from_ms});
  }
  return jute::encoded(encoded);
}

std::optional<ClockSpans> decode_clock(std::string_view bytes) {
  const auto encoded = jute::decoded<jute::Vector<EncodedSpan>>(bytes);
  if (!encoded) return std::nullopt;
  const auto is_reading = [](int64_t ms) { return ms > -kLargestReadingMs && ms < kLargestReadingMs; };
  ClockSpans spans;
  for (const EncodedSpan& span : *encoded) {
    if (span.link < 0 || span.link > static_cast<int32_t>(ClockSpan::Link::gap) ||
        !is_reading(span.first_ms) || !is_reading(span.last_ms) || !is_reading(span.from_ms)) {
      return std::nullopt;
    }
    spans.push_back({Zxid{span.after}, Zxid{span.until}, span.first_ms, span.last_ms,
                     static_cast<ClockSpan::Link>(span.link), span.from_ms});
  }
  return spans;
}

std::vector<size_t> resolve_stamp(std::span<const Stamp> stamps, const ClockSpans& recorded, int64_t ms) {
  std::vector<size_t> found;
  if (stamps.empty()) return found;
  StampTimes times(stamps);
  for (const TimeCandidate& candidate : resolve_time(times, completed_spans(stamps, recorded), ms)) {
    if (const size_t count = times.count_until(candidate.zxid); count > 0) found.push_back(count - 1);
  }
  return found;
}

}  // namespace paddock::history
