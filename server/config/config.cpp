#include "server/config/config.h"

#include "protocol/base/text.h"

namespace paddock::config {

std::optional<std::string> Config::property(KeyName key) const {
  const auto found = properties.find(std::string(key.name));
  if (found == properties.end()) return std::nullopt;
  return found->second.value;
}

std::string Config::default_of(KeyName key) const {
  const KnownKey* const known = find_known_key(key.name);
  if (known == nullptr) return "";
  if (known->strict_default && property("paddock.hardening") == "strict")
    return std::string(*known->strict_default);
  return std::string(known->default_value.value_or(""));
}

Result<int64_t> Config::number(NumberKey key) const {
  return number(std::string(key.name), parse_number(default_of(key)).value_or(0));
}

Result<int64_t> Config::number(ComputedNumberKey key, int64_t otherwise) const {
  const auto set = property(key);
  if (!set) return otherwise;
  const auto value = parse_decoded(trim(*set));
  if (!value) return fault(key, fmt::format("'{}' is not a number", *set));
  const auto [least, most] = range_of(key);
  if (*value < least || *value > most)
    return fault(key, fmt::format("{} is not from {} to {}", *value, least, most));
  return *value;
}

bool Config::flag(FlagKey key) const {
  return to_lower(trim(text(key))) == "true";
}

bool Config::flag(ComputedFlagKey key, bool otherwise) const {
  const auto set = property(key);
  return set ? to_lower(trim(*set)) == "true" : otherwise;
}

Fault Config::fault(KeyName key, std::string_view why) const {
  const auto set = properties.find(std::string(key.name));
  return make_fault("{}{}: {}", set == properties.end() ? "" : set->second.source + ": ", key.name, why);
}

bool Config::has_member_changes() const {
  return !is_standalone() && flag("paddock.etcd.memberChanges");
}

bool Config::is_standalone() const {
  const size_t voters = membership.voter_count();
  return voters == 0 || (voters == 1 && standalone_enabled);
}

}  // namespace paddock::config
