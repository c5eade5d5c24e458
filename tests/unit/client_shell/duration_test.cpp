#include "protocol/config/duration.h"

#include <catch2/catch.hpp>

namespace paddock::config {

TEST_CASE("a duration is the sum of its parts, rounded up to milliseconds") {
  const auto [text, ms] = GENERATE(table<const char*, int64_t>({{"0", 0},
                                                                {"0s", 0},
                                                                {"+5", 5000},
                                                                {"1.1", 1100},
                                                                {".5s", 500},
                                                                {"1e3", 1'000'000},
                                                                {"0.000000001", 1},
                                                                {"1.2ms", 2},
                                                                {"1h30m", 5'400'000},
                                                                {"1 min 5 secs", 65'000},
                                                                {"2 days", 2 * kMsPerDay},
                                                                {"1w", 7 * kMsPerDay}}));
  INFO(text);
  CHECK(parse_duration("--wait", text).value() == ms);
}

TEST_CASE("a bare number has the unit of its option") {
  CHECK(parse_duration("-t", "30", {.bare_unit_ms = 1}).value() == 30);
  CHECK(parse_duration("--keep", "30", {.bare_unit_ms = kMsPerDay}).value() == 30 * kMsPerDay);
  CHECK(parse_duration("--keep", "30h", {.bare_unit_ms = kMsPerDay}).value() == 30 * kMsPerHour);
  CHECK_FALSE(parse_duration("--at", "30", {.bare_unit_ms = 0}).ok());
}

TEST_CASE("text that is not a duration is rejected") {
  const char* text = GENERATE("", " ", "s", ".", "-1", "-5s", "5x", "6M", "6 months", "1h30", "1 2", "1,5s",
                              "5ss", "nan", "-inf");
  CHECK(parse_duration("--wait", text).fault().message ==
        fmt::format("--wait: '{}' is not a duration; write 500ms, 5s, 10m, 2h or 7d, or a number of seconds",
                    text));
}

TEST_CASE("a duration outside its range is rejected, and none overflows a clock") {
  const DurationRule rule{.min_ms = 10, .max_ms = kMsPerHour};
  CHECK(parse_duration("-x", "1h", rule).ok());
  CHECK(parse_duration("-x", "1h1ms", rule).fault().message == "-x: '1h1ms' is too long; the maximum is 1h");
  CHECK(parse_duration("-x", "9ms", rule).fault().message == "-x: '9ms' is too short; the minimum is 10ms");
  for (const char* huge : {"9999999999", "9223372036854775808", "1e308w", "1e999", "inf"}) {
    INFO(huge);
    CHECK_FALSE(parse_duration("-x", huge, rule).ok());
    CHECK(parse_duration("-x", huge).value() == 36'500 * kMsPerDay);
  }
}

}  // namespace paddock::config
