// Finds the declaration of a setting (key_table.h), at run time or while the program is compiled.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

#include "server/config/key_table.h"

namespace paddock::config {

constexpr std::span<const KnownKey> known_keys() {
  return key_table::kKeys;
}
// The size of the table if no key has this name.
constexpr size_t index_of_key(std::string_view name) {
  const auto* found = std::ranges::lower_bound(key_table::kKeys, name, {}, &KnownKey::name);
  const auto index = static_cast<size_t>(found - key_table::kKeys.begin());
  return index < key_table::kKeys.size() && found->name == name ? index : key_table::kKeys.size();
}
// Null: no key has this name.
const KnownKey* find_known_key(std::string_view key);
// One of them, or of a group whose names are free.
bool is_known_key(std::string_view key);

// These have no definition. A call is not a constant expression, so the compiler's error names the function.
void key_is_not_in_the_table();
void key_is_declared_with_another_kind_or_default();

// The name of a setting, as a parameter. A literal compiles only if the table has it. A std::string is taken
// as it is, for names that come from the operator or are composed at run time; it must outlive this object.
struct KeyName {
  consteval KeyName(const char* literal) : name(literal) {
    if (index_of_key(name) == known_keys().size()) key_is_not_in_the_table();
  }
  KeyName(const std::string& composed) : name(composed) {}

  std::string_view name;
};
using KeyNames = std::initializer_list<KeyName>;

// A literal must also be declared with one of the kinds, and with or without a default.
template <bool kHasDefault, ValueKind... kKinds>
struct TypedKey : KeyName {
  consteval TypedKey(const char* literal) : KeyName(literal) {
    const KnownKey& key = known_keys()[index_of_key(name)];
    if (((key.kind != kKinds) && ...) || key.default_value.has_value() != kHasDefault)
      key_is_declared_with_another_kind_or_default();
  }
  TypedKey(const std::string& composed) : KeyName(composed) {}
};
using FlagKey = TypedKey<true, ValueKind::flag, ValueKind::boolean>;
using NumberKey = TypedKey<true, ValueKind::property_number, ValueKind::number>;
using ShareKey = TypedKey<true, ValueKind::share>;
using ComputedFlagKey = TypedKey<false, ValueKind::flag, ValueKind::boolean>;
using ComputedNumberKey = TypedKey<false, ValueKind::property_number, ValueKind::number>;

// All numbers, if the key is not declared.
Range range_of(KeyName key);

}  // namespace paddock::config
