#include "server/config/known_keys.h"

#include <algorithm>
#include <array>
#include <functional>

namespace paddock::config {
namespace {

static_assert(std::ranges::adjacent_find(key_table::kKeys, std::greater_equal<>(), &KnownKey::name) ==
                  key_table::kKeys.end(),
              "key_table.h must be sorted by name, and have each key once");

// Groups with names of an operator's choice, or of a Java class's.
constexpr auto kFreeGroups = std::to_array<std::string_view>({
    "X509AuthenticationProvider.superUser.",
    "admin.",
    "authProvider.",
    "jmx.log4j.",
    "messageTracker.",
    "metricsProvider.",
    "paddock.reader.",
    "pathStats.",
    "superUser.",
});

}  // namespace

const KnownKey* find_known_key(std::string_view key) {
  const size_t index = index_of_key(key);
  return index == known_keys().size() ? nullptr : &known_keys()[index];
}

Range range_of(KeyName key) {
  const KnownKey* const known = find_known_key(key.name);
  return known == nullptr ? Range{} : known->range;
}

bool is_known_key(std::string_view key) {
  return find_known_key(key) != nullptr ||
         std::any_of(kFreeGroups.begin(), kFreeGroups.end(),
                     [&](std::string_view group) { return key.starts_with(group); });
}

}  // namespace paddock::config
