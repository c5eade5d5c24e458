#include "client/program/init/inheritance.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"

namespace paddock::client::init {
namespace {

constexpr std::string_view kPropertyPrefix = "zookeeper.";
constexpr const char* kWholeFile = "the whole file";

struct Setting {
  std::string value;
  std::string line;  // as written, without its line end
};
using Settings = std::map<std::string, Setting>;

bool is_comment(std::string_view line) {
  return trim(line).empty() || trim(line).starts_with('#') || trim(line).starts_with('!');
}

// As Java reads properties: a line ends with LF, CRLF or CR, and an odd number of backslashes continues it.
std::vector<std::string> logical_lines(std::string_view text) {
  std::vector<std::string> lines;
  bool is_continued = false;
  while (!text.empty()) {
    std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(line.size());
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<size_t>(text.size(), 1));
    if (is_continued) {
      line.remove_prefix(std::min(line.size(), line.find_first_not_of(" \t\f")));
    } else {
      lines.emplace_back();
    }
    const size_t backslashes = line.size() - (line.find_last_not_of('\\') + 1);
    is_continued = (is_continued || !is_comment(line)) && backslashes % 2 == 1;
    lines.back() += line.substr(0, line.size() - (is_continued ? 1 : 0));
  }
  return lines;
}

// Requires: it is no comment.
std::pair<std::string, std::string> key_and_value(std::string_view line) {
  line = trim(line);
  if (line.starts_with(kPropertyPrefix)) line.remove_prefix(kPropertyPrefix.size());
  const std::string_view key = line.substr(0, line.find_first_of("=: \t\f"));
  std::string_view rest = trim(line.substr(key.size()));
  if (rest.starts_with('=') || rest.starts_with(':')) rest = trim(rest.substr(1));
  std::string value;
  for (const char c : rest) {
    // Java's tools write these with a backslash.
    if ((c == '=' || c == ':') && value.ends_with('\\')) value.pop_back();
    value += c;
  }
  return {std::string(key), value};
}

Settings settings_of(std::string_view text, bool has_keys) {
  Settings settings;
  std::string whole;
  for (const std::string& line : logical_lines(text)) {
    if (is_comment(line)) continue;
    if (has_keys) {
      const auto [key, value] = key_and_value(line);
      settings[key] = {value, line};
    } else {
      whole += fmt::format("{}\n", trim(line));
    }
  }
  if (!has_keys) settings[kWholeFile] = {whole, ""};
  return settings;
}

std::optional<std::string> value_in(const Settings& settings, const std::string& key) {
  const auto found = settings.find(key);
  return found == settings.end() ? std::nullopt : std::optional(found->second.value);
}

struct ParsedFile {
  ParsedFile(const MemberFile& file, bool has_keys)
      : host(file.host),
        generated(settings_of(file.generated, has_keys)),
        present(settings_of(file.present, has_keys)) {
    // A file that was edited before --isolate lacks the key, and install.sh adds it.
    if (const auto isolation = generated.find("paddock.isolation"); isolation != generated.end())
      present.insert(*isolation);
  }
  bool has_edit(const std::string& key) const { return value_in(present, key) != value_in(generated, key); }

  std::string host;
  Settings generated;
  Settings present;
};

bool is_maintained(const std::string& key, const Inventory& inventory) {
  for (const char* const prefix : {"server.", "group.", "weight."}) {
    if (key.starts_with(prefix)) return true;
  }
  const auto names_one_of = [&key](std::string_view prefix, const std::set<std::string>& present,
                                   const std::set<std::string>& former) {
    if (!key.starts_with(prefix)) return false;
    const std::string name = key.substr(prefix.size());
    return present.contains(name) || former.contains(name);
  };
  return key == "paddock.ownServer" || key == "dynamicConfigFile" || key == "peerType" ||
         (key == "DigestAuthenticationProvider.superDigest" && inventory.password_time > 0) ||
         names_one_of("X509AuthenticationProvider.superUser.", inventory.admins, inventory.former_admins) ||
         names_one_of("paddock.reader.", inventory.readers, inventory.former_readers);
}

// A single member shares every edit with itself, also that of its own address.
bool is_for_one_host(const std::string& key, const std::optional<std::string>& value, size_t members) {
  if (key == "server") return true;  // of admin.profile, by which install.sh drains its own server
  if (members > 1 || !value) return false;
  if (is_wildcard_host(*value) || *value == "127.0.0.1" || *value == "localhost") return false;
  const std::string lower = to_lower(key);
  constexpr std::array<std::string_view, 6> kEndings = {"address", "host", "hostnames",
                                                        "url",     "urls", "etcd.name"};
  return std::ranges::any_of(kEndings, [&lower](std::string_view end) { return lower.ends_with(end); });
}

// A key that `source` lacks is removed.
std::string with_settings(std::string_view text, const std::vector<std::string>& keys,
                          const Settings& source) {
  std::string result;
  std::set<std::string> missing(keys.begin(), keys.end());
  for (const std::string& line : logical_lines(text)) {
    const std::string key = is_comment(line) ? "" : key_and_value(line).first;
    if (key.empty() || missing.erase(key) == 0) {
      result += line + "\n";
    } else if (source.contains(key)) {
      result += source.at(key).line + "\n";
    }
  }
  if (!missing.empty()) result += "\n# As on the other servers.\n";
  for (const std::string& key : missing) {
    if (source.contains(key)) result += source.at(key).line + "\n";
  }
  return result;
}

}  // namespace

Inheritance inherit_edits(std::string_view name, const MemberFile& added,
                          const std::vector<MemberFile>& members, const Inventory& inventory) {
  const bool has_keys = name.ends_with(".cfg") || name.ends_with(".profile") || name.ends_with(".env");
  const ParsedFile own(added, has_keys);
  std::vector<ParsedFile> others;
  std::set<std::string> keys;
  for (const MemberFile& member : members) {
    const ParsedFile& file = others.emplace_back(member, has_keys);
    for (const auto& setting : file.generated) keys.insert(setting.first);
    for (const auto& setting : file.present) keys.insert(setting.first);
  }
  Inheritance result{added.present, {}, {}};
  for (const std::string& key : keys) {
    std::vector<std::string> editors;
    for (const ParsedFile& file : others) {
      if (file.has_edit(key)) editors.push_back(file.host);
    }
    if (editors.empty() || is_maintained(key, inventory)) continue;
    const std::optional<std::string> value = value_in(others.front().present, key);
    const auto has_value = [&](const ParsedFile& file) { return value_in(file.present, key) == value; };
    if (std::ranges::all_of(others, has_value) && !is_for_one_host(key, value, others.size())) {
      if (!has_value(own)) result.shared.push_back(key);
    } else if (!own.has_edit(key)) {
      result.differing.push_back(fmt::format("{} (edited for {})", key, fmt::join(editors, ", ")));
    }
  }
  if (!result.shared.empty()) {
    result.text = has_keys ? with_settings(added.present, result.shared, others.front().present)
                           : members.front().present;
  }
  return result;
}

}  // namespace paddock::client::init
