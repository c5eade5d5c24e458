#include "client/shell/security.h"

#include <cstdlib>
#include <map>

#include "client/digest_login.h"
#include "client/shell/input/file_bytes.h"
#include "client/shell/jaas_login.h"
#include "protocol/base/text.h"
#include "protocol/config/text_file.h"

namespace paddock::client::shell {
namespace {

using Settings = std::map<std::string, std::string, std::less<>>;

constexpr size_t kMaxSettingsFile = 1 << 20;
// Not a Java property: zkCli.sh passes the client login of Bitnami's image in this key and in
// $PADDOCK_ZKCLI_PASSWORD.
constexpr const char* kFallbackUserKey = "paddock.fallbackSaslUser";

Result<std::string> read_settings_file(const std::string& path) {
  auto bytes = read_file(path, kMaxSettingsFile);
  if (!bytes) {
    const bool too_large = bytes.fault().kind == FaultKind::too_large;
    return too_large ? make_fault("{} is larger than the limit of {} bytes", path, kMaxSettingsFile)
                     : bytes.fault();
  }
  auto text = config::decode_text(std::move(*bytes));
  if (!text) return make_fault("{}, {}", path, text.fault().message);
  return text;
}

// As java.util.Properties, but for escapes and lines that go on.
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

// The -D options, and after them the configuration file, whose values therefore take precedence.
Result<std::string> java_properties(const Security& security) {
  if (security.configuration.empty()) return security.properties;
  const auto text = read_settings_file(security.configuration);
  if (!text) return make_fault("--client-configuration: {}", text.fault().message);
  return security.properties + '\n' + *text;
}

Result<MakeInitiator> password_login(const std::string& user) {
  const char* password = std::getenv("PADDOCK_PASSWORD");
  if (password == nullptr) return make_fault("--sasl: $PADDOCK_PASSWORD is not set");
  return digest_login(user, password);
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

Result<MakeInitiator> login_from_properties(const Settings& settings, const std::string& service,
                                            const std::function<void(std::string_view)>& warn) {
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

}  // namespace

void read_client_configuration(std::string_view text, Security& security) {
  const Settings settings = settings_of(text);
  security.tls = to_lower(value_of(settings, "zookeeper.client.secure")) == "true";
  security.any_host = to_lower(value_of(settings, "zookeeper.ssl.hostnameVerification")) == "false";
  security.options.keys = store_of(settings, "zookeeper.ssl.client.keyStore");
  if (security.options.keys.location.empty())
    security.options.keys = store_of(settings, "zookeeper.ssl.keyStore");
  security.options.trusted = store_of(settings, "zookeeper.ssl.trustStore");
}

Security Security::of(const Invocation& invocation) {
  Security security;
  security.tls = invocation.has("--tls");
  security.any_host = invocation.has("--any-host");
  security.configuration = invocation.text("--client-configuration");
  security.options.trusted.location = invocation.text("--ca");
  security.options.keys.location = invocation.text("--cert");
  security.user = invocation.text("--sasl");
  security.kerberos = invocation.has("--kerberos");
  security.tickets.key_table = invocation.text("--keytab");
  security.tickets.principal = invocation.text("--principal");
  if (invocation.has("--service")) security.tickets.service = invocation.text("--service");
  security.jaas_file = invocation.text("--jaas");
  // Not an argument, because the properties hold passwords, and other users can list arguments.
  const char* properties = std::getenv("PADDOCK_ZKCLI_PROPERTIES");
  if (properties != nullptr && invocation.has("--zkcli")) security.properties = properties;
  return security;
}

Result<Security> Security::completed() const {
  const auto text = java_properties(*this);
  if (!text) return text.fault();
  Security wanted = *this;
  wanted.properties = *text;
  wanted.configuration.clear();
  read_client_configuration(*text, wanted);
  wanted.tls = wanted.tls || tls;
  const auto prefer = [&wanted](const certs::KeyFile& given, certs::KeyFile& store) {
    if (given.location.empty()) return;
    wanted.tls = true;
    store = given;
    if (const char* password = std::getenv("PADDOCK_STORE_PASSWORD")) store.password = password;
  };
  prefer(options.trusted, wanted.options.trusted);
  prefer(options.keys, wanted.options.keys);
  wanted.any_host = wanted.any_host || any_host;
  wanted.options.verify_host = !wanted.any_host;
  return wanted;
}

Result<MakeInitiator> Security::login(const std::function<void(std::string_view)>& warn) const {
  if (!user.empty() && by_ticket()) return make_fault("--sasl and --kerberos are two logins; choose one");
  if (!jaas_file.empty() && (!user.empty() || by_ticket())) {
    return make_fault("--jaas cannot be combined with --sasl or --kerberos");
  }
  if (!user.empty()) return password_login(user);
  if (by_ticket()) {
    auto made = kerberos_login(tickets);
    if (!made) return make_fault("--kerberos: {}", made.fault().message);
    return made;
  }
  const Settings settings = settings_of(properties);
  if (jaas_file.empty()) return login_from_properties(settings, tickets.service, warn);
  auto made = login_from_jaas_file(jaas_file, settings, tickets.service, true);
  if (!made) return make_fault("--jaas: {}", made.fault().message);
  return made;
}

}  // namespace paddock::client::shell
