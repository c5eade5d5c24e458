#include "client/cli/profile.h"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>

#include "client/cli/parse.h"
#include "client/cli/suggestion.h"
#include "protocol/base/text.h"
#include "protocol/config/text_file.h"

namespace paddock::client::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::array kLoginOptions = {"--digest", "--sasl",      "--kerberos",
                                      "--keytab", "--principal", "--jaas"};
constexpr std::array kTlsOptions = {"--tls", "--ca", "--cert", "--key", "--any-host", "--store-password"};

Fault unknown_key(const std::vector<FlagSpec>& keys, const std::string& key) {
  std::vector<std::string_view> names;
  names.reserve(keys.size());
  for (const FlagSpec& known : keys) names.push_back(known.name.substr(2));
  const std::string hint = did_you_mean(closest_names(key, names));
  return make_fault("unknown key '{}'{}", key, hint.empty() ? "; 'man paddock' lists the keys" : hint);
}

Status add_setting(std::string_view line, const fs::path& directory, std::set<std::string>& seen,
                   Arguments& settings) {
  const std::vector<FlagSpec> keys = profile_keys();
  const size_t equals = line.find('=');
  const std::string key = to_lower(trim(line.substr(0, equals)));
  // Such a line may be part of a password, so the message does not repeat it.
  if (equals == line.npos || key.find_first_not_of("abcdefghijklmnopqrstuvwxyz-_.") != key.npos)
    return make_fault("expected KEY=VALUE");
  const FlagSpec* spec = find_flag(keys, "--" + key);
  if (spec == nullptr) return unknown_key(keys, key);
  std::string value(trim(line.substr(equals + 1)));
  if (!seen.insert(key).second) return make_fault("{} is given twice", key);
  if (value.empty()) return make_fault("the value of {} is empty", key);
  if (key == "digest" && value.find(':') != value.npos)
    return make_fault("digest takes only the user; put the password on a line password=");
  if (key == "server") {
    if (value.find_first_of("\"'#") < value.find('/'))
      return make_fault("a value takes neither quotes nor a comment");
    if (const auto servers = parse_connect_string(value); !servers) return servers.fault();
  }
  if (Status expanded = spec->value == "FILE" ? expand_home(value) : ok_status(); !expanded) return expanded;
  const std::optional<bool> is_on = spec->value.empty() ? parse_switch(value) : true;
  if (!is_on) return make_fault("{} must be true or false", key);
  if (*is_on) settings.add(spec->name, spec->value == "FILE" ? (directory / value).string() : value);
  return ok_status();
}

// Empty if there is none. After `su` or `sudo`, $HOME may be closed to this user, which is no error.
std::string default_profile_path() {
  std::string base = variable("XDG_CONFIG_HOME");
  if (base.empty() && !variable("HOME").empty()) base = variable("HOME") + "/.config";
  const std::string path = base + "/paddock/default.profile";
  struct stat status {};
  return !base.empty() && ::lstat(path.c_str(), &status) == 0 ? path : "";
}

// Follows links to the file, but not those of its directories: Kubernetes redirects them to renew a Secret.
fs::path linked_file(fs::path path) {
  constexpr int kMostLinks = 40;
  std::error_code error;
  if (!fs::is_regular_file(path, error)) return path;
  for (int i = 0; i < kMostLinks && fs::is_symlink(path, error); ++i)
    path = path.parent_path() / fs::read_symlink(path, error);
  return path;
}

// The group may read a secret: that is how a service's user gets it.
bool is_public_file(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) && (status.st_mode & S_IROTH) != 0;
}

bool public_file_contains(const std::string& path, std::string_view text) {
  if (!is_public_file(path)) return false;
  const auto bytes = config::read_file(path);
  return bytes && bytes->find(text) != std::string::npos;
}

// Returns the settings that no option or variable replaces. A login is replaced as a whole.
Arguments remaining_settings(const Profile& profile, const Arguments& options) {
  Arguments settings = profile.settings;
  const auto remove = [&](const auto& names) {
    for (const char* name : names) settings.remove(name);
  };
  const auto user_of = [](const Arguments& given) { return given.text("--digest", given.text("--sasl")); };
  const bool has_properties = options.has("--client-configuration");
  if (has_properties ||
      std::ranges::any_of(kLoginOptions, [&](const char* name) { return options.has(name); })) {
    if (user_of(options) != user_of(settings)) remove(std::array{"--password", "--password-file"});
    remove(kLoginOptions);
  }
  if (has_properties || options.switched_off.contains("--tls")) remove(kTlsOptions);
  if (options.has("--cert")) settings.remove("--key");
  for (const std::string_view name : options.switched_off) settings.remove(name);
  if (profile.is_default && !variable("PADDOCK_PASSWORD").empty())
    remove(std::array{"--password", "--password-file"});
  if ((profile.is_default || options.has("--cert")) && !variable("PADDOCK_STORE_PASSWORD").empty())
    settings.remove("--store-password");
  return settings;
}

}  // namespace

std::vector<FlagSpec> profile_keys() {
  std::vector<FlagSpec> keys = {{"--server", "SERVERS", ""}, {"--admin", "ADDRESS", ""},
                                {"--password", "TEXT", ""},  {"--password-file", "FILE", ""},
                                {"--private-locks", "", ""}, {"--store-password", "TEXT", ""}};
  for (const FlagSpec& option : global_options()) {
    if (option.is(kSecurity) && option.name != "--profile") keys.push_back(option);
  }
  return keys;
}

Result<Arguments> parse_profile(std::string_view text, const std::string& directory) {
  Arguments settings;
  std::set<std::string> seen;
  for (size_t begin = 0, end = 0; begin < text.size(); begin = end + 1) {
    end = std::min(text.find_first_of("\r\n", begin), text.size());
    const std::string_view line = trim(text.substr(begin, end - begin));
    if (line.empty() || line.starts_with('#')) continue;
    if (const Status added = add_setting(line, directory, seen, settings); !added)
      return make_fault("line {}: {}", config::line_ends(text, begin) + 1, added.fault().message);
  }
  if (!settings.has("--server")) return make_fault("the line server=HOST:PORT[,HOST:PORT...] is missing");
  const bool has_text = settings.has("--password");
  const bool has_file = settings.has("--password-file");
  if (has_text && has_file) return make_fault("password and password-file exclude each other");
  if ((has_text || has_file) && !settings.has("--digest") && !settings.has("--sasl"))
    return make_fault("the password needs a line digest=USER or sasl=USER");
  return settings;
}

Result<std::optional<Profile>> load_profile(const Arguments& options, Warn warn) {
  Profile profile{options.text("--profile", variable("PADDOCK_PROFILE"))};
  profile.is_default = profile.path.empty();
  if (profile.is_default && !options.has("--zkcli")) profile.path = default_profile_path();
  if (profile.path.empty() || profile.path == "none") return std::optional<Profile>();
  const Status expanded = expand_home(profile.path);
  const auto text = expanded ? read_settings_file(profile.path) : expanded.fault();
  if (!text) return make_fault("profile: {}; --profile none runs without it", text.fault().message);
  const fs::path file = linked_file(profile.path);
  if (profile.is_default) profile.path = file;
  const auto settings = parse_profile(*text, file.parent_path());
  if (!settings) return make_fault("profile {}, {}", profile.path, settings.fault().message);
  profile.settings = *settings;
  for (const std::string& warning : public_secret_warnings(profile)) warn("warning: " + warning);
  return std::optional(std::move(profile));
}

Result<Profile> read_profile_file(const std::string& path) {
  const auto text = read_settings_file(path);
  if (!text) return make_fault("profile: {}", text.fault().message);
  const auto settings = parse_profile(*text, linked_file(path).parent_path());
  if (!settings) return make_fault("profile {}, {}", path, settings.fault().message);
  return Profile{path, false, *settings};
}

std::vector<std::string> public_secret_warnings(const Profile& profile) {
  const Arguments& settings = profile.settings;
  std::set<std::string> files = {settings.text("--password-file"), settings.text("--keytab")};
  if (settings.has("--password") || settings.has("--store-password")) files.insert(profile.path);
  if (const std::string cert = settings.text("--cert"); !cert.empty()) {
    files.insert(certs::separate_key_location({cert, "", "", "", settings.text("--key")}));
    if (public_file_contains(cert, "PRIVATE KEY") || !public_file_contains(cert, "-----BEGIN"))
      files.insert(cert);
  }
  for (const char* option : {"--jaas", "--client-configuration"}) {
    if (public_file_contains(settings.text(option), "password")) files.insert(settings.text(option));
  }
  std::vector<std::string> warnings;
  for (const std::string& file : files) {
    if (is_public_file(file))
      warnings.push_back(file +
                         " contains a secret, and other users can read it; restrict it with chmod 600");
  }
  return warnings;
}

Result<std::string> profile_password(const Arguments& settings) {
  if (!settings.has("--password-file")) return settings.text("--password");
  const auto text = read_settings_file(settings.text("--password-file"));
  if (!text) return text.fault();
  std::string password = text->substr(0, text->find_first_of("\r\n"));
  if (password.empty()) return make_fault("the first line of {} is empty", settings.text("--password-file"));
  return password;
}

Result<Target> make_profile_target(const Profile& profile, Arguments options, Warn warn) {
  options.remove("--server");
  options.set("--profile", profile.path);
  const std::vector<std::string> words = security_words_of(options);
  const Arguments settings = remaining_settings(profile, options);
  for (const FlagSpec& key : profile_keys()) {
    if (settings.has(key.name) && !options.has(key.name)) options.add(key.name, settings.text(key.name));
  }
  if (options.has("--password-file")) {
    const auto password = profile_password(options);
    if (!password) return make_fault("profile {}: {}", profile.path, password.fault().message);
    options.add("--password", *password);
  }
  auto target = make_target(options, warn);
  if (!target) return make_fault("profile {}: {}", profile.path, target.fault().message);
  target->profile = profile.path;
  target->admin = options.text("--admin");
  target->has_private_locks = options.has("--private-locks");
  target->connection.security_words = words;
  return target;
}

Result<Target> make_query_target(Profile profile, const Arguments& options) {
  Arguments& settings = profile.settings;
  const bool owns_variable = !profile.is_default && !options.has("--digest") && !options.has("--sasl") &&
                             !variable("PADDOCK_PASSWORD").empty();
  if (!owns_variable && !settings.has("--password") && !settings.has("--password-file")) {
    settings.remove("--digest");
    settings.remove("--sasl");
  }
  profile.is_default = false;  // so that no variable replaces its passwords
  return make_profile_target(profile, {}, [](std::string_view) {});
}

}  // namespace paddock::client::cli
