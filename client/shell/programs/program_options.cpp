#include "client/shell/programs/program_options.h"

#include "client/shell/input/passwords.h"
#include "client/shell/output/text_forms.h"

namespace paddock::client::shell {
namespace {

Credential digest_of(const std::string& value) {
  const auto login = digest_option_login(value);
  if (!login) throw CLI::ValidationError(login.fault().message);
  return {"digest", *login};
}

}  // namespace

int64_t duration_option(const char* option, const std::string& text, const config::DurationRule& rule) {
  const auto ms = config::parse_duration(option, text, rule);
  if (!ms) throw CLI::ValidationError(ms.fault().message);
  return *ms;
}

void add_digest_option(CLI::App& app, ClientOptions& client) {
  add_text_option(app, "--digest", "USER",
                  "log in with the digest scheme; the password is in PADDOCK_PASSWORD",
                  [&client](const std::string& login) { client.credentials = {digest_of(login)}; });
}

void add_acl_option(CLI::App& app, ClientOptions& client, const char* help) {
  add_text_option(app, "--acl", "ACL", help, [&client](const std::string& text) {
    auto acl = parse_acl(text);
    if (!acl) throw CLI::ValidationError("--acl", acl.fault().message);
    warn_about_unhashed_digests(text);
    client.default_acl = std::move(acl).value();
  });
}

}  // namespace paddock::client::shell
