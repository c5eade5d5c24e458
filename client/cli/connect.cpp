#include "client/cli/connect.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <map>

#include "client/cli/command.h"
#include "client/cli/jaas_login.h"
#include "client/digest_login.h"
#include "client/kerberos_login.h"
#include "client/tls_transport.h"
#include "protocol/base/text.h"
#include "protocol/config/text_file.h"

namespace paddock::client::cli {
namespace {

using Settings = std::map<std::string, std::string, std::less<>>;

constexpr size_t kMaxSettingsFile = 1 << 20;
// Not a Java property: zkCli.sh passes the client login of Bitnami's image in this key and in
// $PADDOCK_ZKCLI_PASSWORD.
constexpr const char* kFallbackUserKey = "paddock.fallbackSaslUser";

// As java.util.Properties, without escapes and continuation lines.
Settings settings_of(std::string_view text) {
  Settings settings;
  for (const std::string_view raw : split(text, '\n')) {
    const std::string_view line = trim(raw);
    if (line.empty() || line.starts_with('#') || line.starts_with('!')) continue;
    const size_t end = line.find_first_of("=:");
    const std::string_view value = end == std::string_view::npos ? "" : trim(line.substr(end + 1));
    settings[std::string(trim(line.substr(0, end)))] = value;
  }
  return settings;
}

std::string value_of(const Settings& settings, const std::string& key) {
  const auto found = settings.find(key);
  return found == settings.end() ? "" : found->second;
}

certs::KeyFile store_of(const Settings& settings, const std::string& prefix) {
  return {value_of(settings, prefix + ".location"), value_of(settings, prefix + ".password"),
          to_upper(value_of(settings, prefix + ".type")), value_of(settings, prefix + ".passwordPath")};
}

// Java also accepts "=FILE" and a file: URL.
std::string jaas_file_of(const Settings& settings) {
  std::string file = value_of(settings, "java.security.auth.login.config");
  for (const std::string_view prefix : {"=", "file://", "file:"}) {
    if (file.starts_with(prefix)) file.erase(0, prefix.size());
  }
  return file;
}

Result<MakeInitiator> kerberos_login_of(const JaasLogin& login, const Settings& settings,
                                        std::string service) {
  for (const char* key : {"zookeeper.sasl.client.username", "zookeeper.server.principal"}) {
    const std::string value = value_of(settings, key);
    // krb5.conf maps the host to its realm.
    if (!value.empty()) service = value.substr(0, value.find('@'));
  }
  const std::string krb5_conf = value_of(settings, "java.security.krb5.conf");
  if (!krb5_conf.empty()) ::setenv("KRB5_CONFIG", krb5_conf.c_str(), 1);
  if (!login.ticket_cache.empty()) ::setenv("KRB5CCNAME", login.ticket_cache.c_str(), 1);
  return kerberos_login({login.principal, login.keytab, std::move(service)});
}

// Returns null if the file lacks the default section and `required` is false.
Result<MakeInitiator> login_from_jaas_file(const std::string& file, const Settings& settings,
                                           const std::string& service, bool required) {
  const auto text = read_settings_file(file);
  if (!text) return text.fault();
  const auto sections = config::parse_jaas(*text);
  if (!sections) return make_fault("{}, {}", file, sections.fault().message);
  const std::string chosen = value_of(settings, "zookeeper.sasl.clientconfig");
  const std::string name = chosen.empty() ? "Client" : chosen;
  const auto section = sections->find(name);
  if (section == sections->end()) {
    if (required || !chosen.empty()) return make_fault("{} has no section {}", file, name);
    return MakeInitiator();
  }
  const auto login = jaas_login(section->second);
  if (!login) return make_fault("{}, section {}: {}", file, name, login.fault().message);
  if (login->kerberos) return kerberos_login_of(*login, settings, service);
  return digest_login(login->user, login->password);
}

// As in zkCli, an unusable JAAS file only causes a warning: JVMFLAGS often names the server's file.
Result<MakeInitiator> login_from_properties(const Settings& settings, const std::string& service, Warn warn) {
  if (to_lower(value_of(settings, "zookeeper.sasl.client")) == "false") return MakeInitiator();
  if (const std::string file = jaas_file_of(settings); !file.empty()) {
    auto login = login_from_jaas_file(file, settings, service, false);
    if (login && *login) return login;
    if (!login) warn(fmt::format("Ignoring java.security.auth.login.config: {}", login.fault().message));
  }
  const std::string user = value_of(settings, kFallbackUserKey);
  const char* password = std::getenv("PADDOCK_ZKCLI_PASSWORD");
  if (user.empty() || password == nullptr) return MakeInitiator();
  return digest_login(user, password);
}

Result<MakeInitiator> sasl_login(const Arguments& options, const Settings& settings, Warn warn) {
  const bool by_ticket = options.has("--kerberos") || options.has("--keytab") || options.has("--principal");
  const std::string service = options.text("--service", KerberosOptions().service);
  if (options.has("--sasl") && by_ticket)
    return make_fault("--sasl and --kerberos are two logins; choose one");
  if (options.has("--jaas") && (options.has("--sasl") || by_ticket))
    return make_fault("--jaas cannot be combined with --sasl or --kerberos");
  if (options.has("--sasl")) {
    if (options.has("--password")) return digest_login(options.text("--sasl"), options.text("--password"));
    const char* password = std::getenv("PADDOCK_PASSWORD");
    if (password == nullptr) return make_fault("--sasl: $PADDOCK_PASSWORD is not set");
    return digest_login(options.text("--sasl"), password);
  }
  if (!by_ticket && !options.has("--jaas")) return login_from_properties(settings, service, warn);
  auto login = by_ticket ? kerberos_login({options.text("--principal"), options.text("--keytab"), service})
                         : login_from_jaas_file(options.text("--jaas"), settings, service, true);
  if (!login) return make_fault("{}: {}", by_ticket ? "--kerberos" : "--jaas", login.fault().message);
  return login;
}

TlsOptions tls_options(const Arguments& options, const Settings& settings) {
  TlsOptions tls{store_of(settings, "zookeeper.ssl.trustStore"),
                 store_of(settings, "zookeeper.ssl.client.keyStore")};
  if (tls.keys.location.empty()) tls.keys = store_of(settings, "zookeeper.ssl.keyStore");
  const std::string password = options.text("--store-password", variable("PADDOCK_STORE_PASSWORD"));
  if (options.has("--ca")) tls.trusted = {options.text("--ca"), password, ""};
  if (options.has("--cert")) tls.keys = {options.text("--cert"), password, "", "", options.text("--key")};
  tls.verify_host = !options.has("--any-host") &&
                    to_lower(value_of(settings, "zookeeper.ssl.hostnameVerification")) != "false";
  return tls;
}

Status apply_security(const Arguments& options, Warn warn, Target& target) {
  if (options.has("--key") && !options.has("--cert")) return make_fault("--key needs --cert");
  // A variable, because the properties hold passwords, and other users can list arguments.
  std::string properties = options.has("--zkcli") ? variable("PADDOCK_ZKCLI_PROPERTIES") : "";
  if (options.has("--client-configuration")) {
    const auto text = read_settings_file(options.text("--client-configuration"));
    if (!text) return make_fault("--client-configuration: {}", text.fault().message);
    properties += '\n' + *text;
  }
  const Settings settings = settings_of(properties);
  target.tls = tls_options(options, settings);
  if (options.has("--tls") || options.has("--ca") || options.has("--cert") ||
      to_lower(value_of(settings, "zookeeper.client.secure")) == "true") {
    const auto transport =
        make_tls_transport(target.tls, [warn](const std::string& text) { warn("warning: " + text); });
    if (!transport) return transport.fault();
    target.connection.transport = *transport;
  }
  const auto login = sasl_login(options, settings, warn);
  if (!login) return login.fault();
  target.connection.login = *login;
  if (options.has("--password"))
    target.profile_login =
        options.text("--digest", options.text("--sasl")) + ':' + options.text("--password");
  return target.take_digest(options);
}

}  // namespace

Result<std::string> Target::digest_of(const Arguments& arguments) const {
  std::string value = arguments.text("--digest");
  if (!arguments.has("--digest")) return value;
  if (value.empty() || value.starts_with(':')) return make_fault("--digest: the user name is empty");
  if (value.find(':') != std::string::npos) return value;
  if (profile_login.starts_with(value + ':')) return profile_login;
  const char* password = std::getenv("PADDOCK_PASSWORD");
  if (password == nullptr) return make_fault("--digest: $PADDOCK_PASSWORD is not set");
  return value + ':' + password;
}

Status Target::take_digest(const Arguments& arguments) {
  const auto login = digest_of(arguments);
  if (!login) return login.fault();
  if (login->empty()) return ok_status();
  drop_digest();
  connection.digest = *login;
  std::vector<std::string>& words = connection.security_words;
  words.insert(words.end(), {"--digest", login->substr(0, login->find(':'))});
  return ok_status();
}

bool Target::has_digest_option() const {
  return std::ranges::count(connection.security_words, "--digest") > 0;
}

void Target::drop_digest() {
  connection.digest.clear();
  std::vector<std::string>& words = connection.security_words;
  const auto option = std::find(words.begin(), words.end(), "--digest");
  if (words.end() - option >= 2) words.erase(option, option + 2);
}

Result<Target> make_target(const Arguments& options, Warn warn) {
  Target target;
  const std::string servers = options.text("--server", variable("PADDOCK_SERVER"));
  target.servers_given = options.has("--server") || !servers.empty();
  if (target.servers_given) target.servers = with_default_host(servers, warn);
  ConnectionOptions& connection = target.connection;
  FlagReader reader(options);
  const auto timeout = [&](std::string_view flag, int64_t otherwise, int64_t unit_ms) {
    return static_cast<int32_t>(
        std::min<int64_t>(reader.duration_ms(flag, otherwise, {unit_ms, 1}), INT32_MAX));
  };
  connection.connect_timeout_ms = timeout("--connect-timeout", connection.connect_timeout_ms, 1000);
  connection.session_timeout_ms = timeout("--timeout", connection.session_timeout_ms, 1);
  connection.has_own_timeout = options.has("--timeout");
  connection.has_own_connect_timeout = options.has("--connect-timeout");
  connection.read_only = options.has("--read-only");
  if (!reader.status()) return reader.status().fault();
  if (const Status applied = apply_security(options, warn, target); !applied) return applied.fault();
  connection.security_words = security_words_of(options);
  return target;
}

ClientOptions client_options(const ConnectionOptions& options) {
  ClientOptions client;
  client.session.timeout_ms = options.session_timeout_ms;
  client.session.read_only = options.read_only;
  client.session.login = options.login;
  if (options.is_operator) client.session.protocol_version = kProtocolOfOperators;
  if (!options.digest.empty()) client.credentials = {{"digest", options.digest}};
  client.transport = options.transport;
  return client;
}

std::vector<std::string> security_words_of(const Arguments& options) {
  std::vector<std::string> words;
  for (const FlagSpec& option : global_options()) {
    if (!option.is(kSecurity) || !options.has(option.name)) continue;
    const std::string value = options.text(option.name);
    words.emplace_back(option.name);
    if (!value.empty()) words.push_back(option.name == "--digest" ? value.substr(0, value.find(':')) : value);
  }
  return words;
}

std::string with_default_host(const std::string& servers, Warn warn) {
  const size_t end = std::min(servers.find('/'), servers.size());
  std::string completed;
  bool has_changed = false;
  for (const std::string_view server : parts_of(std::string_view(servers).substr(0, end), ',')) {
    const bool is_port = server.size() > 1 && server[0] == ':' && server.find_last_not_of("0123456789") == 0;
    completed += fmt::format("{}{}{}", completed.empty() ? "" : ",", is_port ? "127.0.0.1" : "", server);
    has_changed |= is_port;
  }
  if (!has_changed) return servers;
  completed += servers.substr(end);
  warn(fmt::format("'{}' names no host; using '{}'", servers, completed));
  return completed;
}

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

Result<std::string> read_settings_file(const std::string& path) {
  std::string bytes(kMaxSettingsFile + 1, '\0');
  std::ifstream file(path, std::ios::binary);
  if (file.read(bytes.data(), static_cast<std::streamsize>(bytes.size())))
    return make_fault("{} is larger than the limit of {} bytes", path, kMaxSettingsFile);
  if (!file.eof()) return make_fault("cannot read {}: {}", path, std::strerror(errno));
  auto text = config::decode_text(bytes.substr(0, static_cast<size_t>(file.gcount())));
  if (!text) return make_fault("{}, {}", path, text.fault().message);
  return text;
}

}  // namespace paddock::client::cli
