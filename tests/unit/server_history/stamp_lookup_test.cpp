// Times resolve among changes that the history does not record.
#include "server/history/stamp_lookup.h"

#include <catch2/catch.hpp>

namespace paddock::history {
namespace {

using Indexes = std::vector<size_t>;
constexpr auto kMeasuredLink = ClockSpan::Link::measured;
constexpr int64_t kNoon = 1'800'000'000'000;

constexpr int64_t at_minute(int64_t minutes) {
  return kNoon + minutes * 60'000;
}

Stamp stamp_at(int64_t zxid, int64_t minute) {
  return {Zxid{zxid}, at_minute(minute)};
}

// As the command receives them.
ClockSpans transmitted(const ClockSpans& spans, const std::optional<ClockStep>& pending = std::nullopt) {
  return decode_clock(encode_clock(spans, pending)).value();
}

TEST_CASE("stamps made while the clock was ahead are found at their true time") {
  const std::vector stamps = {stamp_at(10, 0), stamp_at(20, 130), stamp_at(30, 140), stamp_at(40, 30)};
  const ClockSpans clock = transmitted(
      {{Zxid{1}, Zxid{10}, at_minute(-5), at_minute(0)},
       {Zxid{10}, Zxid{20}, at_minute(125), at_minute(130), kMeasuredLink, at_minute(5)},
       {Zxid{20}, Zxid{30}, at_minute(130), at_minute(140), ClockSpan::Link::none, at_minute(130)},
       {Zxid{30}, Zxid{40}, at_minute(25), at_minute(30), kMeasuredLink, at_minute(145)}});
  CHECK(resolve_stamp(stamps, clock, at_minute(-1)).empty());
  CHECK(resolve_stamp(stamps, clock, at_minute(7)) == Indexes{0});
  CHECK(resolve_stamp(stamps, clock, at_minute(15)) == Indexes{1});
  CHECK(resolve_stamp(stamps, clock, at_minute(22)) == Indexes{2});
  CHECK(resolve_stamp(stamps, clock, at_minute(35)) == Indexes{3});
}

TEST_CASE("a time that the clock passed twice is ambiguous only with a stamp in between") {
  const std::vector stamps = {stamp_at(10, 0), stamp_at(20, 20)};
  const ClockSpans clock = transmitted({{Zxid{1}, Zxid{30}, at_minute(-5), at_minute(30)}},
                                       ClockStep{at_minute(40), at_minute(10), true});
  CHECK(resolve_stamp(stamps, clock, at_minute(15)) == Indexes{0, 1});
  CHECK(resolve_stamp(stamps, clock, at_minute(25)) == Indexes{1});
}

TEST_CASE("the stamps alone resolve times before the history, in its gaps and without it") {
  const std::vector stamps = {stamp_at(10, 0),  stamp_at(20, 500), stamp_at(30, 10), stamp_at(40, 20),
                              stamp_at(50, 30), stamp_at(60, 40),  stamp_at(70, 50)};
  const ClockSpans with_gap = {
      {Zxid{35}, Zxid{45}, at_minute(15), at_minute(25)},
      {Zxid{65}, Zxid{75}, at_minute(45), at_minute(55), ClockSpan::Link::gap, at_minute(25)}};
  for (const ClockSpans& clock : {with_gap, ClockSpans{}}) {
    CHECK(resolve_stamp(stamps, clock, at_minute(-1)).empty());
    CHECK(resolve_stamp(stamps, clock, at_minute(5)) == Indexes{0});
    for (size_t index = 2; index < stamps.size(); ++index)
      CHECK(resolve_stamp(stamps, clock, stamps[index].ms + 60'000) == Indexes{index});
  }
}

}  // namespace
}  // namespace paddock::history
