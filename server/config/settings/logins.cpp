#include "server/config/settings/logins.h"

#include <algorithm>
#include <array>
#include <random>

#include "protocol/base/text.h"
#include "protocol/config/jaas.h"

namespace paddock {
namespace {

constexpr std::string_view kDigestModule = "org.apache.zookeeper.server.auth.DigestLoginModule";
// ZooKeeper reads the users from the options of any module, and Kafka's guides name this one.
constexpr std::string_view kKafkaPlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
// Files that are shared with Kafka's brokers list it. ZooKeeper offers no SCRAM either.
constexpr std::string_view kKafkaScramModule = "org.apache.kafka.common.security.scram.ScramLoginModule";
constexpr std::string_view kKerberosModule = "com.sun.security.auth.module.Krb5LoginModule";
constexpr std::string_view kUserPrefix = "user_";
constexpr const char* kJaasFile = "java.security.auth.login.config";

bool lists_digest_users(const config::LoginModule& module) {
  return module.name == kDigestModule || module.name == kKafkaPlainModule;
}

bool is_true(const config::LoginModule& module, const std::string& name) {
  const auto found = module.options.find(name);
  return found != module.options.end() && to_lower(found->second) == "true";
}

std::string option(const config::LoginModule& module, const std::string& name) {
  const auto found = module.options.find(name);
  return found == module.options.end() ? "" : found->second;
}

Status take_kerberos(const config::LoginModule& module, Login& login) {
  if (!is_true(module, "useKeyTab")) {
    return make_fault("{}: {}: only useKeyTab=true is supported", login.place, module.name);
  }
  gssapi::GssapiAcceptorOptions options;
  options.key_table = option(module, "keyTab");
  options.principal = option(module, "principal");
  if (options.principal.empty()) return make_fault("{}: {}: principal is missing", login.place, module.name);
  if (is_true(module, "useTicketCache")) login.ignored.push_back(login.place + ": useTicketCache");
  login.kerberos = std::move(options);
  return ok_status();
}

// Java's modules know these, too; what else is there is a slip.
constexpr auto kKerberosOptions = std::to_array<std::string_view>({
    "clearPass",
    "debug",
    "doNotPrompt",
    "isInitiator",
    "keyTab",
    "principal",
    "refreshKrb5Config",
    "renewTGT",
    "serviceName",
    "storeKey",
    "storePass",
    "ticketCache",
    "tryFirstPass",
    "useFirstPass",
    "useKeyTab",
    "useTicketCache",
});

// The option that `name` is, or is but for its letter case; empty: there is none.
std::string meant_option(const config::LoginModule& module, const std::string& name) {
  const std::string lower = to_lower(name);
  if (lists_digest_users(module)) {
    if (lower.starts_with(kUserPrefix)) return std::string(kUserPrefix) + name.substr(kUserPrefix.size());
    return lower == "username" || lower == "password" ? lower : "";
  }
  const auto found = std::find_if(kKerberosOptions.begin(), kKerberosOptions.end(),
                                  [&](std::string_view each) { return to_lower(each) == lower; });
  return found == kKerberosOptions.end() ? "" : std::string(*found);
}

void remark_on_options(const config::LoginModule& module, Login& login) {
  for (const auto& [name, value] : module.options) {
    const std::string meant = meant_option(module, name);
    if (meant == name) continue;
    const std::string advice = meant.empty() ? "" : fmt::format("; did you mean {}?", meant);
    login.ignored.push_back(fmt::format("{}: {}{}", login.place, name, advice));
  }
  for (const std::string& name : module.repeated)
    login.ignored.push_back(
        fmt::format("{}: {}: it is repeated, and the last value applies", login.place, name));
}

// What was ignored may be what is missing.
Fault with_ignored(const Fault& fault, const Login& login) {
  std::string text = fault.message;
  for (const std::string& option : login.ignored) text += "\n  " + option;
  return Fault{std::move(text)};
}

}  // namespace

std::string other_sections(const config::Config& config, const std::string& section) {
  const auto file = config.property(kJaasFile);
  if (!file) return "java.security.auth.login.config is not set";
  const auto sections = config::load_jaas(*file);
  std::string names;
  for (const auto& [name, modules] : sections ? *sections : config::LoginSections())
    names += (names.empty() ? "" : ", ") + name;
  return fmt::format("{} has no section {}; its sections are: {}", *file, section,
                     names.empty() ? "none" : names);
}

Result<std::optional<Login>> login_of(const config::Config& config, const std::string& section) {
  using Found = std::optional<Login>;
  const auto file = config.property(kJaasFile);
  if (!file) return Found();
  const auto sections = config::load_jaas(*file);
  if (!sections) return sections.fault();
  const auto found = sections->find(section);
  if (found == sections->end() || found->second.empty()) return Found();
  Login login;
  login.place = fmt::format("{}: section {}", *file, section);
  const auto is_scram = [](const config::LoginModule& module) { return module.name == kKafkaScramModule; };
  for (const config::LoginModule& module : found->second) {
    if (is_scram(module) && !std::ranges::all_of(found->second, is_scram)) {
      login.ignored.push_back(
          fmt::format("{}: {} is skipped; list its users in {}", login.place, module.name, kDigestModule));
      continue;
    }
    remark_on_options(module, login);
    if (lists_digest_users(module)) {
      for (const auto& [name, value] : module.options) login.digest[name] = value;
    } else if (module.name == kKerberosModule) {
      if (auto taken = take_kerberos(module, login); !taken) return with_ignored(taken.fault(), login);
    } else {
      return make_fault("{}: {} is not supported; use {} or {}", login.place, module.name, kDigestModule,
                        kKerberosModule);
    }
  }
  return Found(std::move(login));
}

sasl::Passwords passwords_of(const Login& login) {
  sasl::Passwords passwords;
  for (const auto& [key, value] : login.digest) {
    if (key.starts_with(kUserPrefix)) passwords[key.substr(kUserPrefix.size())] = value;
  }
  return passwords;
}

std::string make_secret() {
  std::random_device device;
  std::string secret;
  for (int i = 0; i < 32; ++i) secret += static_cast<char>(device());
  return secret;
}

}  // namespace paddock
