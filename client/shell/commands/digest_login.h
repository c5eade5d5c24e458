// The option --digest of the commands that use the shell's session.
#pragma once

#include <string_view>

#include "client/shell/ensemble/attendance.h"
#include "client/shell/input/passwords.h"
#include "client/shell/shell.h"

namespace paddock::client::shell {

// Does nothing without the option. An error message names `path`. Requires: a session.
inline ExitCode log_in_with_digest(Shell& shell, const Arguments& arguments, std::string_view path) {
  if (!arguments.has(kDigestFlag.name)) return ExitCode::ok;
  const auto login = digest_option_login(arguments.text(kDigestFlag.name));
  if (!login) return shell.wrong_usage(login.fault().message);
  const auto added = shell.zk().add_auth("digest", *login);
  return added ? ExitCode::ok : shell.refuse(added.err, path);
}

}  // namespace paddock::client::shell
