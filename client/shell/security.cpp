#include "client/shell/security.h"

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>

#include "client/digest_login.h"
#include "protocol/base/text.h"

namespace paddock::client::shell {
namespace {

using Settings = std::map<std::string, std::string, std::less<>>;

Result<std::string> contents(const std::string& path) {
  std::ifstream stream(path, std::ios::binary);
  if (!stream) return make_fault("{}: cannot be read", path);
  std::ostringstream text;
  text << stream.rdbuf();
  return std::move(text).str();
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

}  // namespace

void read_client_configuration(std::string_view text, Security& security) {
  const Settings settings = settings_of(text);
  security.tls = to_lower(value_of(settings, "zookeeper.client.secure")) == "true";
  security.any_host = to_lower(value_of(settings, "zookeeper.ssl.hostnameVerification")) == "false";
  security.options.keys = store_of(settings, "zookeeper.ssl.keyStore");
  security.options.trusted = store_of(settings, "zookeeper.ssl.trustStore");
}

void Security::add_to(CLI::App& app) {
  app.add_flag("--tls", tls, "connect by TLS, to the server's secureClientPort");
  app.add_option(
         "--ca", options.trusted.location,
         "who issues the servers' certificates: PEM, PKCS12 or JKS (whom the system trusts); implies --tls")
      ->type_name("FILE");
  app.add_option("--cert", options.keys.location,
                 "key and certificate to show: PEM, PKCS12 or JKS; implies --tls")
      ->type_name("FILE");
  app.add_flag("--any-host", any_host, "do not compare the servers' certificates with their names");
  app.add_option("--sasl", user, "log in by SASL DIGEST-MD5, with the password in $PADDOCK_PASSWORD")
      ->type_name("USER");
  app.add_flag("--kerberos", kerberos, "log in by SASL GSSAPI, with the tickets that kinit got");
  app.add_option("--keytab", tickets.key_table,
                 "log in by SASL GSSAPI, with a key of this file; implies --kerberos")
      ->type_name("FILE");
  app.add_option("--principal", tickets.principal, "whose key of the file it is")->type_name("NAME");
  app.add_option("--service", tickets.service,
                 "whom the servers run as: a service, of their hosts, or service/host (zookeeper)")
      ->type_name("NAME");
  app.add_option("--client-configuration", configuration,
                 "ssl.* settings of ZooKeeper's Java client; also -client-configuration")
      ->type_name("FILE");
}

Result<Security> Security::completed() const {
  Security wanted = *this;
  if (!configuration.empty()) {
    const auto text = contents(configuration);
    if (!text) return make_fault("--client-configuration: {}", text.fault().message);
    read_client_configuration(*text, wanted);
  } else if (const char* password = std::getenv("PADDOCK_STORE_PASSWORD")) {
    wanted.options.trusted.password = wanted.options.keys.password = password;
  }
  wanted.tls = wanted.tls || !options.trusted.location.empty() || !options.keys.location.empty();
  wanted.options.verify_host = !wanted.any_host;
  return wanted;
}

Result<std::optional<TlsOptions>> Security::tls_options() const {
  const auto wanted = completed();
  if (!wanted) return wanted.fault();
  return wanted->tls ? std::optional(wanted->options) : std::nullopt;
}

Result<MakeInitiator> Security::login() const {
  if (!logs_in()) return MakeInitiator();
  if (user.empty()) {
    auto made = kerberos_login(tickets);
    if (!made) return make_fault("--kerberos: {}", made.fault().message);
    return made;
  }
  if (by_ticket()) return make_fault("--sasl and --kerberos are two logins; choose one");
  const char* password = std::getenv("PADDOCK_PASSWORD");
  if (password == nullptr) return make_fault("--sasl: the environment has no PADDOCK_PASSWORD");
  return digest_login(user, password);
}

}  // namespace paddock::client::shell
