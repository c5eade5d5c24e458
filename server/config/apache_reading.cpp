#include "server/config/apache_reading.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "protocol/base/text.h"
#include "server/config/known_keys.h"

namespace paddock::config {
namespace {

// Where Apache ZooKeeper looks for a key.
enum class ApacheSource {
  property,     // the line KEY, or else -Dzookeeper.KEY
  file,         // the line KEY
  bare_option,  // -DKEY
  nowhere,      // only Paddock has it
};

constexpr auto kApacheBareOptions = std::to_array<std::string_view>({
    "java.security.auth.login.config",
    "jute.maxbuffer",
    "readonlymode.enabled",
    "znode.container.checkIntervalMs",
    "znode.container.maxNeverUsedIntervalMs",
    "znode.container.maxPerMinute",
});

bool is_paddocks_own(std::string_view key) {
  if (key.starts_with("paddock.") || key == "sessionSecretFile") return true;
  if (key.ends_with(".keyLocation")) return true;
  return key.starts_with("metricsProvider.ssl.") &&
         (key.ends_with(".crl") || key.ends_with(".ocsp") || key.ends_with(".passwordPath"));
}

ApacheSource apache_source_of(std::string_view key) {
  if (is_paddocks_own(key)) return ApacheSource::nowhere;
  if (std::ranges::count(kApacheBareOptions, key) > 0) return ApacheSource::bare_option;
  const KnownKey* const known = find_known_key(key);
  const bool is_parsed =
      known != nullptr && (known->kind == ValueKind::number || known->kind == ValueKind::boolean);
  const bool is_in_file = is_parsed || key == "oraclePath" || key == "peerType" ||
                          key.starts_with("quorum.auth.") || key.starts_with("metricsProvider.");
  return is_in_file ? ApacheSource::file : ApacheSource::property;
}

const Config::Property* find_property(const std::map<std::string, Config::Property>& all,
                                      const std::string& name) {
  const auto found = all.find(name);
  return found == all.end() ? nullptr : &found->second;
}

// Null: Apache ZooKeeper uses its default.
const Config::Property* apache_value_of(const Config& config, const std::string& key) {
  const ApacheSource source = apache_source_of(key);
  if (source == ApacheSource::bare_option) return find_property(config.defines, key);
  const Config::Property* value = find_property(config.written, key);
  if (value == nullptr && source == ApacheSource::property)
    value = find_property(config.defines, "zookeeper." + key);
  // The only key that it reads with and without the prefix.
  if (value == nullptr && key == "fsync.warningthresholdms") value = find_property(config.defines, key);
  return value;
}

// Empty: both programs read the same value.
std::string difference_in_value(const Config& config, const std::string& key, const Config::Property& ours) {
  const std::string_view value = trim(ours.value);
  const Config::Property* const theirs = apache_value_of(config, key);
  if (theirs != nullptr && trim(theirs->value) != value)
    return fmt::format("Apache ZooKeeper uses the value in {} instead", theirs->source);
  if (theirs != nullptr) {
    const KnownKey* const known = find_known_key(key);
    const bool looks_octal = known != nullptr && known->kind == ValueKind::property_number &&
                             value.starts_with('0') && parse_number(value).value_or(0) > 7;
    return looks_octal ? "Apache ZooKeeper may read a number with a leading 0 as octal" : "";
  }
  switch (apache_source_of(key)) {
    case ApacheSource::bare_option:
      return fmt::format("Apache ZooKeeper ignores it; it reads only the option -D{}={}", key, value);
    case ApacheSource::file:
      return "Apache ZooKeeper ignores it; it reads this key only from zoo.cfg";
    default:
      return fmt::format("Apache ZooKeeper ignores it; it reads -Dzookeeper.{}, or zoo.cfg", key);
  }
}

bool is_obeyed(const std::string& key) {
  if (has_field(key) || key == "dynamicConfigFile") return false;  // as a property
  if (const KnownKey* const known = find_known_key(key)) return known->effect != Effect::none;
  return key.starts_with("authProvider.") || key.starts_with("superUser.");
}

void add_revocation_differences(const Config& config, std::vector<std::string>& found) {
  const Config::Property* const option = find_property(config.defines, kJvmRevocation);
  const bool is_default = asks_jvm_for_revocation(config);
  if (is_default) {
    found.push_back(
        fmt::format("{}: {}: turns on ssl.crl and ssl.quorum.crl unless they are set; Apache ZooKeeper does "
                    "so only from 3.10",
                    option->source, kJvmRevocation));
  }
  for (const std::string group : {"ssl.", "ssl.quorum."}) {
    const std::string key = group + "ocsp";
    if (!config.flag(key, false) || config.flag(group + "crl", is_default)) continue;
    found.push_back(fmt::format("{}: {}: from 3.10, Apache ZooKeeper ignores it without {}crl=true",
                                config.properties.at(key).source, key, group));
  }
}

}  // namespace

bool asks_jvm_for_revocation(const Config& config) {
  const Config::Property* const option = find_property(config.defines, kJvmRevocation);
  return option != nullptr && to_lower(option->value) == "true";
}

std::vector<std::string> differences_from_apache(const Config& config) {
  std::vector<std::string> found;
  std::vector<std::string> only_paddock;
  std::vector<std::string> only_apache;
  for (const auto& [key, ours] : config.properties) {
    const KnownKey* const known = find_known_key(key);
    if (known != nullptr && known->effect == Effect::none) only_apache.push_back(key);
    // The name of such a key says that only Paddock reads it.
    if (!is_obeyed(key) || key.starts_with("paddock.")) continue;
    if (apache_source_of(key) == ApacheSource::nowhere) {
      only_paddock.push_back(key);
    } else if (const std::string text = difference_in_value(config, key, ours); !text.empty()) {
      found.push_back(fmt::format("{}: {}: {}", ours.source, key, text));
    }
  }
  for (const std::string& key : config.utf8_keys) {
    if (is_paddocks_own(key) || !is_known_key(key)) continue;
    found.push_back(
        fmt::format("{}: {}: Apache ZooKeeper reads the line as ISO 8859-1, not UTF-8; write \\uXXXX for "
                    "characters outside ASCII",
                    config.written.at(key).source, key));
  }
  add_revocation_differences(config, found);
  if (!only_paddock.empty())
    found.push_back(
        fmt::format("{}: used by Paddock, not by Apache ZooKeeper", fmt::join(only_paddock, ", ")));
  if (!only_apache.empty())
    found.push_back(
        fmt::format("{}: used by Apache ZooKeeper, not by Paddock", fmt::join(only_apache, ", ")));
  return found;
}

bool exceeds_apache_buffer(const Config& config) {
  constexpr int64_t kApacheDefault = 0xfffff;
  const auto ours = config.number("jute.maxbuffer");
  const Config::Property* const option = apache_value_of(config, "jute.maxbuffer");
  const auto theirs = option == nullptr ? std::nullopt : parse_decoded(trim(option->value));
  return ours && *ours > theirs.value_or(kApacheDefault);
}

}  // namespace paddock::config
