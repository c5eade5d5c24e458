#include "client/program/shell/programs/commands.h"

#include "client/program/shell/input/passwords.h"
#include "client/program/shell/output/text_forms.h"

namespace paddock::client::shell {

Result<ProgramClient> program_client(cli::Target target, const Arguments& arguments,
                                     const std::vector<OwnedAcl>& private_acl) {
  if (const Status taken = target.take_digest(arguments); !taken) return taken.fault();
  const auto servers = parse_connect_string(target.servers);
  if (!servers) return servers.fault();
  ProgramClient client{*servers, cli::client_options(target.connection)};
  client.options.renew_sessions = true;
  if (!target.connection.digest.empty() || target.has_private_locks) client.options.default_acl = private_acl;
  if (!arguments.has("--acl")) return client;
  const auto acl = parse_acl(arguments.text("--acl"));
  if (!acl) return make_fault("--acl: {}", acl.fault().message);
  warn_about_unhashed_digests(arguments.text("--acl"));
  client.options.default_acl = *acl;
  return client;
}

Family program_commands() {
  return {"Programs",
          {guard_command("lock"), guard_command("elect"), guard_command("semaphore"), service_command(),
           bench_command()}};
}

}  // namespace paddock::client::shell
