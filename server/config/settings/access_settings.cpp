#include "server/config/settings/access_settings.h"

#include <algorithm>

#include "protocol/base/text.h"
#include "protocol/gssapi/acceptor.h"
#include "server/config/settings/logins.h"

namespace paddock {
namespace {

// authProvider.N names the class.
bool has_provider(const config::Config& config, std::string_view class_name) {
  return std::any_of(config.properties.begin(), config.properties.end(), [&](const auto& entry) {
    return entry.first.starts_with("authProvider.") && entry.second.value.ends_with(class_name);
  });
}

sasl::Passwords client_passwords(const Login& login, const config::Config& config) {
  sasl::Passwords passwords = passwords_of(login);
  const auto super = config.property("SASLAuthenticationProvider.superPassword");
  if (super && passwords.contains("super")) passwords["super"] = *super;
  return passwords;
}

Status set_up_gssapi(const Login& login, zookeeper::SaslOptions& options) {
  auto acceptor = gssapi::GssapiAcceptor::open(*login.kerberos);
  if (!acceptor) return make_fault("{}: {}", login.place, acceptor.fault().message);
  options.names.default_realm = (*acceptor)->runtime().default_realm();
  options.gssapi = [acceptor = *acceptor] { return acceptor->begin(); };
  return ok_status();
}

Result<sasl::LocalNames> local_names(const config::Config& config) {
  sasl::LocalNames names;
  auto rules = sasl::LocalNameRules::parse(config.text("security.auth_to_local"));
  if (!rules) return make_fault("security.auth_to_local: {}", rules.fault().message);
  names.rules = std::move(*rules);
  names.remove_host = config.flag("kerberos.removeHostFromPrincipal");
  names.remove_realm = config.flag("kerberos.removeRealmFromPrincipal");
  return names;
}

Result<std::optional<zookeeper::SaslOptions>> sasl_options(const config::Config& config,
                                                           std::vector<std::string>& ignored) {
  using Found = std::optional<zookeeper::SaslOptions>;
  const std::string section = config.text("sasl.serverconfig");
  const auto login = login_of(config, section);
  if (!login) return login.fault();
  if (!*login) {
    // As ZooKeeper: whoever logs in is told so, and nobody else minds.
    const bool wanted = has_sasl_provider(config) || config.property("java.security.auth.login.config");
    if (wanted)
      ignored.push_back(fmt::format("sasl: no client can log in: {}", other_sections(config, section)));
    return Found();
  }
  ignored.insert(ignored.end(), (*login)->ignored.begin(), (*login)->ignored.end());
  zookeeper::SaslOptions options;
  auto names = local_names(config);
  if (!names) return names.fault();
  options.names = std::move(*names);
  if ((*login)->kerberos) {
    if (auto ready = set_up_gssapi(**login, options); !ready) return ready.fault();
  }
  if (!options.gssapi && !sasl::has_md5())
    ignored.push_back(fmt::format("{}: {}", (*login)->place, sasl::kNoMd5));
  options.passwords = client_passwords(**login, config);
  options.keep_failed = config.flag("allowSaslFailedClients");
  options.nonce_secret = make_secret();
  for (const auto& [key, property] : config.properties) {
    if (key == "superUser" || key.starts_with("superUser.")) options.super_users.insert(property.value);
  }
  return Found(std::move(options));
}

// As Java splits them: an empty list is one empty name, which nobody can say.
std::optional<zookeeper::EnsembleOptions> ensemble_options(const config::Config& config) {
  if (!has_provider(config, ".EnsembleAuthenticationProvider")) return std::nullopt;
  zookeeper::EnsembleOptions options;
  const auto listed = config.property("ensembleAuthName");
  if (!listed) return options;
  options.names.emplace();
  for (const auto name : split(*listed, ',')) options.names->emplace(trim(name));
  return options;
}

std::vector<std::string> required_schemes(const config::Config& config) {
  std::vector<std::string> schemes;
  if (config.flag("sessionRequireClientSASLAuth")) schemes.emplace_back("sasl");
  if (!config.flag("enforce.auth.enabled")) return schemes;
  const std::string listed = config.text("enforce.auth.schemes");
  for (const auto scheme : parts_of(listed, ',')) schemes.emplace_back(scheme);
  return schemes;
}

}  // namespace

bool has_sasl_provider(const config::Config& config) {
  return has_provider(config, ".SASLAuthenticationProvider");
}

Result<zookeeper::AccessOptions> access_options(const config::Config& config, bool tls,
                                                std::vector<std::string>& ignored) {
  zookeeper::AccessOptions options;
  auto sasl = sasl_options(config, ignored);
  if (!sasl) return sasl.fault();
  options.sasl = std::move(*sasl);
  options.ensemble = ensemble_options(config);
  for (const auto& [key, property] : config.properties) {
    if (key.starts_with("X509AuthenticationProvider.superUser.") && !property.value.empty())
      options.super_subjects.insert(property.value);
    if (key.starts_with("paddock.reader.") && !property.value.empty())
      options.reader_subjects.insert(property.value);
  }
  options.trusts_root_acl = config.flag("paddock.admin.trustRootAcl");
  options.eager_acl_check = config.flag("enableEagerACLCheck") && !config.is_standalone();
  options.required_schemes = required_schemes(config);
  if (config.flag("enforce.auth.enabled") && options.required_schemes.empty()) {
    return make_fault("enforce.auth.enabled is true, but enforce.auth.schemes names no scheme");
  }
  for (const std::string& scheme : options.required_schemes) {
    // Without a login ZooKeeper starts, too, if only its provider is named, and refuses all clients.
    const bool has_sasl = options.sasl.has_value() || has_sasl_provider(config);
    const bool there =
        scheme == "ip" || scheme == "digest" || (scheme == "x509" && tls) || (scheme == "sasl" && has_sasl);
    if (!there) return make_fault("enforce.auth.schemes: {} is required, but it is not configured", scheme);
  }
  return options;
}

Result<config::SessionSecrets> session_secrets(const config::Config& config) {
  const auto file = config.property("sessionSecretFile");
  if (!file) return config::SessionSecrets();
  auto secrets = config::load_session_secrets(*file);
  if (!secrets) return make_fault("sessionSecretFile: {}", secrets.fault().message);
  return secrets;
}

std::shared_ptr<const zookeeper::SessionPasswords> session_passwords(const config::SessionSecrets& secrets) {
  if (secrets.secrets.empty()) return std::make_shared<zookeeper::ZooKeeperPasswords>();
  using Word = config::SessionSecrets::ZooKeeper;
  using Computed = zookeeper::SecretPasswords::Computed;
  const Computed computed = secrets.zookeeper == Word::nowhere  ? Computed::refused
                            : secrets.zookeeper == Word::behind ? Computed::accepted
                                                                : Computed::made;
  return std::make_shared<zookeeper::SecretPasswords>(secrets.secrets, computed);
}

}  // namespace paddock
