#include <algorithm>
#include <variant>

#include "protocol/base/check.h"
#include "protocol/base/text.h"
#include "protocol/config/text_file.h"
#include "protocol/membership/membership_lines.h"
#include "server/config/config.h"
#include "server/config/defines.h"
#include "server/config/known_keys.h"
#include "server/config/nearest_key.h"
#include "server/config/repeated_keys.h"
#include "server/config/setting_remarks.h"
#include "server/config/validate.h"

namespace paddock::config {
namespace {

struct Field {
  KeyName key;
  std::variant<int32_t Config::*, std::string Config::*, bool Config::*> member;
};
constexpr auto kFields = std::to_array<Field>({
    {"clientPort", &Config::client_port},
    {"secureClientPort", &Config::secure_client_port},
    {"tickTime", &Config::tick_ms},
    {"initLimit", &Config::init_limit_ticks},
    {"syncLimit", &Config::sync_limit_ticks},
    {"maxClientCnxns", &Config::max_client_connections},
    {"minSessionTimeout", &Config::min_session_timeout_ms},
    {"maxSessionTimeout", &Config::max_session_timeout_ms},
    {"clientPortListenBacklog", &Config::client_port_listen_backlog},
    {"clientPortAddress", &Config::client_port_address},
    {"secureClientPortAddress", &Config::secure_client_port_address},
    {"dataDir", &Config::data_dir},
    {"dataLogDir", &Config::data_log_dir},
    {"standaloneEnabled", &Config::standalone_enabled},
    {"reconfigEnabled", &Config::reconfig_enabled},
});

const Field* find_field(std::string_view key) {
  const auto* found = std::ranges::find(kFields, key, [](const Field& field) { return field.key.name; });
  return found == kFields.end() ? nullptr : found;
}

std::optional<bool> parse_boolean(std::string_view text) {
  const std::string lower = to_lower(text);
  if (lower == "true") return true;
  if (lower == "false") return false;
  return std::nullopt;
}

Status check_kind(ValueKind kind, std::string_view value) {
  if (kind == ValueKind::number && !parse_number(value)) return make_fault("'{}' is not a number", value);
  if (kind == ValueKind::boolean && !parse_boolean(value)) {
    return make_fault("'{}' is neither true nor false", value);
  }
  return ok_status();
}

Status check_meaning(std::string_view key, std::string_view value) {
  if (key == "electionAlg" && value != "3") {
    return make_fault("'{}' is not supported; the only election algorithm is 3", value);
  }
  if (key == "peerType" && to_lower(value) != "participant" && to_lower(value) != "observer") {
    return make_fault("'{}' is not a server type; use participant or observer", value);
  }
  return ok_status();
}

Status set_field(Config& config, const Field& field, std::string_view value) {
  if (const auto* number = std::get_if<int32_t Config::*>(&field.member)) {
    const auto parsed = parse_number(value);
    const auto [least, most] = range_of(field.key);
    if (!parsed || *parsed < least || *parsed > most) {
      return make_fault("'{}' is not a number from {} to {}", value, least, most);
    }
    config.**number = static_cast<int32_t>(*parsed);
  } else if (const auto* flag = std::get_if<bool Config::*>(&field.member)) {
    const auto parsed = parse_boolean(value);
    if (!parsed) return make_fault("'{}' is neither true nor false", value);
    config.**flag = *parsed;
  } else {
    config.*std::get<std::string Config::*>(field.member) = value;
  }
  return ok_status();
}

// As Java's resolver reads it: an address of no letters is this machine's own.
void close_empty_address(Config& config, const Field& field, const std::string& place) {
  config.*std::get<std::string Config::*>(field.member) = "127.0.0.1";
  config.remarks.push_back(
      place + "empty, so only clients on this machine are served; remove the line to serve all clients");
}

void remark_on_line(Config& config, const PropertyLine& line, const std::string& place) {
  const std::string_view key = trim(line.key);
  const KnownKey* const known = find_known_key(key);
  if (known != nullptr && known->effect == Effect::none) config.idle_keys.emplace_back(key);
  const auto remark = [&](const std::string& text) {
    if (!text.empty()) config.remarks.push_back(place + text);
  };
  remark(remark_on_value(key, trim(line.value)));
  if (line.lost_backslash) remark("a single '\\' is dropped from the value; write two to get one");
  const bool swallows =
      line.last_line > line.line && known != nullptr && line.value.find('=') != std::string::npos;
  if (swallows) remark(fmt::format("the '\\' at its end makes line {} part of the value", line.last_line));
}

// One line of zoo.cfg. Whatever is wrong with it is told without file and line; the caller knows them.
Status apply_line(Config& config, zab::MembershipLines& ensemble, const PropertyLine& line,
                  const std::string& source) {
  const std::string_view key = trim(line.key);
  const std::string_view value = trim(line.value);
  const std::string place = fmt::format("{}: {}: ", source, key);
  remark_on_line(config, line, place);
  if (const Field* const field = find_field(key)) {
    if (!key.ends_with("PortAddress") || !value.empty()) return set_field(config, *field, value);
    close_empty_address(config, *field, place);
    return ok_status();
  }
  if (const auto id = key.starts_with("server.") ? parse_number(key.substr(key.find('.') + 1)) : std::nullopt) {
    if (Status usable = zab::check_server_id(ServerId{*id}); !usable) return usable;
  }
  if (zab::MembershipLines::is_mine(key)) return ensemble.add(key, value);
  const KnownKey* const known = find_known_key(key);
  const ValueKind kind = known == nullptr ? ValueKind::text : known->kind;
  if (auto right = check_kind(kind, value); !right) return right;
  if (auto right = check_meaning(key, value); !right) return right;
  if (!is_known_key(key)) {
    config.unknown_keys.emplace_back(key);
    if (const std::string meant = suggestion_for(key); !meant.empty())
      config.remarks.push_back(place + "unknown, and without effect" + meant);
  }
  config.properties[std::string(key)] = {std::string(value), source};
  return ok_status();
}

void set_defaults(Config& config) {
  for (const Field& field : kFields) {
    const std::string value = config.default_of(field.key);
    if (!value.empty()) PADDOCK_CHECK(set_field(config, field, value).ok(), "{}", field.key.name);
  }
}

void set_whitelist(Config& config) {
  const std::string list = config.text("4lw.commands.whitelist");
  for (const auto word : parts_of(list, ',')) config.four_letter_whitelist.emplace_back(word);
}

// What is not set may only be written otherwise.
std::string suggestions_in(const Config& config) {
  std::string text;
  for (const std::string& remark : config.remarks) {
    if (remark.find("did you mean") != std::string::npos) text += "\n  " + remark;
  }
  return text;
}

void remark_on_legacy_text(Config& config, std::string_view text, const std::string& file) {
  const int line = first_legacy_line(text);
  if (line > 0)
    config.remarks.push_back(
        fmt::format("{}:{}: the line is not UTF-8, and is read byte by byte", file, line));
}

// The parsed value does not tell: it has the same bytes for an escape such as \u00e9.
bool has_utf8(const std::vector<std::string_view>& text, const PropertyLine& line) {
  for (int number = line.line; number <= std::max(line.line, line.last_line); ++number) {
    if (static_cast<size_t>(number) > text.size()) break;
    const std::string_view bytes = text[static_cast<size_t>(number) - 1];
    const auto is_ascii = [](unsigned char byte) { return byte < 0x80; };
    if (!std::ranges::all_of(bytes, is_ascii) && first_legacy_line(bytes) == 0) return true;
  }
  return false;
}

// Of several server lines that have one number only one counts.
void remark_on_lone_server(Config& config, const std::vector<PropertyLine>& lines, const std::string& file) {
  const auto members = std::count_if(lines.begin(), lines.end(), [](const PropertyLine& line) {
    return trim(line.key).starts_with("server.");
  });
  if (members > 1 && config.membership.members.size() == 1 && config.is_standalone()) {
    config.remarks.push_back(fmt::format(
        "{}: {} server lines define only one server, so this one runs standalone", file, members));
  }
}

}  // namespace

bool has_field(std::string_view key) {
  return find_field(key) != nullptr;
}

Result<Config> parse_config(std::string_view text, const std::string& file,
                            const std::vector<std::string>& defines) {
  std::vector<Define> named;
  for (const std::string& option : defines) named.push_back({option, "-D option"});
  return parse_config_with(text, file, named);
}

Result<Config> parse_config_with(std::string_view text, const std::string& file,
                                 const std::vector<Define>& defines) {
  auto lines = parse_properties(text);
  if (!lines) return make_fault("{}, {}", file, lines.fault().message);
  Config config;
  set_defaults(config);
  remark_on_legacy_text(config, text, file);
  const std::vector<std::string_view> text_lines = natural_lines(text);
  zab::MembershipLines ensemble;
  const bool dynamic = std::any_of(lines->begin(), lines->end(),
                                   [](const auto& line) { return trim(line.key) == "dynamicConfigFile"; });
  for (const PropertyLine& line : last_of_each(*lines, file, config.remarks)) {
    const std::string source = fmt::format("{}:{}", file, line.line);
    if (dynamic && zab::MembershipLines::is_mine(trim(line.key)) && trim(line.key) != "version") {
      return make_fault("{}: {} must be in the file that dynamicConfigFile names", source, line.key);
    }
    if (auto applied = apply_line(config, ensemble, line, source); !applied) {
      return make_fault("{}: {}: {}", source, trim(line.key), applied.fault().message);
    }
    config.written[std::string(trim(line.key))] = {std::string(trim(line.value)), source};
    if (has_utf8(text_lines, line)) config.utf8_keys.emplace_back(trim(line.key));
  }
  apply_defines(config, defines);
  set_whitelist(config);
  remark_on_missing_features(config);
  auto membership = ensemble.finish();
  if (!membership) return make_fault("{}: {}", file, membership.fault().message);
  config.membership = std::move(*membership);
  remark_on_lone_server(config, *lines, file);
  if (config.data_log_dir.empty()) config.data_log_dir = config.data_dir;
  if (auto valid = validate(config, file, dynamic); !valid) {
    return make_fault("{}{}", valid.fault().message, suggestions_in(config));
  }
  return config;
}

}  // namespace paddock::config
