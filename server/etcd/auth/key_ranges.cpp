#include "server/etcd/auth/key_ranges.h"

#include <algorithm>

namespace paddock::etcd {
namespace {

constexpr std::string_view kOpenRangeEnd("\0", 1);

}  // namespace

KeyRanges::KeyRanges(const std::vector<Range>& ranges) {
  std::vector<Interval> given;
  for (const auto& [key, range_end] : ranges) {
    if (!is_valid(key, range_end)) continue;
    Interval interval{std::string(key), std::string(range_end == kOpenRangeEnd ? "" : range_end)};
    if (range_end.empty()) interval.end = interval.begin + '\0';
    given.push_back(std::move(interval));
  }
  std::sort(given.begin(), given.end(),
            [](const Interval& a, const Interval& b) { return a.begin < b.begin; });
  for (Interval& next : given) {
    if (!intervals_.empty() && intervals_.back().end.empty()) break;
    if (intervals_.empty() || intervals_.back().end < next.begin) {
      intervals_.push_back(std::move(next));
    } else if (next.end.empty() || intervals_.back().end < next.end) {
      intervals_.back().end = std::move(next.end);
    }
  }
}

bool KeyRanges::is_valid(std::string_view key, std::string_view range_end) {
  return !key.empty() && (range_end.empty() || range_end == kOpenRangeEnd || key < range_end);
}

bool KeyRanges::covers(std::string_view key, std::string_view range_end) const {
  const auto after = std::upper_bound(intervals_.begin(), intervals_.end(), key,
                                      [](std::string_view a, const Interval& b) { return a < b.begin; });
  if (after == intervals_.begin()) return false;
  const Interval& around = *std::prev(after);
  if (!around.end.empty() && around.end <= key) return false;
  if (range_end.empty()) return true;
  if (range_end == kOpenRangeEnd) return around.end.empty();
  return around.begin < range_end && (around.end.empty() || range_end <= around.end);
}

std::vector<KeyRanges::Range> KeyRanges::gaps() const {
  std::vector<Range> gaps;
  std::string_view from = kOpenRangeEnd;  // which is also the lowest key
  for (const Interval& interval : intervals_) {
    if (from < interval.begin) gaps.emplace_back(from, interval.begin);
    from = interval.end;
  }
  if (!from.empty()) gaps.emplace_back(from, kOpenRangeEnd);
  return gaps;
}

}  // namespace paddock::etcd
