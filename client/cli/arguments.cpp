#include "client/cli/arguments.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>

namespace paddock::client::cli {

Result<int64_t> parse_number(std::string_view text, std::string_view what) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.empty() || error != std::errc() || end != text.data() + text.size()) {
    return make_fault("{} needs a whole number, not '{}'", what, text);
  }
  return number;
}

std::string Arguments::text(std::string_view flag, std::string_view otherwise) const {
  return has(flag) ? flags_.find(flag)->second : std::string(otherwise);
}

std::vector<std::string> Arguments::all(std::string_view flag) const {
  std::vector<std::string> values;
  for (auto [next, end] = flags_.equal_range(flag); next != end; ++next) values.push_back(next->second);
  return values;
}

Result<std::optional<int64_t>> Arguments::number(std::string_view flag) const {
  if (!has(flag)) return std::optional<int64_t>();
  const auto parsed = parse_number(text(flag), flag);
  if (!parsed) return parsed.fault();
  return std::optional<int64_t>(parsed.value());
}

Result<std::optional<int64_t>> Arguments::duration_ms(std::string_view flag,
                                                      const config::DurationRule& rule) const {
  if (!has(flag)) return std::optional<int64_t>();
  const auto parsed = config::parse_duration(flag, text(flag), rule);
  if (!parsed) return parsed.fault();
  return std::optional<int64_t>(parsed.value());
}

Result<size_t> Arguments::count_of(std::string_view flag, int64_t otherwise) const {
  const auto given = number(flag);
  if (!given) return given.fault();
  const int64_t count = given.value().value_or(otherwise);
  if (count < 0) return make_fault("{} needs a number that is not negative", flag);
  return static_cast<size_t>(count);
}

int32_t FlagReader::integer(std::string_view flag, int32_t least, int32_t most, int32_t otherwise, int base) {
  if (!arguments_.has(flag)) return otherwise;
  const std::string text = arguments_.text(flag);
  char* end = nullptr;
  const int64_t number = std::strtoll(text.c_str(), &end, base);
  if (!text.empty() && *end == '\0' && number >= least && number <= most) return static_cast<int32_t>(number);
  fail(fmt::format("{}: '{}' is not a number from {} to {}", flag, text, least, most));
  return otherwise;
}

int64_t FlagReader::duration_ms(std::string_view flag, int64_t otherwise, const config::DurationRule& rule) {
  const auto ms = arguments_.duration_ms(flag, rule);
  if (!ms) fail(ms.fault().message);
  return ms ? ms->value_or(otherwise) : otherwise;
}

size_t FlagReader::choice(std::string_view flag, const std::vector<std::string_view>& names,
                          size_t otherwise) {
  const auto found = std::find(names.begin(), names.end(), arguments_.text(flag, names.at(otherwise)));
  if (found != names.end()) return static_cast<size_t>(found - names.begin());
  fail(fmt::format("{}: '{}' is not {} or {}", flag, arguments_.text(flag),
                   fmt::join(names.begin(), names.end() - 1, ", "), names.back()));
  return otherwise;
}

void FlagReader::exclude(std::string_view flag, std::string_view other) {
  if (arguments_.has(flag) && arguments_.has(other))
    fail(fmt::format("{} and {} exclude each other", flag, other));
}

void FlagReader::fail(std::string message) {
  if (status_) status_ = Fault{std::move(message)};
}

}  // namespace paddock::client::cli
