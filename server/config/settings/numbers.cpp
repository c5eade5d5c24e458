#include "server/config/settings/numbers.h"

#include <charconv>
#include <string>
#include <system_error>

#include "protocol/base/text.h"

namespace paddock {

int64_t Numbers::get(config::NumberKey key) {
  return get(std::string(key.name), parse_number(config_.default_of(key)).value_or(0));
}

int64_t Numbers::get(config::ComputedNumberKey key, int64_t otherwise) {
  auto value = config_.number(key, otherwise);
  if (value) return *value;
  if (status_) status_ = value.fault();
  return otherwise;
}

double Numbers::get_share(config::ShareKey key) {
  const std::string text = config_.text(key);
  double share = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), share);
  if (error == std::errc() && end == text.data() + text.size() && share >= 0 && share <= 1) return share;
  if (status_) status_ = config_.fault(key, fmt::format("'{}' is not a number from 0 to 1", text));
  return 0;
}

}  // namespace paddock
