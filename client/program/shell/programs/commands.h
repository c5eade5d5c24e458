// The table entries of the commands that take over the process and open their own sessions.
#pragma once

#include <string_view>

#include "client/program/shell/shell.h"

namespace paddock::client::shell {

// `name` is "lock", "elect" or "semaphore".
Command guard_command(std::string_view name);
Command service_command();
Command bench_command();

struct ProgramClient {
  ConnectString servers;
  ClientOptions options;  // renews its sessions
};

// Applies the command's --digest and --acl. `private_acl` is the default ACL with a digest login, or
// with a profile that has private-locks=true.
Result<ProgramClient> program_client(cli::Target target, const Arguments& arguments,
                                     const std::vector<OwnedAcl>& private_acl = {});

}  // namespace paddock::client::shell
