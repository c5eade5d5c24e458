#include "server/config/settings/shown_settings.h"

#include <algorithm>
#include <array>

#include "protocol/base/text.h"
#include "protocol/config/text_file.h"

namespace paddock {
namespace {

constexpr const char* kHidden = "***";

bool is_secret(std::string_view key) {
  constexpr std::array<std::string_view, 5> kSecrets = {"password", "passwd", "superdigest", "secret",
                                                        "token"};
  const std::string name = to_lower(key);
  return std::any_of(kSecrets.begin(), kSecrets.end(),
                     [&](std::string_view secret) { return name.ends_with(secret); });
}

}  // namespace

std::string shown_value(std::string_view key, const std::string& value) {
  return is_secret(key) ? kHidden : value;
}

std::vector<std::pair<std::string, std::string>> shown_properties(const config::Config& config) {
  std::vector<std::pair<std::string, std::string>> shown;
  shown.reserve(config.properties.size());
  for (const auto& [key, property] : config.properties)
    shown.emplace_back("zookeeper." + key, shown_value(key, property.value));
  return shown;
}

std::string without_secrets(std::string_view text) {
  const auto properties = config::parse_properties(text);
  if (!properties) return "";
  std::vector<std::string> lines;
  for (const std::string_view line : config::natural_lines(text)) lines.emplace_back(line);
  for (const config::PropertyLine& property : *properties) {
    if (!is_secret(property.key)) continue;
    for (int line = property.line; line <= std::max(property.line, property.last_line); ++line)
      lines.at(static_cast<size_t>(line) - 1).clear();
    lines.at(static_cast<size_t>(property.line) - 1) = property.key + "=" + kHidden + "\n";
  }
  std::string shown;
  for (const std::string& line : lines) shown += line;
  return shown;
}

std::string shown_file(const std::string& path) {
  if (path.empty()) return "";
  const auto text = config::read_text(path);
  return text ? without_secrets(*text) : "";
}

}  // namespace paddock
