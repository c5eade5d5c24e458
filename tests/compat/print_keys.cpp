// Prints the declarations of the server's settings for tests/harness/known_keys.py, one line for each.
#include <fmt/format.h>

#include <array>

#include "server/config/known_keys.h"

int main() {
  using namespace paddock::config;
  constexpr std::array kKinds = {"text",  "number", "boolean",  "property_number",
                                 "share", "flag",   "yes_or_no"};
  constexpr std::array kEffects = {"at_start", "at_reload", "none"};
  for (const KnownKey& key : known_keys()) {
    fmt::print("{}\t{}\t{}\t{}\n", key.name, kKinds.at(static_cast<size_t>(key.kind)),
               kEffects.at(static_cast<size_t>(key.effect)), key.default_value.value_or(""));
  }
}
