#include "client/program/shell/input/when.h"

#include <catch2/catch.hpp>
#include <cstdlib>
#include <ctime>

namespace paddock::client::shell {
namespace {

constexpr int64_t kNowMs = 1'798'050'405'678;  // 2026-12-23 18:26:45.678 UTC
constexpr int64_t kMinuteMs = 60'000;
constexpr int64_t kHourMs = 60 * kMinuteMs;

// Central Europe, without a look at the machine's own files.
class TimeZone {
 public:
  explicit TimeZone(const char* rule) { set(rule); }
  ~TimeZone() { set("UTC0"); }
  TimeZone(const TimeZone&) = delete;
  TimeZone& operator=(const TimeZone&) = delete;

 private:
  static void set(const char* rule) {
    ::setenv("TZ", rule, 1);
    ::tzset();
  }
};

int64_t ms_of(const char* text) {
  CAPTURE(text);
  const auto point = parse_when(text, kNowMs);
  REQUIRE(point.ok());
  CHECK(point->zxid == 0);
  return point->ms;
}

TEST_CASE("an age counts back from now, however it is written") {
  for (const char* text : {"90 s ago", "90s ago", "90 sec ago", "90 Seconds ago", " 90 second ago "})
    CHECK(ms_of(text) == kNowMs - 90'000);
  CHECK(ms_of("10 min ago") == kNowMs - 600'000);
  CHECK(ms_of("2 days ago") == kNowMs - 48 * kHourMs);
  CHECK(ms_of("1h30m ago") == kNowMs - 5'400'000);
  CHECK(ms_of("1w ago") == kNowMs - 168 * kHourMs);
}

TEST_CASE("a clock's time is the last one that was, and a date is one of this place") {
  const TimeZone zone("CET-1CEST,M3.5.0,M10.5.0/3");
  // It is 19:26:45 there.
  CHECK(ms_of("19:26:45") == kNowMs - 678);
  CHECK(ms_of("19:00") == kNowMs - 26 * kMinuteMs - 45'678);
  CHECK(ms_of("19:30") == kNowMs - 45'678 + 4 * kMinuteMs - 24 * kHourMs);
  CHECK(ms_of("2026-12-23 19:26:45") == kNowMs - 678);
  CHECK(ms_of("2026-12-23T18:26:45Z") == kNowMs - 678);
  CHECK(ms_of("2026-12-23 18:26:45.608Z") == kNowMs - 70);
  CHECK(ms_of("2026-12-23") == ms_of("2026-12-22 23:00Z"));
  // In summer the same hour is another one.
  CHECK(ms_of("2026-07-01 14:00") == ms_of("2026-07-01 12:00Z"));
}

TEST_CASE("every form of time that Paddock prints is accepted, and so is RFC 3339") {
  const TimeZone zone("CET-1CEST,M3.5.0,M10.5.0/3");
  for (const char* text : {"2026-12-23 19:26:45.608", "2026-12-23 19:26:45,608",
                           "2026-12-23T19:26:45.608+0100", "2026-12-23t13:26:45.608999-05:00",
                           "2026-12-23 18:26:45.608 UTC", "19:26:45.608", "18:26:45.608z", "1798050405608"})
    CHECK(ms_of(text) == kNowMs - 70);
  for (const char* text : {"Wed Dec 23 19:26:45 CET 2026", "Wed Dec 23 18:26:45 UTC 2026", "20261223T182645Z",
                           "Wed Dec 23 21:26:45 +03 2026", "2026-12-23T23:56:45+05:30"})
    CHECK(ms_of(text) == kNowMs - 678);
  CHECK(ms_of("2026-12-23 18:26:45.6Z") == kNowMs - 78);
  CHECK(exact_time_text(kNowMs) == "2026-12-23 19:26:45.678");
}

TEST_CASE("a local time that occurred twice needs its offset, and is printed with it") {
  const TimeZone zone("CET-1CEST,M3.5.0,M10.5.0/3");
  const auto twice = parse_when("2026-10-25 02:30", kNowMs);
  REQUIRE_FALSE(twice.ok());
  CHECK(twice.fault().message.find("+02:00 or +01:00") != std::string::npos);
  const int64_t first = ms_of("2026-10-25 00:30Z");
  for (const int64_t ms : {first, first + kHourMs}) CHECK(ms_of(exact_time_text(ms).c_str()) == ms);
  CHECK(ms_of("Sun Oct 25 02:30:00 CEST 2026") == first);
  // Before the second time has come, only the first one can be meant.
  CHECK(parse_when("02:30", first + kMinuteMs)->ms == first);
  CHECK_FALSE(parse_when("02:30", first + 2 * kHourMs).ok());
}

TEST_CASE("dates and local times that do not exist are refused") {
  const TimeZone zone("CET-1CEST,M3.5.0,M10.5.0/3");
  for (const char* text :
       {"2026-02-29", "2026-04-31 12:00", "2026-01-00", "2026-03-29 02:30", "12:60", "2026-01-01 10:00+25:00",
        "2026-01-01 10:00 EST", "2026-01-01 10:00:00.", "1798050405"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_when(text, kNowMs).ok());
  }
  CHECK(ms_of("2024-02-29") > 0);
}

TEST_CASE("a zxid is itself") {
  const auto point = parse_when("0x10000001f", kNowMs);
  REQUIRE(point.ok());
  CHECK(point->zxid == 0x10000001f);
  CHECK(point->ms == 0);
}

TEST_CASE("what is no time is refused, and what is still to come") {
  for (const char* text : {"", "now", "yesterday", "0x0", "0xg", "ago", "10 ago", "10 years ago",
                           "-5 min ago", "25:00", "2026-13-01", "2026-12-23 10:00 PM", "99999999999 s ago"}) {
    CAPTURE(text);
    const auto point = parse_when(text, kNowMs);
    REQUIRE_FALSE(point.ok());
    CHECK(point.fault().message.find("is not a valid time") != std::string::npos);
  }
  const auto later = parse_when("2027-01-01", kNowMs);
  REQUIRE_FALSE(later.ok());
  CHECK(later.fault().message == "'2027-01-01' lies in the future");
}

}  // namespace
}  // namespace paddock::client::shell
