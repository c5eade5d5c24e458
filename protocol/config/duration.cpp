#include "protocol/config/duration.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

#include "protocol/base/text.h"

namespace paddock::config {
namespace {

constexpr int64_t kCenturyMs = 36'500 * kMsPerDay;

struct DurationUnit {
  std::string_view symbol;
  std::string_view name;
  int64_t ms;
};
constexpr std::array<DurationUnit, 6> kDurationUnits = {{{"w", "weeks", 7 * kMsPerDay},
                                                         {"d", "days", kMsPerDay},
                                                         {"h", "hours", kMsPerHour},
                                                         {"m", "minutes", 60 * kMsPerSecond},
                                                         {"s", "seconds", kMsPerSecond},
                                                         {"ms", "milliseconds", 1}}};

// Upper case is rejected, because "6M" may mean months. Returns 0 for an unknown unit.
int64_t unit_ms_of(std::string_view word) {
  const std::string_view stem =
      word.size() > 3 && word.ends_with('s') ? word.substr(0, word.size() - 1) : word;
  for (const DurationUnit& unit : kDurationUnits) {
    if (word == unit.symbol || (stem.size() >= 3 && unit.name.starts_with(stem))) return unit.ms;
  }
  return 0;
}

// Removes a number that is not negative from the front of `text`.
std::optional<double> take_amount(std::string_view& text) {
  if (text.find_first_of("0123456789.") != 0) return std::nullopt;
  double amount = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), amount);
  if (error != std::errc()) return std::nullopt;
  text = trim(text.substr(static_cast<size_t>(end - text.data())));
  return amount;
}

// Nothing unless all of `text` is one number that is not negative.
std::optional<double> bare_amount_of(const std::string& text) {
  char* end = nullptr;
  const double amount = std::strtod(text.c_str(), &end);
  if (text.empty() || end != text.c_str() + text.size() || !(amount >= 0)) return std::nullopt;
  return amount;
}

std::optional<double> total_ms_of(std::string_view text, int64_t bare_unit_ms) {
  if (const auto bare = bare_amount_of(std::string(text)); bare && bare_unit_ms != 0)
    return *bare * static_cast<double>(bare_unit_ms);
  if (text.starts_with('+')) text.remove_prefix(1);
  double total_ms = 0;
  for (bool is_first = true; is_first || !text.empty(); is_first = false) {
    const auto amount = take_amount(text);
    if (!amount) return std::nullopt;
    const std::string_view word = text.substr(0, text.find_first_of("0123456789. "));
    const int64_t unit_ms = unit_ms_of(word);
    if (unit_ms == 0) return std::nullopt;
    total_ms += *amount * static_cast<double>(unit_ms);
    text = trim(text.substr(word.size()));
  }
  return total_ms;
}

std::string duration_limit_text(int64_t ms) {
  for (const DurationUnit& unit : kDurationUnits) {
    if (ms % unit.ms == 0) return fmt::format("{}{}", ms / unit.ms, unit.symbol);
  }
  return {};
}

std::string bare_unit_hint(int64_t bare_unit_ms) {
  for (const DurationUnit& unit : kDurationUnits) {
    if (unit.ms == bare_unit_ms) return fmt::format(", or a number of {}", unit.name);
  }
  return {};
}

}  // namespace

Result<int64_t> parse_duration(std::string_view option, std::string_view text, const DurationRule& rule) {
  const auto total_ms = total_ms_of(trim(text), rule.bare_unit_ms);
  if (!total_ms) {
    return make_fault("{}: '{}' is not a duration; write 500ms, 5s, 10m, 2h or 7d{}", option, text,
                      bare_unit_hint(rule.bare_unit_ms));
  }
  // In binary, 1.1 times 1000 is slightly more than 1100.
  constexpr double kRoundingErrorMs = 1e-4;
  const double ms = *total_ms > 0 ? std::max(1.0, std::ceil(*total_ms - kRoundingErrorMs)) : 0;
  if (ms < static_cast<double>(rule.min_ms)) {
    return make_fault("{}: '{}' is too short; the minimum is {}", option, text,
                      duration_limit_text(rule.min_ms));
  }
  if (rule.max_ms && ms > static_cast<double>(*rule.max_ms)) {
    return make_fault("{}: '{}' is too long; the maximum is {}", option, text,
                      duration_limit_text(*rule.max_ms));
  }
  return static_cast<int64_t>(std::min(ms, static_cast<double>(kCenturyMs)));
}

std::optional<double> go_duration_ms(std::string_view text) {
  using Unit = std::pair<std::string_view, double>;
  constexpr auto kUnitsMs = std::to_array<Unit>({{"ns", 1e-6},
                                                 {"us", 1e-3},
                                                 {"\u00b5s", 1e-3},
                                                 {"\u03bcs", 1e-3},
                                                 {"ms", 1.0},
                                                 {"s", 1e3},
                                                 {"m", 6e4},
                                                 {"h", 36e5}});
  constexpr std::string_view kDigits = "0123456789.";
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  if (text == "0") return 0;
  if (text.empty()) return std::nullopt;
  double total_ms = 0;
  while (!text.empty()) {
    const std::string_view digits = text.substr(0, text.find_first_not_of(kDigits));
    text.remove_prefix(digits.size());
    const std::string_view name = text.substr(0, text.find_first_of(kDigits));
    text.remove_prefix(name.size());
    double count = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), count);
    const auto* const unit = std::ranges::find(kUnitsMs, name, &Unit::first);
    if (error != std::errc() || end != digits.data() + digits.size() || unit == kUnitsMs.end())
      return std::nullopt;
    total_ms += count * unit->second;
  }
  return is_negative ? -total_ms : total_ms;
}

}  // namespace paddock::config
