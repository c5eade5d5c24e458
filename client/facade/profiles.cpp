// Turns a profile of the shell into the arguments of connect().
#include <paddock/paddock.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>

#include "client/cli/profile.h"
#include "client/facade/log_queue.h"
#include "client/kerberos_login.h"

namespace paddock::facade {
namespace {

using client::cli::Arguments;

// Keys that the shell gains later are refused until they are listed here. `admin` concerns only backups.
constexpr std::array<std::string_view, 17> kHonoredKeys = {
    "--server",   "--admin",          "--tls",       "--ca",      "--cert",         "--key",
    "--any-host", "--store-password", "--digest",    "--sasl",    "--password",     "--password-file",
    "--kerberos", "--keytab",         "--principal", "--service", "--private-locks"};

Status check_keys(const Arguments& settings) {
  for (const client::cli::FlagSpec& key : client::cli::profile_keys()) {
    if (settings.has(key.name) &&
        std::find(kHonoredKeys.begin(), kHonoredKeys.end(), key.name) == kHonoredKeys.end()) {
      return make_fault(
          "the library does not support the key {}; use ca, cert and key for TLS, "
          "and digest, sasl, kerberos or keytab for the login",
          key.name.substr(2));
    }
  }
  const std::string service = client::KerberosOptions().service;
  if (settings.text("--service", service) != service)
    return make_fault("the library supports only service={}; the full C++ client supports others", service);
  if (settings.has("--key") && !settings.has("--cert")) return make_fault("key needs a line cert=FILE");
  return ok_status();
}

std::optional<TlsFiles> tls_of_profile(const Arguments& settings) {
  if (!settings.has("--tls") && !settings.has("--ca") && !settings.has("--cert")) return std::nullopt;
  return TlsFiles{.ca = settings.text("--ca"),
                  .certificate = settings.text("--cert"),
                  .key = settings.text("--key"),
                  .password = settings.text("--store-password"),
                  .ca_password = settings.text("--store-password"),
                  .verify_host = !settings.has("--any-host")};
}

Result<std::optional<UserLogin>> login_of_profile(const Arguments& settings) {
  using Login = std::optional<UserLogin>;
  const bool by_ticket =
      settings.has("--kerberos") || settings.has("--keytab") || settings.has("--principal");
  const std::array methods = {by_ticket, settings.has("--digest"), settings.has("--sasl")};
  const auto logins = std::count(methods.begin(), methods.end(), true);
  if (logins == 0) return Login();
  if (logins > 1) return make_fault("the library supports one login; keep one of digest, sasl and kerberos");
  if (by_ticket)
    return Login({UserLogin::Method::kerberos, settings.text("--principal"), settings.text("--keytab")});
  const auto password = client::cli::profile_password(settings);
  if (!password) return password.fault();
  if (password->empty()) {
    return make_fault(
        "the login has no password, and the library does not read $PADDOCK_PASSWORD; add a line "
        "password-file=FILE, or set the option login");
  }
  if (settings.has("--sasl")) return Login({UserLogin::Method::sasl, settings.text("--sasl"), *password});
  return Login({UserLogin::Method::digest, settings.text("--digest"), *password});
}

Status apply_profile(const Arguments& settings, ConnectOptions& options) {
  if (Status checked = check_keys(settings); !checked) return checked;
  if (!options.tls) options.tls = tls_of_profile(settings);
  if (!options.login) {
    const auto login = login_of_profile(settings);
    if (!login) return login.fault();
    options.login = *login;
  }
  if (settings.has("--private-locks") && !options.login && (!options.tls || options.tls->certificate.empty()))
    return make_fault("private-locks needs a login or a line cert=FILE");
  // The shell makes the locks of a digest login private too.
  if (settings.has("--private-locks") || settings.has("--digest")) options.private_nodes = true;
  return ok_status();
}

}  // namespace
}  // namespace paddock::facade

namespace paddock {
inline namespace v2 {

ConnectProfile read_profile(std::string_view path, const ConnectOptions& options) {
  if (path.empty()) throw Error(Errc::bad_arguments, "profile: the path is empty");
  // The TLS files are read again later, when the working directory may be another.
  std::error_code error;
  const std::string file = std::filesystem::absolute(path, error);
  if (error) throw Error(Errc::bad_arguments, "profile " + std::string(path) + ": " + error.message());
  const auto profile = client::cli::read_profile_file(file);
  if (!profile) throw Error(Errc::bad_arguments, profile.fault().message);
  ConnectProfile result{profile->settings.text("--server"), options};
  if (const Status applied = facade::apply_profile(profile->settings, result.options); !applied)
    throw Error(Errc::bad_arguments, "profile " + file + ": " + applied.fault().message);
  for (const std::string& warning : client::cli::public_secret_warnings(*profile))
    options.log ? options.log(LogLevel::warning, warning) : facade::print_warning(LogLevel::warning, warning);
  return result;
}

Connection connect_profile(std::string_view path, const ConnectOptions& options) {
  const ConnectProfile profile = read_profile(path, options);
  return connect(profile.servers, profile.options);
}

}  // namespace v2
}  // namespace paddock
