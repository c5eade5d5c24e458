#include "server/config/setting_remarks.h"

#include <algorithm>
#include <array>

#include "protocol/base/text.h"
#include "server/config/known_keys.h"

namespace paddock::config {
namespace {

// No-break space, zero-width space, byte order mark, curly quotes: what comes along from a web page.
constexpr auto kDisguised = std::to_array<std::string_view>({
    "\xc2\xa0",
    "\xe2\x80\x8b",
    "\xef\xbb\xbf",
    "\xe2\x80\x9c",
    "\xe2\x80\x9d",
    "\xe2\x80\x98",
    "\xe2\x80\x99",
});

bool is_quoted(std::string_view value) {
  return value.size() >= 2 && value.front() == value.back() &&
         (value.front() == '"' || value.front() == '\'');
}

std::string remark_on_flag(std::string_view value) {
  const std::string lower = to_lower(value);
  if (lower == "true" || lower == "false") return {};
  return fmt::format("'{}' is neither true nor false, and is treated as false", value);
}

std::string remark_on_text(std::string_view key, std::string_view value) {
  if (value.find(" #") != std::string_view::npos || value.find("\t#") != std::string_view::npos)
    return "a '#' after a value does not begin a comment: it is part of the value";
  if (is_quoted(value)) return "the quotes are part of the value";
  if (value.ends_with(';')) return "the ';' at its end is part of the value";
  const bool is_directory = key == "dataDir" || key == "dataLogDir";
  if (is_directory && (value.starts_with('~') || value.find('$') != std::string_view::npos))
    return "'~' and '$' are part of the path: they are not expanded";
  return {};
}

// A lower limit is accepted, because configurations of earlier releases have one.
std::string remark_on_memory_limit(std::string_view value) {
  constexpr int64_t kSmallestMiB = 128;
  const int64_t mib = parse_decoded(value).value_or(0);
  if (mib <= 0 || mib >= kSmallestMiB) return {};
  return fmt::format(
      "{} MiB is too little, so the server may refuse all writes that add data; use at least {}", mib,
      kSmallestMiB);
}

struct Feature {
  std::string_view group;
  std::string_view instead;
};
constexpr Feature kMetrics{"metricsProvider.", "Paddock's metrics provider does not use them"};

void remark_on(Config& config, const Feature& feature) {
  std::string keys;
  std::string source;
  for (const auto& [key, property] : config.properties) {
    if (!key.starts_with(feature.group) || find_known_key(key) != nullptr) continue;
    if (keys.empty()) source = property.source;
    keys += (keys.empty() ? "" : ", ") + key;
  }
  if (!keys.empty())
    config.remarks.push_back(fmt::format("{}: {}: without effect: {}", source, keys, feature.instead));
}

// Java's other providers of metrics tell theirs by `mntr` and the AdminServer, as Paddock does without one.
void remark_on_provider(Config& config) {
  const auto provider = config.properties.find("metricsProvider.className");
  if (provider == config.properties.end()) return;
  const std::string& name = provider->second.value;
  for (const char* const known :
       {"DefaultMetricsProvider", "NullMetricsProvider", "PrometheusMetricsProvider"}) {
    if (name.empty() || name.ends_with(std::string(".") + known)) return;
  }
  config.remarks.push_back(
      fmt::format("{}: metricsProvider.className: without effect: '{}' is a Java class; for Prometheus "
                  "metrics, use org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
                  provider->second.source, name));
}

}  // namespace

std::string remark_on_value(std::string_view key, std::string_view value) {
  const KnownKey* const known = find_known_key(key);
  const ValueKind kind = known == nullptr ? ValueKind::text : known->kind;
  if (key == "paddock.maxMemoryMiB") return remark_on_memory_limit(value);
  if (kind == ValueKind::flag) return remark_on_flag(value);
  if (kind == ValueKind::yes_or_no && value != "yes" && value != "no")
    return fmt::format("'{}' is neither yes nor no, and is ignored", value);
  const auto holds = [&](std::string_view part) { return value.find(part) != std::string_view::npos; };
  if (std::any_of(kDisguised.begin(), kDisguised.end(), holds))
    return "it contains a typographic space or quote, perhaps copied from a web page, which is part of the "
           "value, as in ZooKeeper";
  return kind == ValueKind::text || kind == ValueKind::share ? remark_on_text(key, value) : std::string();
}

void remark_on_missing_features(Config& config) {
  remark_on_provider(config);
  if (config.property("metricsProvider.className")) remark_on(config, kMetrics);
}

}  // namespace paddock::config
