#include "protocol/reports/shared_settings.h"

#include <fmt/format.h>

#include <vector>

#include "protocol/base/text.h"

namespace paddock::reports {

// Tabs separate the fields of a line. A later release may append fields.
std::string shared_settings_text(const SharedSettings& settings) {
  const std::string& algorithm = settings.super_password.algorithm;
  std::string text = fmt::format("Shared settings: {}\t{}\t{}\n", settings.max_buffer,
                                 settings.administrators, algorithm.empty() ? "-" : algorithm);
  for (const auto& [secret, checksum] : settings.super_password.by_secret)
    text += fmt::format("Super password checksum: {}\t{}\n", secret, checksum);
  if (const auto& round = settings.ca_round)
    text += fmt::format("CA round: {}\t{}\t{}\n", round->number, round->checksum, round->not_before);
  for (const auto& [store, checksum] : settings.trusted_cas)
    text += fmt::format("Trusted CAs: {}\t{}\n", store, checksum);
  return text;
}

std::optional<SharedSettings> parse_shared_settings(std::string_view text) {
  SharedSettings settings;
  bool is_reported = false;
  for (const std::string_view line : split(text, '\n')) {
    const size_t colon = line.find(": ");
    if (colon == std::string_view::npos) continue;
    const std::string_view key = line.substr(0, colon);
    const std::vector<std::string_view> fields = split(line.substr(colon + 2), '\t');
    if (key == "Shared settings" && fields.size() >= 3) {
      is_reported = true;
      settings.max_buffer = parse_number(fields[0]).value_or(0);
      settings.administrators = fields[1];
      settings.super_password.algorithm = fields[2] == "-" ? "" : fields[2];
    } else if (key == "Super password checksum" && fields.size() >= 2) {
      settings.super_password.by_secret.emplace(fields[0], fields[1]);
    } else if (key == "CA round" && fields.size() >= 3) {
      settings.ca_round = CaRound{std::string(fields[1]), parse_number(fields[2]).value_or(0),
                                  parse_number(fields[0]).value_or(0)};
    } else if (key == "Trusted CAs" && fields.size() >= 2) {
      settings.trusted_cas.emplace(fields[0], fields[1]);
    }
  }
  if (!is_reported) return std::nullopt;
  return settings;
}

}  // namespace paddock::reports
