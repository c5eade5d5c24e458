// Parses durations. Pure. The options of `paddock` take these:
//
//   5, 0.3, inf        a bare number as strtod() reads it, in the unit of the option
//   500ms, 5s, 1.5h    ms, s, m, h, d or w
//   1h30m              the sum of the parts
//   10 min, 2 days     the name of a unit, its plural, or at least its first three letters
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/base/result.h"

namespace paddock::config {

inline constexpr int64_t kMsPerSecond = 1000;
inline constexpr int64_t kMsPerHour = 3600 * kMsPerSecond;
inline constexpr int64_t kMsPerDay = 24 * kMsPerHour;

// What one option accepts.
struct DurationRule {
  int64_t bare_unit_ms = kMsPerSecond;  // of a number without a unit; 0: a unit is required
  int64_t min_ms = 0;
  std::optional<int64_t> max_ms = std::nullopt;
};

// Returns milliseconds, rounded up. The result is capped at a century, so that it can be added to any clock.
// A fault begins with `option`.
Result<int64_t> parse_duration(std::string_view option, std::string_view text, const DurationRule& rule = {});

// Go's syntax, which etcd and Consul take: "1h30m", "-0.5s", "0". The result is neither rounded nor limited.
std::optional<double> go_duration_ms(std::string_view text);

}  // namespace paddock::config
