#include "client/cli/jaas_login.h"

#include "protocol/base/text.h"

namespace paddock::client::cli {
namespace {

std::string module_option(const config::LoginModule& module, const std::string& key) {
  const auto found = module.options.find(key);
  return found == module.options.end() ? std::string() : found->second;
}

Result<JaasLogin> kerberos_module_login(const config::LoginModule& module) {
  JaasLogin login;
  login.kerberos = true;
  if (to_lower(module_option(module, "useKeyTab")) != "true") {
    login.ticket_cache = module_option(module, "ticketCache");
    return login;
  }
  login.principal = module_option(module, "principal");
  if (login.principal.empty()) return make_fault("useKeyTab=true needs a principal");
  login.keytab = module_option(module, "keyTab");
  if (login.keytab.empty()) login.keytab = "/etc/krb5.keytab";
  return login;
}

}  // namespace

Result<JaasLogin> jaas_login(const std::vector<config::LoginModule>& section) {
  for (const config::LoginModule& module : section) {
    if (module.name.ends_with("Krb5LoginModule")) return kerberos_module_login(module);
    // Kafka's PlainLoginModule is also common here. Java's client uses DIGEST-MD5 with it as well.
    if (!module.options.contains("username") || !module.options.contains("password")) continue;
    JaasLogin login;
    login.user = module_option(module, "username");
    login.password = module_option(module, "password");
    return login;
  }
  return make_fault("it has neither a Krb5LoginModule nor a module with username and password");
}

}  // namespace paddock::client::cli
